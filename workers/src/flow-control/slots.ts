/**
 * A semaphore that limits the running handlers of a worker to its `max`.
 *
 * Credits, which limit the jobs requested from the broker, are normally enough for that. But a handler may "stay": wait in memory for a
 * short sleep, message or call. It then lends its slot and credit to another job. When it wants to continue, the broker may already have
 * sent a job for that credit, so one of the two must wait here.
 */

import type { Cancel, Timing } from '../time/timing.ts';
import type { JobTypeCredits, SourceCredits } from './credit-pool.ts';

/** A handler lends its slot when it has stayed for so long, in milliseconds. Its stays add up, or a quick loop would starve other jobs. */
const LEND_AFTER_MS = 50;
/** Longest wait for a slot, in milliseconds. Then another worker may be quicker. */
const SLOT_WAIT_MS_MAX = 2_000;
/** So many handlers of a task may stay at once, or its `max` if that is more. */
const STAYING_MAX = 16;

/** One held job's right to run its handler. */
export class Slot {
  readonly credits: SourceCredits;
  isTaken = false;
  isLent = false;
  /** The time that the handler has stayed since the slot was last lent. */
  stayedMs = 0;
  stay: { readonly sinceMs: number; readonly cancel: Cancel } | undefined;

  constructor(credits: SourceCredits) {
    this.credits = credits;
  }
}

type Line = Map<Slot, (isTaken: boolean) => void>;

export class Slots {
  readonly #timing: Timing;
  readonly #draining: AbortSignal;
  readonly #counts = new Map<JobTypeCredits, { running: number; staying: number }>();
  /** Handlers that go on after a stay. They are served first. */
  readonly #returning: Line = new Map();
  readonly #arrived: Line = new Map();
  /** The free capacity, in credits. A job takes as many as its weight. */
  #free: number;

  constructor(max: number, timing: Timing, draining: AbortSignal) {
    this.#free = max;
    this.#timing = timing;
    this.#draining = draining;
    draining.addEventListener('abort', () => {
      for (const [, answer] of this.#line()) answer(false);
    });
  }

  /** Takes a slot for a job that has arrived. Returns undefined if it got one at once, else a promise of whether it got one in time. */
  take(slot: Slot, waitMsMax: number): Promise<boolean> | undefined {
    if (this.#isAwaited || !this.#hasRoomFor(slot)) return this.#wait(slot, this.#arrived, waitMsMax);
    this.#occupy(slot);
    return undefined;
  }

  /** Must be called before the credit of the job is released. */
  leave(slot: Slot): void {
    this.#stopStaying(slot);
    this.#endLoan(slot);
    if (this.#isAwaited) this.#returning.get(slot)?.(false);
    this.#vacate(slot);
  }

  /** Returns whether the handler may stay. One that cannot lend its slot stays only while another is free. */
  beginStay(slot: Slot, canLend: boolean): boolean {
    const { jobType } = slot.credits;
    const count = this.#countOf(slot);
    const isFull = count.staying + this.#returningOf(jobType) >= Math.max(jobType.max, STAYING_MAX);
    if (isFull || jobType.paused || this.#draining.aborted || !(canLend || this.#hasRoomFor(slot))) return false;
    count.staying += 1;
    const delayMs = this.#isAwaited ? 0 : Math.max(0, LEND_AFTER_MS - slot.stayedMs);
    slot.stay = { sinceMs: this.#timing.now(), cancel: canLend ? this.#timing.after(delayMs, () => this.#lend(slot)) : () => {} };
    return true;
  }

  /** Ends a stay, because the handler wants to continue. Resolves with whether it has a slot. */
  async endStay(slot: Slot, waitMsMax: number): Promise<boolean> {
    const { isLent } = slot;
    this.#stopStaying(slot);
    return isLent ? this.#wait(slot, this.#returning, waitMsMax) : slot.isTaken;
  }

  /** Frees the slot of a job that rests in an RxJS operator, or takes it back even if none is free: an operator cannot be made to wait. */
  setLent(slot: Slot, isLent: boolean): void {
    if (isLent && slot.isTaken) this.#lend(slot);
    if (isLent || !slot.isLent) return;
    this.#endLoan(slot);
    this.#occupy(slot);
  }

  get #isAwaited(): boolean {
    return this.#returning.size + this.#arrived.size > 0;
  }

  #line(): Line {
    return new Map([...this.#returning, ...this.#arrived]);
  }

  #returningOf(jobType: JobTypeCredits): number {
    return [...this.#returning.keys()].filter(({ credits }) => credits.jobType === jobType).length;
  }

  #countOf({ credits: { jobType } }: Slot): { running: number; staying: number } {
    let count = this.#counts.get(jobType);
    if (!count) this.#counts.set(jobType, (count = { running: 0, staying: 0 }));
    return count;
  }

  #isTypeFull(slot: Slot): boolean {
    return this.#countOf(slot).running >= slot.credits.jobType.max;
  }

  #hasRoomFor(slot: Slot): boolean {
    return slot.credits.jobType.weight <= this.#free && !this.#isTypeFull(slot);
  }

  #occupy(slot: Slot): void {
    slot.isTaken = true;
    this.#countOf(slot).running += 1;
    this.#free -= slot.credits.jobType.weight;
  }

  #vacate(slot: Slot): void {
    if (slot.isTaken) {
      slot.isTaken = false;
      this.#countOf(slot).running -= 1;
      this.#free += slot.credits.jobType.weight;
    }
    if (this.#isAwaited) this.#serve();
  }

  #lend(slot: Slot): void {
    slot.isLent = true;
    slot.credits.lend();
    this.#vacate(slot);
  }

  #stopStaying(slot: Slot): void {
    const { stay, isLent } = slot;
    if (!stay) return;
    stay.cancel();
    slot.stay = undefined;
    slot.stayedMs = isLent ? 0 : slot.stayedMs + this.#timing.now() - stay.sinceMs;
    this.#countOf(slot).staying -= 1;
    this.#endLoan(slot);
  }

  #endLoan(slot: Slot): void {
    if (slot.isLent) slot.credits.endLoan();
    slot.isLent = false;
  }

  #wait(slot: Slot, line: Line, waitMsMax: number): Promise<boolean> {
    if (this.#draining.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const answer = (isTaken: boolean): void => {
        cancel();
        line.delete(slot);
        resolve(isTaken);
      };
      const cancel = this.#timing.after(Math.min(waitMsMax, SLOT_WAIT_MS_MAX), () => answer(false));
      line.set(slot, answer);
      this.#serve();
    });
  }

  /** Gives free slots to waiting jobs in order. It stops at the first that does not fit, so that light jobs cannot starve a heavy one. */
  #serve(): void {
    for (const [slot, answer] of this.#line()) {
      if (this.#isTypeFull(slot)) continue;
      if (!this.#hasRoomFor(slot)) return;
      this.#occupy(slot);
      answer(true);
    }
  }
}
