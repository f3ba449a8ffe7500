/** Decides when old history is deleted: in slices between the writes, and at least as fast as new history comes. */
import type { Platform } from '../../platform/platform.ts';
import type { Cancel } from '../../platform/timers.ts';

/** Time between two looks for old instances, and between two rounds while there are some, in milliseconds. */
const POLL_MS = 10_000;
const PAUSE_MS = 50;
/** A round may take so many times as long as the writes before it. Deleting an instance costs about as much as writing it. */
export const TIME_PER_WRITE_TIME = 2;
/** No slice begins later than this in a round, in milliseconds. */
const ROUND_MS_MAX = 1_000;

export class RetentionSchedule {
  readonly #platform: Pick<Platform, 'clock' | 'timers'>;
  readonly #deleteSlice: () => Promise<boolean>;
  #writingMs = 0;
  #cancel: Cancel;
  #isStopped = false;

  /** `deleteSlice` resolves with whether there may be more, and never rejects. */
  constructor(platform: Pick<Platform, 'clock' | 'timers'>, deleteSlice: () => Promise<boolean>) {
    this.#platform = platform;
    this.#deleteSlice = deleteSlice;
    this.#cancel = platform.timers.schedule(POLL_MS, () => void this.#round(0));
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  noteWrite(durationMs: number): void {
    this.#writingMs += durationMs;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  async #round(writingMs: number): Promise<void> {
    const { clock, timers } = this.#platform;
    const endMs = clock.monotonicMs() + Math.min(ROUND_MS_MAX, TIME_PER_WRITE_TIME * writingMs);
    this.#writingMs = 0;
    let hasMore = await this.#deleteSlice();
    while (hasMore && !this.#isStopped && clock.monotonicMs() < endMs) hasMore = await this.#deleteSlice();
    if (this.#isStopped) return;
    // Writes during the long pause do not lengthen the next round: it would block further writes for a second.
    this.#cancel = timers.schedule(hasMore ? PAUSE_MS : POLL_MS, () => void this.#round(hasMore ? this.#writingMs : 0));
  }
}
