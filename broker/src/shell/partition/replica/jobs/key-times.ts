/**
 * Estimates the age of a job from its key, so that no time of creation need be stored. Keys only increase, so a list of marks, each with a
 * key and the time when it was issued, is enough. Old marks are merged, which bounds the memory.
 */
import type { Clock } from '../../../platform/clock.ts';

/** Keys that are issued within this time have the same age, in milliseconds. */
const STEP_MS = 10;
/** Older marks are merged as long as no age changes by more than this part. */
const ERROR_MAX = 0.02;
/** The number of marks that causes a merge. Fewer than 2,300 remain afterwards, even for a year of work. */
const MARKS_MAX = 4_096;

/** The keys up to `key` that no earlier mark covers were issued at `atMs`. */
interface Mark {
  key: number;
  readonly atMs: number;
}

/** The times of one partition's keys. Keys from before the first call of {@link issued} have the time of that call. */
export class KeyTimes {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #marks: Mark[] = [];

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** All keys up to this one exist. */
  issued(key: number): void {
    const last = this.#marks.at(-1);
    if (last !== undefined && key <= last.key) return;
    const atMs = this.#clock.monotonicMs();
    if (last !== undefined && atMs - last.atMs < STEP_MS) last.key = key;
    else if (this.#marks.push({ key, atMs }) >= MARKS_MAX) this.#merge(atMs);
  }

  /** In whole milliseconds; 0 for a key that is newer than all known ones. */
  ageMs(key: number): number {
    const marks = this.#marks;
    let low = 0;
    for (let high = marks.length; low < high;) {
      const middle = (low + high) >>> 1;
      if ((marks[middle] as Mark).key < key) low = middle + 1;
      else high = middle;
    }
    const mark = marks[low];
    return mark === undefined ? 0 : Math.round(this.#clock.monotonicMs() - mark.atMs);
  }

  #merge(nowMs: number): void {
    const kept: Mark[] = [];
    for (const mark of this.#marks) {
      const last = kept.at(-1);
      if (last !== undefined && mark.atMs - last.atMs <= ERROR_MAX * (nowMs - mark.atMs)) last.key = mark.key;
      else kept.push(mark);
    }
    this.#marks = kept;
  }
}
