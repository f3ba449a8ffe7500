/**
 * Receives notices of cancelled jobs for a worker that fetches by poll or push. When a job is cancelled, the broker frees its place in a
 * concurrency limit at once. A handler that only found out at its next lease renewal would overlap with the next job.
 */

import type { Timing } from '../time/timing.ts';
import { ClusterHealth } from './cluster-health.ts';
import type { JobGateway, Subscription } from './gateway.ts';
import { JobStreamChannel, type JobStreamListener } from './job-stream-channel.ts';

const ignore = (): void => {};

/**
 * Unsubscribes at once: notices continue, but the stream is not listed as a worker. Errors are ignored, since renewals are the fallback.
 */
const listener: JobStreamListener = {
  onReady: (subscription) => void subscription.unsubscribe().catch(ignore),
  onJobs: ignore,
  onLost: ignore,
  onRefused: ignore,
  onUnsupported: ignore,
};

/** A job stream that requests no jobs and carries no commands. It has its own health tracker, so its failures do not delay polls. */
export class CancelWatch {
  readonly channel: JobStreamChannel;
  readonly #watched = new Set<Subscription>();

  constructor(gateway: JobGateway, timing: Timing) {
    this.channel = new JobStreamChannel(gateway, new ClusterHealth(timing), timing);
  }

  /** The first call opens the stream. Further calls with the same subscription do nothing. */
  add(subscription: Subscription): void {
    if (this.#watched.has(subscription)) return;
    this.#watched.add(subscription);
    this.channel.subscribe(subscription, listener);
  }
}
