/** The service millrace.fleet.v1.CanceledJobFeed: tells a proxy which activated jobs were canceled. */

import { status } from '../../../core/protocol/status.ts';
import {
  CanceledJobFeedService,
  type WatchCanceledJobsRequest,
  type WatchCanceledJobsResponse,
} from '../../../gen/proto/millrace/fleet/v1/canceled_jobs.ts';
import { type CancelNotice, partitionCancelFeed } from '../../gateway/service/context/canceled-jobs.ts';
import type { GatewayContext } from '../../gateway/service/context/gateway-context.ts';
import { refuse } from '../../gateway/service/requests/refusal.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { callerOf } from '../grpc/guarded-services.ts';
import type { ServerStreamingCall, ServiceHost } from '../wire/calls.ts';
import { StreamKeepalive } from '../wire/stream-keepalive.ts';

/** Notices are dropped while this many are unsent. The workers then learn of the cancellation when they renew the lease. */
const UNSENT_JOBS_MAX = 100_000;
const CLOSING = refuse(status.UNAVAILABLE, 'the gateway is shutting down; open the stream again');

export function addCanceledJobFeed(server: ServiceHost, context: GatewayContext): void {
  server.addService(CanceledJobFeedService, { watchCanceledJobs: (call) => serve(call, context) });
}

function serve(call: ServerStreamingCall<WatchCanceledJobsRequest, WatchCanceledJobsResponse>, context: GatewayContext): void {
  const { shuttingDown, timers, router } = context;
  const shutDown = (): void => void call.emit('error', grpcError(CLOSING));
  if (shuttingDown.aborted) return shutDown();
  let unsentJobs = 0;
  const send = (jobs: readonly CancelNotice[]): void => {
    if (unsentJobs >= UNSENT_JOBS_MAX) return;
    unsentJobs += jobs.length;
    idle.sent();
    call.write({ jobs: [...jobs] }, () => {
      unsentJobs -= jobs.length;
    });
  };
  const idle = new StreamKeepalive(timers, () => send([]));
  const stopFeed = partitionCancelFeed(router.partitions)(callerOf(call), send);
  shuttingDown.addEventListener('abort', shutDown, { once: true });
  call.once('cancelled', () => {
    shuttingDown.removeEventListener('abort', shutDown);
    idle.stop();
    stopFeed();
  });
  call.sendHeaders();
}
