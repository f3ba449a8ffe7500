/** Reads the bodies of requests, within a limit for each and a budget for all. */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import { decodeText } from '../../../core/protocol/decode-text.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { invalidRequest, RequestError } from '../http/problem-document.ts';
import type { ByteBudget } from '../wire/byte-budget.ts';
import { MESSAGE_BYTES_MAX } from '../zeebe/job-messages.ts';

/** Largest body of a request, bytes. It is the limit of the gRPC gateway, too. */
const BODY_BYTES_MAX = MESSAGE_BYTES_MAX;
/** Most bytes that the incomplete bodies of all connections hold together. */
export const INCOMPLETE_BODIES_BYTES_MAX = 256 * 1024 * 1024;
/** The first bytes of each body are not counted, so small commands pass while uploads use up the budget. */
const SMALL_BODY_BYTES_MAX = 16 * 1024;
/**
 * Up to this many bytes of an oversized body are read and discarded. A client reads the answer only after it has sent its request, so
 * closing earlier would show it a broken connection without a reason.
 */
const IGNORED_BYTES_MAX = 64 * 1024 * 1024;

/** Reads the body. Throws a RequestError when it is too large or compressed, or when the budget is used up. */
export async function bodyOf(request: IncomingMessage, budget: ByteBudget): Promise<Uint8Array> {
  const parts: Buffer[] = [];
  let size = 0;
  let taken = 0;
  const drop = (): void => {
    budget.give(taken);
    taken = 0;
  };
  try {
    // Leaving the loop must not close the connection before the answer is sent.
    for await (const part of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      size += part.length;
      if (size > IGNORED_BYTES_MAX) break;
      if (size > BODY_BYTES_MAX) {
        parts.length = 0;
        drop();
        continue;
      }
      if (size > SMALL_BODY_BYTES_MAX) {
        if (!budget.take(part.length)) throw overBudget(request);
        taken += part.length;
      }
      parts.push(part);
    }
  } finally {
    drop();
  }
  if (size > BODY_BYTES_MAX) throw new RequestError(413, 'CONTENT_TOO_LARGE', `the body has more than ${BODY_BYTES_MAX} bytes`);
  const { 'content-encoding': encoding = 'identity' } = request.headers;
  if (size > 0 && encoding.toLowerCase() !== 'identity')
    throw new RequestError(415, 'UNSUPPORTED_MEDIA_TYPE', `the body has the Content-Encoding '${encoding}': send it uncompressed`);
  return parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts);
}

/** The answer leaves at once, while the rest of the body is read and thrown away. */
function overBudget(request: IncomingMessage): RequestError {
  setImmediate(() => request.resume());
  return new RequestError(503, 'RESOURCE_EXHAUSTED', 'too many large requests at the same time; retry later');
}

/** Returns a body of JSON as UTF-8. Throws a RequestError if decoding would change its text. */
export function asUtf8(body: Uint8Array): Uint8Array {
  if (isUtf8(body) && !body.includes(0)) return body;
  const text = decodeText(body);
  if (isProblem(text)) throw invalidRequest(`the body ${text.problem}`);
  return Buffer.from(text);
}
