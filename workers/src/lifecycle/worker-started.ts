/**
 * Announces each worker that starts on a diagnostics channel of Node. The test kit waits for
 * workers that a tested program starts itself.
 */
import { channel } from 'node:diagnostics_channel';
import type { RunningWorker } from './running-worker.ts';

/** A worker that has started. */
export interface StartedWorker {
  readonly running: RunningWorker;
  /** Gateways it asks for jobs, host:port each. */
  readonly addresses: readonly string[];
}

/** Name of the channel. It is the same for every copy of this package in the process. */
export const workerStartedChannel = 'millrace:worker:started';

const started = channel(workerStartedChannel);

/** Announces a worker. Costs nothing while nobody subscribes. */
export function announceStart(worker: StartedWorker): void {
  if (started.hasSubscribers) started.publish(worker);
}
