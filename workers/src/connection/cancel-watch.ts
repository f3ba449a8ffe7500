/**
 * Notices of cancelled jobs for a worker that polls or uses push. The broker frees the slot of a limit at once, so a handler
 * that learned of it only at its next renewal would run beside the next job.
 */

import type { Timing } from '../time/timing.ts';
import { ClusterHealth } from './cluster-health.ts';
import type { JobGateway, Subscription } from './gateway.ts';
import { JobStreamChannel, type JobStreamListener } from './job-stream-channel.ts';

const ignore = (): void => {};

/** Notices go on after `unsubscribe`, which keeps the stream out of the list of workers. Renewals make up for any fault. */
const listener: JobStreamListener = {
  onReady: (subscription) => void subscription.unsubscribe().catch(ignore),
  onJobs: ignore,
  onLost: ignore,
  onRefused: ignore,
  onUnsupported: ignore,
};

/** A job stream without credits. It carries no commands, and its faults do not hold polls back. */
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
