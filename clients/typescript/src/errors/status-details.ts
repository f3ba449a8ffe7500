/** Reads the typed reason of a refusal from a `google.rpc.Status`, the richer error model of gRPC. */
import { decodeMessage } from '@millrace/proto/fast-reader';
import type { ErrorDetails } from './errors.ts';

export const STATUS_DETAILS = 'grpc-status-details-bin';
const LENGTH_DELIMITED = 2;

/** The members of error details that a reason and its metadata give. */
export function reasonDetails(typedReason: string, retryAfterMs: unknown): ErrorDetails {
  if (typedReason === 'NOT_WRITTEN') return { typedReason, notWritten: true };
  return retryAfterMs === undefined ? { typedReason } : { typedReason, retryAfterMs: Number(retryAfterMs) };
}

/** Empty if the status has no `ErrorInfo` of Millrace, or cannot be read. */
export function decodeReason(status: unknown): ErrorDetails {
  if (!Buffer.isBuffer(status)) return {};
  try {
    const infos = fieldsOf(status, 3).flatMap((any) => (textOf(any, 1).endsWith('/google.rpc.ErrorInfo') ? fieldsOf(any, 2) : []));
    const info = infos.find((one) => textOf(one, 2) === 'millrace.dev');
    if (info === undefined) return {};
    const wait = fieldsOf(info, 3).find((entry) => textOf(entry, 1) === 'retryAfterMs');
    return reasonDetails(textOf(info, 1), wait && textOf(wait, 2));
  } catch {
    return {};
  }
}

function fieldsOf(message: Uint8Array, wanted: number): readonly Buffer[] {
  return decodeMessage(
    {
      decode(input) {
        const values: Buffer[] = [];
        while (input.pos < input.len) {
          const [number, type] = input.tag();
          if (number === wanted && Number(type) === LENGTH_DELIMITED) values.push(Buffer.from(input.bytes()));
          else input.skip(type, number);
        }
        return values;
      },
    },
    Buffer.from(message),
  );
}

function textOf(message: Uint8Array, number: number): string {
  return fieldsOf(message, number).at(-1)?.toString() ?? '';
}
