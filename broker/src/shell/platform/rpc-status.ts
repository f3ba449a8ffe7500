/**
 * The reason of a refusal as gRPC's richer error model has it: a `google.rpc.Status` with an `ErrorInfo`, and a `RetryInfo` if there
 * is a time to wait. These messages are no part of our contract, because generated copies would collide with those of gRPC libraries.
 */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { Reason } from '../../core/protocol/reasons.ts';
import type { Status } from '../../core/protocol/status.ts';

export const STATUS_DETAILS_HEADER = 'grpc-status-details-bin';

const DOMAIN = 'millrace.dev';
const ERROR_INFO = 'type.googleapis.com/google.rpc.ErrorInfo';
const RETRY_INFO = 'type.googleapis.com/google.rpc.RetryInfo';
const NO_BYTES = Buffer.alloc(0);

/** The members of a reason, as the `metadata` of an `ErrorInfo`. */
export function metadataOf({ name: _name, ...members }: Reason): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(members).map(([key, value]) => [key, String(value)]));
}

/** `message`: that of the call, which some libraries compare. */
export function encodeStatus(code: Status, reason: Reason, message: string): Buffer {
  const out = new BinaryWriter().tag(1, WireType.Varint).int32(code);
  const field = (number: number): BinaryWriter => out.tag(number, WireType.LengthDelimited);
  const detail = (type: string, write: () => void): void => {
    field(3).fork();
    field(1).string(type);
    field(2).fork();
    write();
    out.join().join();
  };
  if (message !== '') field(2).string(message);
  detail(ERROR_INFO, () => {
    field(1).string(reason.name);
    field(2).string(DOMAIN);
    for (const [key, value] of Object.entries(metadataOf(reason))) {
      field(3).fork();
      field(1).string(key);
      field(2).string(value).join();
    }
  });
  if (reason.name === 'RATE_LIMITED')
    detail(RETRY_INFO, () => {
      const [seconds, nanos] = [Math.floor(reason.retryAfterMs / 1000), (reason.retryAfterMs % 1000) * 1_000_000];
      field(1).fork().tag(1, WireType.Varint).int64(seconds).tag(2, WireType.Varint).int32(nanos).join();
    });
  return Buffer.from(out.finish());
}

/** A reason of a newer build is kept, so that a proxy passes it on. */
export function decodeReason(details: Buffer): Reason | undefined {
  try {
    const infos = fieldsOf(details, 3).flatMap((any) => (textOf(any, 1) === ERROR_INFO ? fieldsOf(any, 2) : []));
    const info = infos.find((one) => textOf(one, 2) === DOMAIN);
    if (info === undefined) return undefined;
    const members = fieldsOf(info, 3).map((entry) => [textOf(entry, 1), Number(textOf(entry, 2))]);
    return { ...Object.fromEntries(members), name: textOf(info, 1) } as Reason;
  } catch {
    // The code and the text of the refusal hold without its details.
    return undefined;
  }
}

/** The values of a field of messages or strings. */
function fieldsOf(message: Buffer, wanted: number): readonly Buffer[] {
  const input = new BinaryReader(message);
  const values: Buffer[] = [];
  while (input.pos < input.len) {
    const [number, type] = input.tag();
    if (number === wanted && type === WireType.LengthDelimited) values.push(Buffer.from(input.bytes()));
    else input.skip(type, number);
  }
  return values;
}

function textOf(message: Buffer, number: number): string {
  return (fieldsOf(message, number).at(-1) ?? NO_BYTES).toString();
}
