/**
 * Tracks whether a cluster is up. After a failure, only one caller at a time probes it, with backoff, on behalf of all polls and streams.
 */

import type { DemandLimit } from '../flow-control/demand-limit.ts';
import { backoffMs } from '../time/backoff.ts';
import { pause, type Timing } from '../time/timing.ts';
import type { Status } from './gateway.ts';

/** State of a cluster by its last results. */
export type HealthState = 'unknown' | 'up' | 'down';

/** Statuses that concern one request only. */
const requestStatuses: ReadonlySet<Status> = new Set([
  'INVALID_ARGUMENT',
  'NOT_FOUND',
  'PERMISSION_DENIED',
  'UNIMPLEMENTED',
  'CANCELLED',
  'FAILED_PRECONDITION',
  'OUT_OF_RANGE',
  'ALREADY_EXISTS',
]);

/**
 * Longest wait before the next try to connect to a gateway that could not be reached, in
 * milliseconds. It is short because such a try costs the gateway nothing.
 */
export const UNREACHED_MS_MAX = 1_000;
/** How often a waiting stream checks whether the probe has ended, in milliseconds. */
const CHECK_MS = 250;

/** The health of one cluster. As a `DemandLimit`, it allows no polls while the cluster is down, except for the probe. */
export class ClusterHealth implements DemandLimit {
  readonly #timing: Timing;
  readonly #listeners = new Set<() => void>();
  #state: HealthState = 'unknown';
  #problem: string | undefined;
  #failures = 0;
  #probeAtMs = 0;
  #isProbing = false;
  /** The cluster is down because no connection could be made. */
  #isUnreached = false;
  /** Ends the waits of `pauseUntilReached`. */
  readonly #unreached = new Set<(isReached: boolean) => void>();

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  get state(): HealthState {
    return this.#state;
  }

  /** Why the cluster is down; undefined while it is not. */
  get problem(): string | undefined {
    return this.#problem;
  }

  allowance(): number {
    if (this.#state !== 'down') return Number.POSITIVE_INFINITY;
    return !this.#isProbing && this.#timing.now() >= this.#probeAtMs ? 1 : 0;
  }

  resumesInMs(): number | undefined {
    return this.#state === 'down' && !this.#isProbing ? Math.max(0, this.#probeAtMs - this.#timing.now()) : undefined;
  }

  reserve(): void {
    if (this.#state === 'down') this.#isProbing = true;
  }

  /** A call succeeded. */
  succeeded(): void {
    this.#failures = 0;
    this.#isProbing = false;
    this.#isUnreached = false;
    this.#problem = undefined;
    this.#change('up');
    this.reached();
  }

  /**
   * A call failed; `isUnreached` when there was no connection. Returns false for statuses that say
   * nothing about the cluster: then the caller has to wait by itself.
   */
  failed(status: Status, message: string, isUnreached = false): boolean {
    if (requestStatuses.has(status)) {
      if (status !== 'CANCELLED' && this.#state === 'down') this.succeeded();
      else this.#isProbing = false;
      return false;
    }
    // Calls that were under way when the cluster went down say nothing new.
    if (this.#state === 'down' && !this.#isProbing) return true;
    this.#isProbing = false;
    this.#isUnreached = isUnreached;
    this.#problem = `${status}: ${message}`;
    const options = isUnreached ? { ceilingMs: UNREACHED_MS_MAX } : {};
    this.#probeAtMs = this.#timing.now() + backoffMs(this.#failures++, () => this.#timing.random(), options);
    this.#change('down');
    return true;
  }

  /** The gateway has answered a call. What waits because there was no connection goes on now. */
  reached(): void {
    if (this.#isUnreached) return this.succeeded();
    if (this.#unreached.size === 0) return;
    for (const end of [...this.#unreached]) end(true);
  }

  /**
   * Waits until the gateway answers any call or stream. Resolves with false when that takes longer than `limitMs`
   * milliseconds, or when the signal aborts.
   */
  pauseUntilReached(limitMs: number, signal: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isReached: boolean) => {
        this.#unreached.delete(end);
        resolve(isReached);
      };
      this.#unreached.add(end);
      void pause(this.#timing, limitMs, signal).then(() => end(false));
    });
  }

  /** A permitted call ended without a result. */
  abandoned(): void {
    if (!this.#isProbing) return;
    this.#isProbing = false;
    for (const listener of this.#listeners) listener();
  }

  /**
   * Waits until a call is permitted, perhaps as the probe. Resolves with false when the signal
   * aborts first. The caller must then call `succeeded`, `failed` or `abandoned`.
   */
  async acquire(signal: AbortSignal): Promise<boolean> {
    while (!signal.aborted) {
      if (this.allowance() >= 1) {
        this.reserve();
        return true;
      }
      await this.pauseUntilReached(Math.max(1, this.resumesInMs() ?? CHECK_MS), signal);
    }
    return false;
  }

  /** Calls the listener after each change of the state. Returns how to end that. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  #change(state: HealthState): void {
    if (this.#state === state) return;
    this.#state = state;
    for (const listener of this.#listeners) listener();
  }
}
