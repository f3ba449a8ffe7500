/** Drains workers when the process gets SIGTERM or SIGINT, so that a deployment leaves no job waiting for its lease to expire. */
import { checkNames, type NamesOf } from '@millrace/client/internal';
import type { Unsubscribable } from 'rxjs';
import { type Duration, durationMs } from '../time/duration.ts';
import type { DrainReport } from './drain.ts';
import type { RunningWorker } from './running-worker.ts';
import { joinShutdown } from './shutdown.ts';

/** Options of `drainOnSignal`. */
export interface DrainOnSignalOptions {
  /**
   * Signals that begin the drain; default SIGTERM and SIGINT. A second one is left to the process:
   * it ends at once.
   */
  readonly signals?: readonly NodeJS.Signals[];
  /** Drain deadline; default that of the worker. Its '10s' are well below the 30 s that Kubernetes grants. */
  readonly deadline?: Duration;
  /** What happens after the drain; default the process exits with 0, or 1 when jobs were left. */
  readonly onDrained?: (reports: readonly DrainReport[]) => void;
  /**
   * For a server that exits the process itself, such as Next.js. Signal listeners that are already registered are held back until the drain
   * has ended, and are then called instead of `process.exit`. Default: false.
   */
  readonly passOn?: boolean;
}

/** Marks the listeners of all copies of this package, which `passOn` does not hold back. */
const listenerMark = Symbol.for('millrace.drainOnSignal');

const hasMethod = (value: unknown, name: string) => typeof (value as Record<string, unknown> | null)?.[name] === 'function';

const optionNames: NamesOf<DrainOnSignalOptions> = { signals: true, deadline: true, onDrained: true, passOn: true };

/** A worker, or the subscription of an RxJS pipeline. */
export type Drainable = RunningWorker | Unsubscribable;

/**
 * On the first SIGTERM or SIGINT, drains every worker and RxJS pipeline of the process, then ends the process. Several calls wait
 * for each other. If all of them have `onDrained`, the process may go on, and so do the workers that none of them names.
 * Subscriptions that are named are unsubscribed after the drain. Returns a function that stops listening. Throws a TypeError for an
 * argument that is neither a worker nor a subscription.
 *
 * @example
 * drainOnSignal(running, { deadline: '20s' });
 */
export function drainOnSignal(workers: Drainable | readonly Drainable[] = [], options: DrainOnSignalOptions = {}): () => void {
  checkNames('options of drainOnSignal', options, optionNames);
  const { signals = ['SIGTERM', 'SIGINT'], deadline } = options;
  const drainOptions = deadline === undefined ? {} : { deadline: durationMs(deadline) };
  const all = [workers].flat();
  if (!all.every((one) => hasMethod(one, 'drain') || hasMethod(one, 'unsubscribe')))
    throw new TypeError('Expected drainOnSignal to get running workers or subscriptions: pass what run() or subscribe() returns');
  const heldBack = (options.passOn ? signals : []).flatMap((signal) => {
    const listeners = (process.rawListeners(signal) as NodeJS.SignalsListener[]).filter((listener) => !(listenerMark in listener));
    for (const listener of listeners) process.off(signal, listener);
    return listeners.map((listener) => ({ signal, listener }));
  });
  const restore = () => {
    for (const { signal, listener } of heldBack) process.on(signal, listener);
    return heldBack.splice(0);
  };
  const stop = () => {
    for (const signal of signals) process.off(signal, begin);
  };
  const begin = (signal: NodeJS.Signals) => {
    stop();
    joinShutdown({
      workers: all.filter((one) => 'drain' in one),
      drainOptions,
      onDrained: options.onDrained,
      release() {
        for (const one of all) if (!('drain' in one)) one.unsubscribe();
        return restore().flatMap((one) => (one.signal === signal ? [() => one.listener(signal)] : []));
      },
    });
  };
  Object.assign(begin, { [listenerMark]: true });
  for (const signal of signals) process.on(signal, begin);
  return () => {
    stop();
    restore();
  };
}
