/** The gRPC service millrace.v1.Records: streams the committed records of the log to a client, as fast as the client reads them. */

import { once } from 'node:events';
import { type FollowRequest, type FollowResponse, RecordsService } from '@millrace/proto/v1/records';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { FollowOutput } from '../../gateway/service/context/repairs.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { callerOf } from '../grpc/guarded-services.ts';
import { service } from '../grpc/service.ts';
import type { ServerStreamingCall } from '../wire/calls.ts';
import { StreamKeepalive } from '../wire/stream-keepalive.ts';

type Call = ServerStreamingCall<FollowRequest, FollowResponse>;

export const recordsService = service(RecordsService, { follow: (context) => (call) => void serve(call, context) });

async function serve(call: Call, context: ServiceContext): Promise<void> {
  const gone = new AbortController();
  call.on('cancelled', () => gone.abort());
  const openOutput = (progress: () => FollowResponse): FollowOutput => {
    const keepalive = new StreamKeepalive(context.timers, () => void call.write(progress()));
    return {
      async send(response, stopped) {
        keepalive.sent();
        if (!call.write(response)) await once(call, 'drain', { signal: stopped }).catch(() => undefined);
      },
      close: () => keepalive.stop(),
    };
  };
  const refusal = await context.repairs.follow({ request: call.request, signal: gone.signal, openOutput }, { caller: callerOf(call) });
  if (refusal === undefined) call.end();
  else call.emit('error', grpcError(refusal));
}
