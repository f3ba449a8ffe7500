/** Brings the notices of canceled jobs from all clusters to a proxy. Foreign clusters, which speak only Zeebe's protocol, send none. */

import { type Status, status } from '../../../core/protocol/status.ts';
import { CanceledJobFeedService } from '../../../gen/proto/millrace/fleet/v1/canceled_jobs.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import type { CallFailure } from '../fleet/channel.ts';
import type { Caller } from '../service/authorization/caller.ts';
import type { CancelFeed } from '../service/context/canceled-jobs.ts';
import type { Clusters, ProxiedCluster } from './clusters.ts';

/** Pause before a stream that has ended is opened again, ms. */
export const REOPEN_MS = 250;
/** The same after a refusal, as by a cluster whose build does not have the service, ms. */
export const REOPEN_REFUSED_MS = 30_000;
const REFUSALS: readonly Status[] = [status.PERMISSION_DENIED, status.UNAUTHENTICATED, status.UNIMPLEMENTED];

type Announce = Parameters<CancelFeed>[1];

/** Each caller has a stream of its own to each cluster that is up, so that the cluster applies its rules. */
export function fleetCancelFeed(clusters: Pick<Clusters, 'all' | 'onChange'>, timers: Timers): CancelFeed {
  return (caller, announce) => {
    const followed = new Map<ProxiedCluster, Cancel>();
    const followOnly = (wanted: readonly ProxiedCluster[]): void => {
      for (const [cluster, stop] of followed) if (!wanted.includes(cluster) && followed.delete(cluster)) stop();
      for (const cluster of wanted) if (!followed.has(cluster)) followed.set(cluster, follow(cluster, caller, announce, timers));
    };
    const update = (): void => followOnly(clusters.all.filter(({ health, foreignJobs }) => health === 'up' && foreignJobs === undefined));
    const stopListening = clusters.onChange(update);
    update();
    return () => {
      stopListening();
      followOnly([]);
    };
  };
}

/** Keeps a stream to one cluster open until it is stopped. */
function follow(cluster: ProxiedCluster, caller: Caller | undefined, announce: Announce, timers: Timers): Cancel {
  let stop: Cancel;
  const ended = (failure: CallFailure | undefined): void => {
    const isRefused = failure?.isAnswer === true && REFUSALS.includes(failure.code);
    stop = timers.schedule(isRefused ? REOPEN_REFUSED_MS : REOPEN_MS, open);
  };
  const open = (): void => {
    const { watchCanceledJobs } = CanceledJobFeedService;
    const stream = cluster.channel.stream(watchCanceledJobs, { message: ({ jobs }) => announce(jobs), ended }, { caller });
    stop = () => stream.cancel();
    stream.write({});
    stream.end();
  };
  open();
  return () => stop();
}
