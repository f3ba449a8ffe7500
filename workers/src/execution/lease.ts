/**
 * The lease of one job that the worker holds: the time for which the broker reserves the job. This file renews the lease, and aborts the
 * handler's signal when the lease is lost.
 */
import type { Cluster } from '../connection/cluster.ts';
import { GatewayError, type RawJob, statusOf } from '../connection/gateway.ts';
import { LeaseLost } from '../job/errors.ts';
import type { TypeMetrics } from '../telemetry/metrics.ts';
import type { Cancel, Timing } from '../time/timing.ts';
import type { SignalWatch } from './signal-watch.ts';

/** What a lease works with. */
export interface LeaseContext {
  readonly timing: Timing;
  readonly cluster: Pick<Cluster, 'extendLease'>;
  readonly metrics: Pick<TypeMetrics, 'renewals' | 'failedRenewals'>;
  /** Called once, with the id of the job, when its handler has been told to stop. */
  readonly onLost?: (id: string, lease: Lease) => void;
  /** Called once, with the id of the job, when the lease has been renewed for {@link LONG_MS}. */
  readonly onLong?: (id: string) => void;
  /** Unique among the jobs of all clusters. Default: the key. */
  readonly id?: string;
}

/** How long a job is leased. */
export interface LeaseTerms {
  /** Length of one lease, in milliseconds. */
  readonly leaseMs: number;
  /** Whether the lease is renewed while the handler runs. */
  readonly renew: boolean;
  /** A job that has been held so long is not renewed any more, in milliseconds. */
  readonly lifetimeMsMax: number;
}

/** A handler that has run this long may be hanging, in milliseconds. */
export const LONG_MS = 3_600_000;
/** Longest one renewal may take before it is tried again, in milliseconds. */
const RENEWAL_MS_MAX = 10_000;
/** Shortest time that one renewal gets, in milliseconds. */
const RENEWAL_MS_MIN = 100;
/** Shortest wait before the next renewal, in milliseconds. */
const RENEWAL_DELAY_MS_MIN = 10;

/** The lease of one job. It ends when the broker would give the job to another worker. */
export class Lease {
  readonly #jobKey: RawJob['key'];
  readonly #terms: LeaseTerms;
  readonly #context: LeaseContext;
  readonly #openedAtMs: number;
  #lifetimeFromMs: number;
  #deadlineMs: number;
  #renews: boolean;
  #isStopped = false;
  #isLong = false;
  #cancelTimer: Cancel | undefined;
  #controller: AbortController | undefined;
  #lost: LeaseLost | undefined;
  #lossListeners: Set<(lost: LeaseLost) => void> | undefined;
  /** The fencing token of the job's latest activation, which commands carry. Undefined if the broker issues no tokens. */
  token: string | undefined;
  /** Tracks whether user code has noticed an abort. Undefined until it reads `ctx.signal`. */
  signalWatch: SignalWatch | undefined;

  /** Opens the lease of a job that arrived at `sinceMs`, in milliseconds since 1970. */
  constructor(jobKey: RawJob['key'], terms: LeaseTerms, context: LeaseContext, sinceMs: number) {
    this.#jobKey = jobKey;
    this.#terms = terms;
    this.#context = context;
    this.#openedAtMs = sinceMs;
    this.#lifetimeFromMs = sinceMs;
    this.#deadlineMs = sinceMs + terms.leaseMs;
    this.#renews = terms.renew;
  }

  /** Sets the first timer. It deducts the time since the arrival, because CPU-bound handlers may have delayed this call. */
  watch(nowMs: number): void {
    if (this.#cancelTimer === undefined) this.#schedule(this.#openedAtMs, nowMs - this.#openedAtMs);
  }

  /** Aborts when the handler must end. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  /** Calls the listener when the signal aborts, or at once if it has. That costs a fraction of making the signal. */
  whenLost(listener: (lost: LeaseLost) => void): Cancel {
    if (this.#lost) listener(this.#lost);
    const listeners = (this.#lossListeners ??= new Set()).add(listener);
    return () => void listeners.delete(listener);
  }

  get lifetimeMsMax(): number {
    return this.#terms.lifetimeMsMax;
  }

  /** Why the handler was aborted; undefined while it was not. */
  get lost(): LeaseLost | undefined {
    return this.#lost;
  }

  /** When the lease ends as far as this worker knows, in milliseconds since 1970. */
  deadline(): number {
    return this.#deadlineMs;
  }

  /** Sets the lease to end `leaseMs` milliseconds from now. Rejects with a `GatewayError`. */
  async extend(leaseMs: number): Promise<void> {
    const { timing, cluster } = this.#context;
    if (this.#lost) throw new GatewayError('CANCELLED', this.#lost.message);
    const { token } = this;
    const requestedAtMs = timing.now();
    const deadlineMs = Math.max(RENEWAL_MS_MIN, Math.min(RENEWAL_MS_MAX, this.#deadlineMs - requestedAtMs));
    try {
      await cluster.extendLease(this.#jobKey, leaseMs, { deadlineMs, signal: this.signal }, token);
    } catch (error) {
      if (!this.#isStopped && statusOf(error) === 'NOT_FOUND') this.refused(token);
      throw error;
    }
    // Counted from the request, because the broker may have begun the new lease at any moment
    // since.
    this.#deadlineMs = requestedAtMs + leaseMs;
    this.#schedule(timing.now());
  }

  /** Counts `lifetimeMsMax` from now. */
  restartLifetime(): void {
    const nowMs = this.#context.timing.now();
    const wasOver = this.#renews && !this.#mayRenew(nowMs);
    this.#lifetimeFromMs = nowMs;
    if (wasOver) this.#schedule(nowMs);
  }

  /** The broker has delivered the job again, which starts a new lease with a new token. */
  restart(token: string | undefined): void {
    this.token = token;
    const nowMs = this.#context.timing.now();
    this.#deadlineMs = nowMs + this.#terms.leaseMs;
    this.#schedule(nowMs);
  }

  /** Aborts the handler after a call with this token got NOT_FOUND, unless a redelivery has replaced the token meanwhile. */
  refused(token: string | undefined): void {
    if (token === this.token) this.abort('gone', `The broker has no job ${this.#jobKey} any more, or has given it to another worker`);
  }

  /** Aborts the handler if the lease is over. Callers check this directly, because after a stall of the process the timer fires late. */
  expire(nowMs: number): void {
    if (nowMs >= this.#deadlineMs) this.abort('ended', `The lease of job ${this.#jobKey} ended before its handler did`);
  }

  /** Aborts the handler. */
  abort(why: LeaseLost['why'], message: string): void {
    this.stop();
    if (this.#lost) return;
    this.#lost = new LeaseLost(why, message);
    this.#controller ??= new AbortController();
    this.#context.onLost?.(this.#context.id ?? this.#jobKey, this);
    const listeners = [...(this.#lossListeners ?? [])];
    this.#controller.abort(this.#lost);
    for (const listener of listeners) listener(this.#lost);
  }

  /** Ends the renewals, because the handler has ended. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  async #renew(): Promise<void> {
    try {
      await this.extend(this.#terms.leaseMs);
      this.#context.metrics.renewals += 1;
    } catch (error) {
      this.#context.metrics.failedRenewals += 1;
      if (this.#isStopped) return;
      const status = statusOf(error);
      if (status === 'UNIMPLEMENTED' || status === 'PERMISSION_DENIED') this.#renews = false;
      this.#schedule(this.#context.timing.now());
    }
  }

  #mayRenew(nowMs: number): boolean {
    return this.#renews && nowMs - this.#lifetimeFromMs < this.#terms.lifetimeMsMax;
  }

  #onTimer(): void {
    this.#cancelTimer = undefined;
    const nowMs = this.#context.timing.now();
    if (nowMs >= this.#deadlineMs) return this.expire(nowMs);
    if (!this.#mayRenew(nowMs)) return this.#schedule(nowMs);
    void this.#renew();
    if (this.#isLong || nowMs - this.#lifetimeFromMs < LONG_MS) return;
    this.#isLong = true;
    this.#context.onLong?.(this.#context.id ?? this.#jobKey);
  }

  /** Sets the timer to the next renewal, or to the end of the lease. */
  #schedule(fromMs: number, passedMs = 0): void {
    if (this.#isStopped) return;
    this.#cancelTimer?.();
    const { timing } = this.#context;
    const leftMs = this.#deadlineMs - fromMs;
    // A third of the lease, 10 % more or less, so that jobs that came together are not renewed
    // together.
    const thirdMs = (this.#terms.leaseMs / 3) * (0.9 + timing.random() * 0.2);
    // With less than two thirds left, as after a failed renewal, half of the rest leaves time for
    // another try.
    const delayMs = this.#mayRenew(fromMs) ? Math.max(RENEWAL_DELAY_MS_MIN, Math.min(thirdMs, leftMs / 2)) : Math.max(1, leftMs);
    this.#cancelTimer = timing.after(Math.max(0, delayMs - passedMs), () => this.#onTimer());
  }
}

/** Starts the timers of new leases once the current I/O callbacks have run. A job that has already ended by then never needs a timer. */
export class LeaseTimers {
  readonly #timing: Timing;
  readonly #unwatched: Lease[] = [];

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  add(lease: Lease): void {
    if (this.#unwatched.push(lease) === 1) this.#timing.soon(this.#watchAll);
  }

  readonly #watchAll = (): void => {
    const nowMs = this.#timing.now();
    for (const lease of this.#unwatched.splice(0)) lease.watch(nowMs);
  };
}
