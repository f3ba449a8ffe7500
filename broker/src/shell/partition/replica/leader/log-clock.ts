/**
 * The clock of a partition's log. It never goes back by itself. Records, due dates, leases and backoffs use
 * it.
 */
import type { Clock } from '../../../platform/clock.ts';

/**
 * A system clock that is behind by less causes no warning, because NTP moves clocks every day. In
 * milliseconds.
 */
const WARNING_MS_MIN = 1000;

/** A system clock that jumps ahead by more causes a warning, in milliseconds. */
const JUMP_WARNING_MS_MIN = 60_000;

/**
 * Follows the system clock as long as that is not behind the newest record. After the system clock
 * was set back, the time continues from the newest record at the speed of the monotonic clock,
 * until the system clock has caught up. So every wait takes as long as it should.
 */
export class LogClock {
  readonly #clock: Clock;
  readonly #onSetBack: (byMs: number) => void;
  readonly #onJump: ((byMs: number) => void) | undefined;
  #hasFollowed = false;
  #newestMs: number;
  /** Both clocks at the last moment when this clock followed the system clock. */
  #followedMs: number;
  #followedMonotonicMs: number;
  #isFollowing = true;
  #lastSystemMs: number | undefined;

  /**
   * `newestRecordMs`: time stamp of the newest record, 0 for none. `onSetBack` is called once each
   * time the system clock is found behind, `onJump` when it has jumped far ahead.
   */
  constructor(clock: Clock, newestRecordMs: number, onSetBack: (byMs: number) => void, onJump?: (byMs: number) => void) {
    this.#clock = clock;
    this.#onSetBack = onSetBack;
    this.#onJump = onJump;
    this.#newestMs = newestRecordMs;
    this.#followedMs = newestRecordMs;
    this.#followedMonotonicMs = clock.monotonicMs();
  }

  /** Returns milliseconds since 1970 as an integer, never less than before. */
  nowMs(): number {
    const systemMs = this.#clock.nowMs();
    const monotonicMs = this.#clock.monotonicMs();
    const standsStill = systemMs === this.#lastSystemMs;
    this.#lastSystemMs = systemMs;
    if (systemMs >= this.#newestMs) {
      const jumpMs = systemMs - this.#followedMs - (monotonicMs - this.#followedMonotonicMs);
      if (this.#hasFollowed && jumpMs >= JUMP_WARNING_MS_MIN) this.#onJump?.(Math.round(jumpMs));
      this.#hasFollowed = true;
      this.#isFollowing = true;
      this.#newestMs = systemMs;
      this.#followedMs = systemMs;
      this.#followedMonotonicMs = monotonicMs;
      return systemMs;
    }
    // A test may have frozen the system clock. `laterMs`, of this leader or an earlier one, then gets a few milliseconds ahead of it. That
    // must not count as a clock that was set back, which would make the time run on.
    if (standsStill && this.#newestMs - systemMs < WARNING_MS_MIN) return this.#newestMs;
    if (this.#isFollowing && this.#newestMs - systemMs >= WARNING_MS_MIN) {
      this.#isFollowing = false;
      this.#onSetBack(this.#newestMs - systemMs);
    }
    this.#newestMs = Math.max(this.#newestMs, this.#followedMs + Math.floor(monotonicMs - this.#followedMonotonicMs));
    return this.#newestMs;
  }

  /** Goes back to the system clock. Only an operator decides that, because what waits keeps its due date. */
  reset(): void {
    this.#newestMs = 0;
    this.#hasFollowed = false;
  }

  /** Returns a time that no record has yet. {@link nowMs} returns no earlier one after that. */
  laterMs(): number {
    this.#newestMs = this.nowMs() + 1;
    return this.#newestMs;
  }
}
