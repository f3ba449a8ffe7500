/** Reads durations as people write them. */
import { readDurationMs } from '@millrace/proto/duration';
import { invalidArgument } from '../errors/errors.ts';

/** 50 years. Every present time in ms since the epoch is above this. */
const NUMERIC_DELAY_MS_MAX = 50 * 365.25 * 86_400_000;

/**
 * A duration: milliseconds as a number, or a number with a unit, such as '500ms', '1.5s', '5m',
 * '3h' or '2d'. At run time, options take every text that `parseDuration` reads. In typed code, write `parseDuration('1h30m')`.
 */
export type Duration = number | `${number}ms` | `${number}s` | `${number}m` | `${number}h` | `${number}d`;

/**
 * Converts a duration to whole milliseconds. It reads numbers with units ('90s', '1h30m', '1w', '1 hour') and
 * ISO 8601 without months and years ('PT10M'). Negative durations are allowed, because they have a
 * meaning for long polls. The result is capped at 2^53 - 1. Throws MillraceError INVALID_ARGUMENT for what is no duration.
 *
 * @example
 * parseDuration('1.5s'); // 1500
 */
export function parseDuration(duration: number | string): number {
  const spanMs = typeof duration === 'string' ? signedMs(duration) : duration;
  if (!Number.isFinite(spanMs)) {
    // A text may come from a command line or the environment, where nobody can write a number.
    const examples = typeof duration === 'string' ? 'with a unit, such as' : 'such as 1500,';
    throw invalidArgument(
      `Expected a duration ${examples} '500ms', '10s', '5m', '3h' or '2d', but got ${JSON.stringify(String(duration))}${remedyOf(String(duration))}`,
    );
  }
  // A backoff that keeps doubling must still fit the 64 bits of the wire.
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Math.round(spanMs), Number.MAX_SAFE_INTEGER));
}

/** Throws MillraceError INVALID_ARGUMENT for a number that is a time and no delay, such as `Date.now()`. */
export function checkDelay(delay: unknown): void {
  if (typeof delay === 'number' && delay > NUMERIC_DELAY_MS_MAX)
    throw invalidArgument(
      `Expected a 'delay' in ms, but ${delay} is over 50 years: pass a time as 'at', or so long a delay as text, such as '36500d'`,
    );
}

function remedyOf(text: string): string {
  const units = text.match(/(?<=\d ?)[a-z]+/gi) ?? [];
  if (units.length === 0) return '';
  const spelling = ". Use the units ms, s, m, h, d and w, or their full names such as '10 minutes', in lower case";
  const isSpelling = units.length === 1 && !/^\s*P|\d ?(mo|y)/i.test(text);
  return isSpelling ? spelling : `${spelling}. Write the largest unit first, and days instead of months or years`;
}

function signedMs(text: string): number {
  const unsigned = text.replace(/^\s*-(?=[\dP])/, '');
  return (readDurationMs(unsigned) ?? Number.NaN) * (unsigned === text ? 1 : -1);
}
