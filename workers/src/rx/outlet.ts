/**
 * Emits jobs to the subscriber of an RxJS pipeline, and recovers from an operator's error, which unsubscribes the whole pipeline. It fails
 * the job that caused the error, and emits the other jobs again to the next subscriber. If the error came from a buffer of jobs, they are
 * all "suspects", and each is put "on trial" by emitting it alone.
 *
 * An `Emission` is one emitted job. It holds a credit (a slot in the worker), which it may lend while it sits in a filter or a buffer.
 */
import type { Subscriber } from 'rxjs';
import { outcome, outcomeOfError } from '../job/outcome.ts';
import type { Cancel, Timing } from '../time/timing.ts';
import type { Emission, EmissionOwner } from './emission.ts';
import type { Failure } from './trail.ts';

/** How often errors may interrupt the work on a job while no job ends. Emitting it for ever could block the event loop. */
const INTERRUPTIONS_MAX = 10;

export class Outlet implements EmissionOwner {
  readonly #timing: Timing;
  readonly #graceMs: number;
  readonly #jobsMax: number;
  /** The unsettled jobs in the order of their arrival. Each holds a credit, or has lent it. */
  readonly #all = new Set<Emission>();
  /** Those that are to be emitted. */
  readonly #due = new Set<Emission>();
  /** The jobs of buffers that have failed. Each is emitted alone to find the bad ones, and all others wait. */
  readonly #suspects = new Map<Emission, Failure>();
  readonly #interruptions = new Map<Emission, number>();
  /**
   * Jobs whose promises still run for a failed subscription, so the new subscription's operators do not count them against their
   * concurrency limits. The value is the number of jobs that may safely run meanwhile.
   */
  readonly #escaped = new Map<Emission, number>();
  #onTrial: Emission | undefined;
  /** Set while suspects may still be running, as in `Promise.all`. */
  #cancelGrace: Cancel | undefined;
  #subscriber: Subscriber<object> | undefined;
  #isFlushDue = false;

  constructor(timing: Timing, graceMs: number, jobsMax: number) {
    this.#timing = timing;
    this.#graceMs = graceMs;
    this.#jobsMax = jobsMax;
  }

  get isClosed(): boolean {
    return this.#subscriber === undefined;
  }

  /** When this subscriber has left, jobs wait for the next one or for {@link close}. */
  open(subscriber: Subscriber<object>): void {
    this.#subscriber = subscriber;
    this.#flushSoon();
  }

  close(): void {
    this.#subscriber = undefined;
    this.#flushSoon();
  }

  add(emission: Emission): void {
    this.#all.add(emission);
    const mustWait = this.#isFlushDue || this.#due.size + this.#suspects.size + this.#escaped.size > 0;
    if (this.#subscriber?.closed === false && !mustWait) emission.emitTo(this.#subscriber);
    else this.discarded(emission);
  }

  discarded(emission: Emission): void {
    this.#escaped.delete(emission);
    if (emission === this.#onTrial) this.#onTrial = undefined;
    const interruptions = (this.#interruptions.get(emission) ?? 0) + (emission.isWaiting ? 0 : 1);
    if (interruptions >= INTERRUPTIONS_MAX) return emission.postpone();
    this.#interruptions.set(emission, interruptions);
    emission.wait();
    this.#due.add(emission);
    this.#flushSoon();
  }

  failed({ error, trails }: Failure): void {
    const open = [...this.#all].filter(({ trail }) => trail.failure?.trails === trails && !trail.isHeld);
    // A loop over a buffer has settled the jobs before the bad one, and has not read those behind it.
    const read = open.filter(({ isRead }) => isRead);
    const suspects = read.length > 0 ? read : open;
    const failure = { error, trails: suspects.map(({ trail }) => trail) };
    for (const emission of open) {
      emission.trail.reset();
      if (!suspects.includes(emission)) this.discarded(emission);
      else if (suspects.length === 1) emission.end(outcomeOfError(error));
      else this.#suspect(emission, failure);
    }
  }

  dropped(emission: Emission): void {
    // The suspect on trial never came out, as with `bufferCount`. The bad job cannot be singled out, so all suspects fail.
    if (emission === this.#onTrial) this.#failSuspects();
  }

  idle(emission: Emission): void {
    if (emission.trail.restsIn === 'filter') return emission.lend();
    // Buffered jobs will be worked on later, so they lend their credits only if the buffer could not fill otherwise.
    if (this.#all.size < this.#jobsMax) return;
    const holders = [...this.#all].filter(({ isLender }) => !isLender);
    if (holders.length >= this.#jobsMax && holders.every(({ trail }) => trail.isIdle)) for (const holder of holders) holder.lend();
  }

  settled(emission: Emission): void {
    // A queue in the final subscriber cannot be observed. A settled job shows that it moves, so restart the timers of the later jobs.
    if (emission.trail.isInOwnCode) {
      const all = [...this.#all];
      for (const later of all.slice(all.indexOf(emission) + 1)) if (later.trail.isInOwnCode) later.advance();
    }
    const failure = emission === this.#onTrial ? undefined : this.#suspects.get(emission);
    const rest = [...this.#suspects].filter(([other, its]) => its === failure && other !== emission);
    if (rest.length === 1 && this.#cancelGrace) for (const [last, { error }] of rest) last.end(outcomeOfError(error));
  }

  escapedLimit(emission: Emission, safeConcurrency: number): void {
    this.#escaped.set(emission, safeConcurrency);
  }

  ended(emission: Emission): void {
    if (this.#escaped.size > 0) this.#flushSoon();
    this.#escaped.delete(emission);
    this.#all.delete(emission);
    if (this.#interruptions.size > 0) this.#interruptions.clear();
    this.#due.delete(emission);
    if (emission === this.#onTrial) this.#onTrial = undefined;
    if (!this.#suspects.delete(emission)) return;
    if (this.#suspects.size === 0) this.#endGrace();
    else this.#flushSoon();
  }

  /** Whether a further job keeps the limits of the operators. */
  get #hasRoom(): boolean {
    return this.#all.size - this.#due.size < Math.min(...this.#escaped.values());
  }

  #suspect(emission: Emission, failure: Failure): void {
    this.#suspects.set(emission, failure);
    emission.stop();
    this.discarded(emission);
    this.#cancelGrace?.();
    this.#cancelGrace = this.#timing.after(this.#graceMs, () => this.#endGrace());
  }

  #endGrace(): void {
    this.#cancelGrace?.();
    this.#cancelGrace = undefined;
    this.#flushSoon();
  }

  #failSuspects(): void {
    for (const [emission, { error }] of this.#suspects) emission.end(outcomeOfError(error));
  }

  /** Waits until all jobs that one error has discarded are known, so that they keep their order. */
  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    void Promise.resolve().then(() => {
      this.#isFlushDue = false;
      this.#flush();
    });
  }

  #flush(): void {
    const subscriber = this.#subscriber;
    const isTrialOpen = () => this.#cancelGrace !== undefined || this.#onTrial !== undefined;
    if (!subscriber) {
      for (const emission of this.#due) if (!this.#suspects.has(emission)) emission.end(outcome.giveBack());
      if (!isTrialOpen()) this.#failSuspects();
      return;
    }
    for (const emission of this.#suspects.size > 0 ? this.#suspects.keys() : this.#all) {
      if (subscriber.closed || isTrialOpen()) return;
      if (!this.#hasRoom) {
        // Stop their drop timers: these jobs wait here, so the pipeline has not dropped them.
        for (const waiting of this.#due) waiting.stop();
        return;
      }
      if (this.#suspects.has(emission)) this.#onTrial = emission;
      if (this.#due.delete(emission)) emission.emitTo(subscriber);
    }
  }
}
