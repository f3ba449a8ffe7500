/**
 * Probes a cluster that is not up while a job type is paused. A paused type makes no calls, so without this the worker's readiness check
 * would keep failing until the type is resumed.
 */

import type { Timing } from '../time/timing.ts';
import type { Cluster } from './cluster.ts';
import type { Subscription } from './gateway.ts';
import { JobStreamChannel, type JobStreamListener } from './job-stream-channel.ts';

const ignore = (): void => {};
const listener: JobStreamListener = { onReady: ignore, onJobs: ignore, onLost: ignore, onRefused: ignore, onUnsupported: ignore };

/**
 * Whenever the cluster is not up, subscribes on a job stream without requesting jobs. With `sessionWaitMs`, it uses a job session, the same
 * protocol over polls or push. The channel is separate, so it cannot clash with the subscription of a type that resumes. Returns a function
 * that ends the probe.
 */
export function probeHealth(
  { gateway, health, session }: Cluster,
  subscription: Subscription,
  timing: Timing,
  sessionWaitMs?: number,
): () => void {
  // Zeebe's polls and streams cannot probe without leasing a job.
  if (sessionWaitMs !== undefined && (!gateway.openJobSession || session.state === 'unsupported')) return ignore;
  let channel: JobStreamChannel | undefined;
  const follow = (): void => {
    if (health.state === 'up') {
      channel?.close();
      channel = undefined;
    } else if (!channel) {
      channel = new JobStreamChannel(gateway, health, timing, sessionWaitMs);
      channel.subscribe(subscription, listener);
    }
  };
  const forget = health.onChange(follow);
  follow();
  return () => {
    forget();
    channel?.close();
  };
}
