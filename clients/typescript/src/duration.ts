/** Reads durations as people write them. */
import { invalidArgument } from './errors.ts';

/**
 * A duration: milliseconds as a number, or a number with a unit, such as '500ms', '1.5s', '5m',
 * '3h' or '2d'.
 */
export type Duration = number | `${number}ms` | `${number}s` | `${number}m` | `${number}h` | `${number}d`;

/** Length of each unit, ms. */
const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/**
 * Converts a duration to whole milliseconds. Negative durations are allowed, because they have a
 * meaning for long polls. Throws MillraceError INVALID_ARGUMENT for what is no duration.
 *
 * @example
 * parseDuration('1.5s'); // 1500
 */
export function parseDuration(duration: Duration): number {
  const parts = typeof duration === 'string' ? /^\s*(-?\d+(?:\.\d+)?)\s*(ms|s|m|h|d)\s*$/.exec(duration) : undefined;
  const spanMs = typeof duration === 'number' ? duration : Number(parts?.[1]) * (UNIT_MS[parts?.[2] ?? ''] ?? Number.NaN);
  if (!Number.isFinite(spanMs)) {
    // A text may come from a command line or the environment, where nobody can write a number.
    const examples = typeof duration === 'string' ? 'with a unit, such as' : 'such as 1500,';
    throw invalidArgument(
      `Expected a duration ${examples} '500ms', '10s', '5m', '3h' or '2d', but got ${JSON.stringify(String(duration))}`,
    );
  }
  return Math.round(spanMs);
}
