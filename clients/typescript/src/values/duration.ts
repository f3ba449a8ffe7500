/** Reads durations as people write them. */
import { readDurationMs } from '@millrace/proto/duration';
import { invalidArgument } from '../errors/errors.ts';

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
    const cure = /\d ?[a-z]/i.test(String(duration)) ? '. Write the largest unit first, and days instead of months or years' : '';
    throw invalidArgument(
      `Expected a duration ${examples} '500ms', '10s', '5m', '3h' or '2d', but got ${JSON.stringify(String(duration))}${cure}`,
    );
  }
  // A backoff that keeps doubling must still fit the 64 bits of the wire.
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Math.round(spanMs), Number.MAX_SAFE_INTEGER));
}

function signedMs(text: string): number {
  const unsigned = text.replace(/^\s*-(?=\d)/, '');
  return (readDurationMs(unsigned) ?? Number.NaN) * (unsigned === text ? 1 : -1);
}
