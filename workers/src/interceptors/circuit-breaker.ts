/**
 * Requests no jobs while their handler keeps failing, so that they wait in the broker. From time to
 * time it requests one job as a trial.
 */

import { checkNames, type NamesOf } from '@millrace/client';
import type { DemandLimit } from '../flow-control/demand-limit.ts';
import { outcome } from '../job/outcome.ts';
import { type Duration, durationMs } from '../time/duration.ts';
import { realTiming, type Timing } from '../time/timing.ts';
import { builtIn, type Interceptor } from './interceptor.ts';

/** When the breaker opens and closes. */
export interface CircuitBreakerOptions {
  /** Part of failures that opens it, 0 to 1; default 0.5. */
  readonly failureRatio?: number;
  /** Jobs looked back on; default 20, and at least `volume`. */
  readonly window?: number;
  /** Jobs needed before it may open, at most `window`; default 10. */
  readonly volume?: number;
  /** How long it stays open before a trial; default '30s'. */
  readonly openFor?: Duration;
  readonly timing?: Timing;
  /** Told of each change. */
  readonly onChange?: (state: BreakerState, type: string) => void;
}

/** `closed`: all demand; `open`: none; `half-open`: one job. */
export type BreakerState = 'closed' | 'open' | 'half-open';

interface Circuit extends DemandLimit {
  readonly state: BreakerState;
  record(failed: boolean): void;
}

const optionNames: NamesOf<CircuitBreakerOptions> = {
  failureRatio: true,
  window: true,
  volume: true,
  openFor: true,
  timing: true,
  onChange: true,
};

/**
 * Opens a circuit for a job type when too many of its jobs fail. While the circuit is open the
 * worker requests no such jobs, and gives back those that still arrive.
 *
 * @example
 * worker({ use: [circuitBreaker({ failureRatio: 0.5, openFor: '1m' })] });
 */
export function circuitBreaker(options: CircuitBreakerOptions = {}): Interceptor {
  checkNames('options of circuitBreaker', options, optionNames);
  const circuits = new Map<string, Circuit>();
  const circuitOf = (type: string, timing: Timing): Circuit => {
    const circuit = circuits.get(type) ?? createCircuit(type, options, options.timing ?? timing);
    circuits.set(type, circuit);
    return circuit;
  };
  const intercept: Interceptor = async (job, ctx, next) => {
    const circuit = circuitOf(job.type, realTiming);
    if (circuit.state === 'open') return outcome.giveBack();
    const result = await next(ctx);
    if (result.kind !== 'giveBack') circuit.record(result.kind === 'fail');
    return result;
  };
  return builtIn(
    'circuit-breaker',
    Object.assign(intercept, {
      demandLimit: ({ type, timing }: { readonly type: string; readonly timing: Timing }) => circuitOf(type, timing),
    }),
  );
}

function createCircuit(type: string, options: CircuitBreakerOptions, timing: Timing): Circuit {
  const { failureRatio = 0.5, window = Math.max(20, options.volume ?? 0) } = options;
  const volume = Math.min(options.volume ?? 10, window);
  const openMs = durationMs(options.openFor ?? '30s');
  const listeners: (() => void)[] = [];
  let recent: boolean[] = [];
  let state: BreakerState = 'closed';
  let openedAtMs = 0;
  let trying = false;
  /** Jobs in hand that arrived while the circuit was half open. The first is the trial. */
  let trials = 0;

  const change = (next: BreakerState) => {
    if (state === next) return;
    state = next;
    options.onChange?.(next, type);
    for (const listener of listeners) listener();
  };
  const open = () => {
    openedAtMs = timing.now();
    trying = false;
    trials = 0;
    recent = [];
    change('open');
  };
  /** The trial has ended without an answer: its job did not arrive, or was given back. */
  const endTrial = () => {
    if (state !== 'half-open') return;
    trying = false;
    for (const listener of listeners) listener();
  };
  return {
    get state() {
      return state;
    },
    allowance(requested) {
      if (state === 'open' && timing.now() >= openedAtMs + openMs) change('half-open');
      if (state === 'closed') return Number.POSITIVE_INFINITY;
      // Each source may ask for the trial, because the one that asks first may never have a job.
      const isTaken = requested === undefined ? trying : requested + trials > 0;
      return state === 'half-open' && !isTaken ? 1 : 0;
    },
    admit: () => (state === 'half-open' && ++trials > 1 ? Number.POSITIVE_INFINITY : 0),
    revokesCredits: () => state === 'open',
    resumesInMs: () => (state === 'open' ? Math.max(0, openedAtMs + openMs - timing.now()) : undefined),
    reserve() {
      if (state === 'half-open') trying = true;
    },
    refund: endTrial,
    // A job that succeeded or failed has already changed the state.
    settled(jobs) {
      trials = Math.max(0, trials - jobs);
      endTrial();
    },
    onChange: (listener) => void listeners.push(listener),
    record(failed) {
      if (state === 'half-open') {
        if (failed) return open();
        trying = false;
        recent = [];
        return change('closed');
      }
      recent.push(failed);
      if (recent.length > window) recent.shift();
      const failures = recent.filter(Boolean).length;
      if (recent.length >= volume && failures / recent.length >= failureRatio) open();
    },
  };
}
