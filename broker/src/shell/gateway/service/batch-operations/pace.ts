/**
 * Paces batch operations. They are worked on in *steps*, each of which submits the commands for some items. The size of the steps and the
 * pauses adapt to the load of the partitions, and a token bucket keeps each operation to its own rate.
 */

/** What became of the commands of one step. */
export interface StepOutcome {
  readonly tookMs: number;
  /** Items that were done, or have failed for good. */
  readonly ended: number;
  /** An operation has used its whole share. */
  readonly hasMore: boolean;
  /** A partition has refused a command for lack of room. */
  readonly isCongested: boolean;
}

/** So many items for all operations together, at most once in `stepMs`. */
export interface Pace {
  readonly itemsPerStep: number;
  readonly itemsPerStepMax: number;
  readonly stepMs: number;
  adapt?(outcome: StepOutcome): void;
}

/** Moves have a fixed pace, because all instances of one step are frozen together. */
export const MOVE_PACE: Pace = { itemsPerStep: 100, itemsPerStepMax: 100, stepMs: 50 };

const ITEMS_MIN = 25;
const ITEMS_MAX = 1_000;
const STEP_MS_MAX = 500;
/** The commands of clients wait behind those of a step, so a step should not take longer than this. Milliseconds. */
const STEP_MS_TARGET = 100;

/** Begins at 50 items a second, and speeds up while steps are answered promptly: first the pauses shrink, then the steps grow. */
export class RepairPace implements Pace {
  readonly itemsPerStepMax = ITEMS_MAX;
  itemsPerStep = ITEMS_MIN;
  stepMs = STEP_MS_MAX;
  /** The shortest step so far. It estimates what disks and network need for any step, however small. */
  #shortestMs = Number.POSITIVE_INFINITY;

  adapt({ tookMs, ended, hasMore, isCongested }: StepOutcome): void {
    if (isCongested || ended === 0) {
      this.#resize(0.5);
      this.stepMs = Math.min(STEP_MS_MAX, Math.max(STEP_MS_TARGET, 2 * this.stepMs));
      return;
    }
    this.#shortestMs = Math.min(this.#shortestMs, tookMs);
    if (!hasMore) this.stepMs = Math.max(this.stepMs, STEP_MS_TARGET);
    else if (this.stepMs > 0) this.stepMs = this.stepMs > STEP_MS_TARGET ? this.stepMs / 2 : 0;
    else this.#resize(tookMs > STEP_MS_TARGET + this.#shortestMs ? 0.75 : 1.5);
  }

  #resize(factor: number): void {
    this.itemsPerStep = Math.max(ITEMS_MIN, Math.min(ITEMS_MAX, Math.round(this.itemsPerStep * factor)));
  }
}

/** A token bucket for the `rate` of one operation. It holds what the longest pause earns. */
export class RateLimit {
  readonly #perMs: number;
  #tokens = 1;
  #filledMs: number;

  constructor(perSecond: number, nowMs: number) {
    this.#perMs = perSecond / 1_000;
    this.#filledMs = nowMs;
  }

  /** Returns how many of the wanted items may be worked on now. */
  take(wanted: number, nowMs: number): number {
    this.#tokens = Math.min(1 + this.#perMs * STEP_MS_MAX, this.#tokens + (nowMs - this.#filledMs) * this.#perMs);
    this.#filledMs = nowMs;
    const taken = Math.min(wanted, Math.floor(this.#tokens));
    this.#tokens -= taken;
    return taken;
  }
}
