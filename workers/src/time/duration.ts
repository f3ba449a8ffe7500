/** Durations as users write them. The client defines the syntax. */
import { type Duration, parseDuration } from '@millrace/client';

export type { Duration };

/** 50 years in milliseconds. A larger number is most likely a timestamp that was passed by mistake. */
export const PLAUSIBLE_MS_MAX = 50 * 365.25 * 86_400_000;

/**
 * Reads a duration in milliseconds. Throws for what is none (`MillraceError`), or is negative
 * (`RangeError`).
 */
export function durationMs(value: number | string): number {
  const milliseconds = parseDuration(value);
  if (milliseconds < 0) throw new RangeError(`Expected a duration of 0 or more, but got '${value}'`);
  return milliseconds;
}
