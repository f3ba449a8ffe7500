/** BalanceReplicas: sends the progress of a balancing until it ends, the client leaves, or the gateway shuts down. */
import type { BalanceReplicasRequest, BalanceReplicasResponse } from '@millrace/proto/v1/admin';
import { status } from '../../../core/protocol/status.ts';
import { balanceReplicas } from '../../gateway/service/admin/balance.ts';
import type { GatewayContext } from '../../gateway/service/context/gateway-context.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { callerOf } from '../grpc/guarded-services.ts';
import type { ServerStreamingCall } from '../wire/calls.ts';
import { StreamKeepalive } from '../wire/stream-keepalive.ts';

export function streamBalance(call: ServerStreamingCall<BalanceReplicasRequest, BalanceReplicasResponse>, context: GatewayContext): void {
  const stopped = new AbortController();
  const report = (progress: BalanceReplicasResponse): void => {
    if (!stopped.signal.aborted) call.write(progress);
  };
  const keepalive = new StreamKeepalive(context.timers, () => report({ step: undefined }));
  const onShutdown = (): void => end(refuse(status.UNAVAILABLE, 'the broker that balances is shutting down; run it again at another one'));
  const stop = (): void => {
    stopped.abort();
    keepalive.stop();
    context.shuttingDown.removeEventListener('abort', onShutdown);
  };
  const end = (refusal: Refusal | undefined): void => {
    if (stopped.signal.aborted) return;
    stop();
    if (refusal === undefined) call.end();
    else call.emit('error', grpcError(refusal));
  };
  if (context.shuttingDown.aborted) return onShutdown();
  context.shuttingDown.addEventListener('abort', onShutdown, { once: true });
  call.on('cancelled', stop);
  call.sendHeaders();
  balanceReplicas(call.request, context, { caller: callerOf(call), signal: stopped.signal, report }).then(end, (error: unknown) =>
    end(refuse(status.INTERNAL, String(error))),
  );
}
