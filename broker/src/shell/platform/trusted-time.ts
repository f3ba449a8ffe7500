/**
 * Shares with other threads the latest time that a majority of the brokers has confirmed. Old data is deleted by this time, so that one
 * wrong clock cannot delete too much. It is a time and not a flag, so a thread is also safe between a jump of the system clock and the next
 * comparison with the other brokers.
 */
import type { Clock } from './clock.ts';

const UNCONFIRMED = -1n;
/** A single broker ignores a forward jump of its system clock of at least the first length, for the second length. In milliseconds. */
const JUMP_MS_MIN = 60_000;
const DOUBT_MS = 3_600_000;

/** By clock: its system time minus its monotonic time, and when that was last so, by the monotonic time. */
const steady = new WeakMap<Clock, { readonly baseMs: number; readonly atMs: number }>();

/** The side that writes. It begins without a confirmed time. */
export class TrustedTime {
  /** Pass it to {@link trustedNowMs}, in any thread. */
  readonly buffer = new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT);
  readonly #cell = new BigInt64Array(this.buffer).fill(UNCONFIRMED);

  /** `atMs`: milliseconds since 1970. Undefined: the clock of this machine is not confirmed. */
  set(atMs: number | undefined): void {
    Atomics.store(this.#cell, 0, atMs === undefined ? UNCONFIRMED : BigInt(Math.floor(atMs)));
  }
}

/**
 * Returns the time by which data may be deleted, in milliseconds since 1970; undefined while nothing may be. Without a buffer, as on a
 * single broker, it is the time of `clock`, but a jump ahead counts only after it has lasted an hour.
 */
export function trustedNowMs(buffer: SharedArrayBuffer | undefined, clock: Clock): number | undefined {
  if (buffer === undefined) return steadyNowMs(clock);
  const confirmed = Atomics.load(new BigInt64Array(buffer), 0);
  return confirmed === UNCONFIRMED ? undefined : Math.min(clock.nowMs(), Number(confirmed));
}

function steadyNowMs(clock: Clock): number {
  const [nowMs, atMs] = [clock.nowMs(), clock.monotonicMs()];
  const before = steady.get(clock);
  if (before !== undefined && nowMs - atMs - before.baseMs >= JUMP_MS_MIN && atMs - before.atMs < DOUBT_MS)
    return Math.floor(before.baseMs + atMs);
  steady.set(clock, { baseMs: nowMs - atMs, atMs });
  return nowMs;
}
