/**
 * Chooses where keys, positions and Raft terms continue after a restore, so that none is used twice. Workers, customers' databases and the
 * targets of exporters remember numbers from the work that the restore loses. A restore cannot see all of those: not the last ones before
 * the loss, and not those of another restore of the same archive. So the numbers jump ahead with the clock, faster than any partition uses
 * them.
 */
import { RestoreError, timeText } from './source.ts';

const EPOCH_MS = Date.UTC(2025, 0, 1);
/** A million in a second. The 51 bits of a key last until the year 2090. */
const NUMBERS_PER_MS = 1_024;
const NUMBER_MAX = 2 ** 51 - 2 ** 47;
/** The safety margin above the highest known number: more than a partition uses in days. */
const DISTANCE = 2 ** 36;
/** If the clock cannot be trusted, it is added modulo this (12 days), so that two restores still get different numbers. */
const CLOCK_PART = 2 ** 40;
/** So much may the clock be behind those of the brokers, in milliseconds. */
const CLOCK_SKEW_MS = 5_000;

/** The clock of this machine, and the newest time of what is restored. Milliseconds since 1970. */
export interface JumpTimes {
  readonly nowMs: number;
  readonly newestMs: number;
}

/** A warning if the clock is behind the source. The numbers then avoid those that the source knows of, but not surely all others. */
export function describeClock({ nowMs, newestMs }: JumpTimes): readonly string[] {
  if (nowMs >= newestMs - CLOCK_SKEW_MS) return [];
  return [
    `the clock of this machine shows ${timeText(nowMs)}, and the archive goes on until ${timeText(newestMs)}. If this clock is the wrong one, correct it and restore again: new keys follow it, and could repeat those of another restore`,
  ];
}

/** Returns the last number that counts as used. `highest`: no number that the source knows of is higher. */
export function jumpFrom(highest: number, { nowMs, newestMs }: JumpTimes): number {
  const byClock = Math.max(0, Math.floor(nowMs - EPOCH_MS)) * NUMBERS_PER_MS;
  const isTrusted = byClock >= highest + DISTANCE || (byClock > highest && nowMs >= newestMs - CLOCK_SKEW_MS);
  const jumped = isTrusted ? byClock : highest + DISTANCE + (byClock % CLOCK_PART);
  if (jumped <= NUMBER_MAX) return jumped;
  throw new RestoreError(`the clock of this machine shows ${timeText(nowMs)}, and there are no keys for that time: correct the clock`);
}
