/** When a scheduler of demand runs: in one pass after any number of changes, and in sweeps while something can time out. */
import type { Cancel, Timers } from '../../../platform/timers.ts';

export interface LoopSteps {
  readonly timers: Timers;
  /** Time between two sweeps, ms. */
  readonly sweepMs: number;
  nowMs(): number;
  /** Distributes jobs and credits. */
  pass(nowMs: number): void;
  /** Frees what has waited too long. A pass follows. */
  sweep(nowMs: number): void;
  /** An idle scheduler says no, and so has no timer. */
  needsSweep(nowMs: number): boolean;
}

export class SchedulerLoop {
  readonly #steps: LoopSteps;
  #isScheduled = false;
  #cancelSweep: Cancel | undefined;

  constructor(steps: LoopSteps) {
    this.#steps = steps;
  }

  /** Jobs and credits that arrive together are distributed together. */
  schedulePass(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      const nowMs = this.#steps.nowMs();
      this.#steps.pass(nowMs);
      this.scheduleSweep(nowMs);
    });
  }

  scheduleSweep(nowMs: number): void {
    if (this.#cancelSweep !== undefined || !this.#steps.needsSweep(nowMs)) return;
    this.#cancelSweep = this.#steps.timers.schedule(this.#steps.sweepMs, () => {
      this.#cancelSweep = undefined;
      this.#steps.sweep(this.#steps.nowMs());
      this.schedulePass();
    });
  }

  close(): void {
    this.#cancelSweep?.();
  }
}
