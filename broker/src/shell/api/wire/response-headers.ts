/** Header blocks of responses. */

import { status } from '../../../core/protocol/status.ts';
import { STATUS_DETAILS_HEADER } from '../../platform/rpc-status.ts';
import type { Failure } from './calls.ts';
import { HeaderEncoder, type OutgoingField } from './header-encoder.ts';
import type { HttpRefusal } from './request-head.ts';

const OK: OutgoingField = { name: ':status', value: '200' };
const GRPC: OutgoingField = { name: 'content-type', value: 'application/grpc', isRepeated: true };
const HEAD: readonly OutgoingField[] = [OK, GRPC];
const SUCCESS: readonly OutgoingField[] = [{ name: 'grpc-status', value: '0', isRepeated: true }];
/** What clients may compress with. Sent when they have used something else. */
const ENCODINGS: OutgoingField = { name: 'grpc-accept-encoding', value: 'identity,gzip', isRepeated: true };
/** Text that needs no percent-encoding. */
const PLAIN = /^[!-$&-~]([ -$&-~]*[!-$&-~])?$/;

/** Makes the header blocks of one connection. */
export class ResponseHeaders {
  readonly #encoder = new HeaderEncoder();

  resizeTable(bytes: number): void {
    this.#encoder.resizeTable(bytes);
  }

  /** Begins a response. */
  head(): Buffer {
    return this.#encoder.encodeConstant(HEAD);
  }

  /** Ends a response. `isWhole` says that no head was sent, so the block is the whole response. */
  end(failure: Failure | undefined, isWhole: boolean): Buffer {
    if (failure === undefined) return isWhole ? this.#encoder.encode([...HEAD, ...SUCCESS]) : this.#encoder.encodeConstant(SUCCESS);
    return this.#encoder.encode([
      ...(isWhole ? HEAD : []),
      { name: 'grpc-status', value: String(failure.code), isRepeated: true },
      ...(failure.details === '' ? [] : [{ name: 'grpc-message', value: percentEncoded(failure.details) }]),
      ...(failure.statusDetails === undefined
        ? []
        : [{ name: STATUS_DETAILS_HEADER, value: failure.statusDetails.toString('base64').replace(/=+$/, '') }]),
      ...(failure.code === status.UNIMPLEMENTED ? [ENCODINGS] : []),
    ]);
  }

  /** Answers a request that is no gRPC call. */
  refusal({ status: code, text }: HttpRefusal): Buffer {
    return this.#encoder.encode([
      { name: ':status', value: code },
      { name: 'content-type', value: 'text/plain' },
      { name: 'content-length', value: String(text.length) },
    ]);
  }
}

/** Encodes a text as gRPC wants it in the field grpc-message. */
export function percentEncoded(text: string): string {
  if (PLAIN.test(text)) return text;
  let encoded = '';
  for (const byte of Buffer.from(text))
    encoded +=
      byte > 0x20 && byte < 0x7f && byte !== 0x25 ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  return encoded;
}
