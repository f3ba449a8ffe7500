/** Keeps asking a cluster that is not up while a job type is paused. Otherwise the worker would not be ready until it resumes. */

import type { Timing } from '../time/timing.ts';
import type { Cluster } from './cluster.ts';
import type { Subscription } from './gateway.ts';
import { JobStreamChannel, type JobStreamListener } from './job-stream-channel.ts';

const ignore = (): void => {};
const listener: JobStreamListener = { onReady: ignore, onJobs: ignore, onLost: ignore, onRefused: ignore, onUnsupported: ignore };

/**
 * Subscribes without credits whenever the cluster is not up; by a job session if `sessionWaitMs` is given. The channel is its own, so it
 * cannot meet the subscription of a source that resumes. Returns how to end it.
 */
export function probeHealth(
  { gateway, health, session }: Cluster,
  subscription: Subscription,
  timing: Timing,
  sessionWaitMs?: number,
): () => void {
  // Zeebe's calls cannot ask without leasing a job.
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
