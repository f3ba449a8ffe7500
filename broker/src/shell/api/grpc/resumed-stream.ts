/**
 * Serves a gRPC server stream that a client can resume: each response has a cursor, which the client passes as `after` when it reconnects.
 */
import { once } from 'node:events';
import { status } from '../../../core/protocol/status.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import { type Streamed, serveStream } from '../../gateway/service/dispatch/response-stream.ts';
import { refuse } from '../../gateway/service/requests/refusal.ts';
import type { ServerStreamingCall } from '../wire/calls.ts';
import { StreamKeepalive } from '../wire/stream-keepalive.ts';
import { grpcError } from './grpc-error.ts';
import { callerOf } from './guarded-services.ts';

/** `empty` makes the response that keeps an idle stream open. */
export function resumedStream<Request extends { readonly after: string }, Response extends { readonly cursor: string }>(
  run: Streamed<Request, Response>,
  empty: (cursor: string) => Response,
): (context: ServiceContext) => (call: ServerStreamingCall<Request, Response>) => void {
  return (context) => (call) => {
    const gone = new AbortController();
    call.on('cancelled', () => gone.abort());
    const caller = callerOf(call);
    let [cursor, isBlocked] = [call.request.after, false];
    const keepalive = new StreamKeepalive(context.timers, () => {
      // Keepalives are most of an idle reader's cost. Counting this one as a sent message makes the next one come as late as allowed.
      keepalive.sent();
      if (!isBlocked) call.write(empty(cursor));
    });
    const send = async (response: Response, signal: AbortSignal): Promise<void> => {
      cursor = response.cursor;
      keepalive.sent();
      isBlocked = !call.write(response);
      if (isBlocked) await once(call, 'drain', { signal }).catch(() => undefined);
      isBlocked = false;
    };
    void serveStream((reader) => run(call.request, reader, context, { caller }), { gone: gone.signal, send }, context)
      .catch((error: unknown) => refuse(status.INTERNAL, String(error)))
      .then((refusal) => {
        keepalive.stop();
        if (refusal === undefined) call.end();
        else if (!gone.signal.aborted) call.emit('error', grpcError(refusal));
      });
  };
}
