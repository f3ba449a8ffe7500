/**
 * The workers of this process that work for one test broker, whoever started them. The kit waits
 * for them before it checks anything.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Subscription } from 'rxjs';
import type { RunningWorker } from '../../lifecycle/running-worker.ts';
import { type StartedWorker, workerStartedChannel } from '../../lifecycle/worker-started.ts';

/** Workers of a broker. */
export interface StartedWorkers {
  /** Whether one of them asks for jobs of this type, or has just started and will. */
  asksFor(type: string): boolean;
  /** Whether one of them has a job of this type in hand. */
  holds(type: string): boolean;
  /** Resolves when a worker starts or changes its state, or when the signal aborts. */
  change(signal: AbortSignal): Promise<void>;
  close(): void;
}

/** Hosts by which a program may call the machine it runs on. */
const ownHosts = /^(127\.0\.0\.1|localhost|\[::1\]|0\.0\.0\.0)$/;

/** Sees each worker that starts from now on and asks the gateway at this address, host:port. */
export function watchStartedWorkers(address: string): StartedWorkers {
  const workers = new Set<RunningWorker>();
  const listeners = new Set<() => void>();
  const subscriptions: Subscription[] = [];
  const changed = () => {
    for (const listener of [...listeners]) listener();
  };
  const portOf = (text: string) => text.slice(text.lastIndexOf(':') + 1);
  const isHere = (text: string) => portOf(text) === portOf(address) && ownHosts.test(text.slice(0, text.lastIndexOf(':')));
  const start = (message: unknown) => {
    const { running, addresses } = message as StartedWorker;
    if (!addresses.some(isHere)) return;
    workers.add(running);
    subscriptions.push(running.status$.subscribe(changed));
  };
  subscribe(workerStartedChannel, start);

  return {
    asksFor: (type) =>
      [...workers].some((running) => {
        const { state, clusters } = running.status();
        const counts = running.metrics().types[type];
        if (state !== 'running' || !counts) return false;
        const isPaused = clusters.some(({ sources }) => sources.some((source) => source.type === type && source.state === 'paused'));
        const isNew = counts.polls + counts.received === 0;
        return counts.requested > 0 || (isNew && !isPaused);
      }),
    holds: (type) => [...workers].some((running) => (running.metrics().types[type]?.held ?? 0) > 0),
    change: (signal) =>
      new Promise((resolve) => {
        const done = () => {
          listeners.delete(done);
          signal.removeEventListener('abort', done);
          resolve();
        };
        listeners.add(done);
        signal.addEventListener('abort', done);
        if (signal.aborted) done();
      }),
    close() {
      unsubscribe(workerStartedChannel, start);
      for (const subscription of subscriptions) subscription.unsubscribe();
    },
  };
}
