/** Reads an answer that a cluster sends as the pieces of one JSON text. */
import { status } from '../../../../core/protocol/status.ts';
import type { CallOptions, ChannelMethod } from '../../fleet/channel.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import type { ProxiedCluster } from '../clusters.ts';

/** Largest answer, bytes. A page has 16 MiB of texts, and JSON can need several bytes for one character. */
const ANSWER_BYTES_MAX = 128 * 1024 * 1024;

/** Resolves with the parsed JSON. The call is given up when `signal` aborts. */
export function callForJson<Request, Json extends object>(
  { channel }: Pick<ProxiedCluster, 'channel'>,
  method: ChannelMethod<Request, { readonly piece: Uint8Array }>,
  request: Request,
  { signal, ...options }: CallOptions & { readonly signal: AbortSignal | undefined },
): Promise<Json | Refusal> {
  return new Promise((resolve) => {
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    const end = (result: Json | Refusal): void => {
      signal?.removeEventListener('abort', gone);
      stream.cancel();
      resolve(result);
    };
    const gone = (): void => end(refuse(status.CANCELLED, 'the client has gone'));
    const message = ({ piece }: { readonly piece: Uint8Array }): void => {
      bytes += piece.length;
      // The channel may use its buffer again.
      pieces.push(Buffer.from(piece));
      if (bytes > ANSWER_BYTES_MAX)
        end(refuse(status.INVALID_ARGUMENT, `the answer has more than ${ANSWER_BYTES_MAX} bytes: ask for less`));
    };
    const stream = channel.stream(method, { message, ended: (failure) => end(failure ?? parsed<Json>(pieces)) }, options);
    if (signal?.aborted === true) return gone();
    signal?.addEventListener('abort', gone, { once: true });
    stream.write(request);
    stream.end();
  });
}

function parsed<Json>(pieces: readonly Uint8Array[]): Json | Refusal {
  try {
    return JSON.parse(Buffer.concat(pieces).toString()) as Json;
  } catch {
    return refuse(status.UNAVAILABLE, 'its answer ended early: ask again');
  }
}
