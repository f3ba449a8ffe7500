/** Validates the enum values, times and string lists in the options of jobs and schedules, and converts them for the protobuf messages. */
import { invalidArgument } from '../errors/errors.ts';

/** The protobuf number of an enum value: its position in `words` from 1, or 0 for undefined. Throws for an unknown value. */
export function numberOf(name: string, words: readonly string[], word: string | undefined): number {
  if (word === undefined || words.includes(word)) return words.indexOf(word ?? '') + 1;
  throw invalidArgument(`Expected '${name}' to be one of ${words.join(', ')}, but got '${word}'`);
}

/**
 * Converts a time to ms since the epoch. A date alone begins at 00:00 UTC. It rejects a time of day without an offset, which would depend
 * on the machine's zone, and a date such as February 30, which `Date` would move into March.
 *
 * @internal
 */
export function timeToWire(time: Date | number | string, name: string): bigint {
  const isClear =
    typeof time !== 'string' ||
    (/^\d{4}-\d\d-\d\d(?:T.+(?:Z|[+-]\d\d:\d\d))?$/.test(time) && new Date(time.slice(0, 10)).getUTCDate() === Number(time.slice(8, 10)));
  const ms = isClear && time !== null ? new Date(time).getTime() : Number.NaN;
  if (Number.isNaN(ms))
    throw invalidArgument(`Expected '${name}' to be a time such as '2026-03-01T00:00:00Z', with Z or an offset, but got '${String(time)}'`);
  return BigInt(ms);
}

/** A copy of a list of texts. */
export function textsOf(name: string, given: unknown): string[] {
  if (Array.isArray(given) && given.every((one): one is string => typeof one === 'string')) return [...given];
  throw invalidArgument(`Expected '${name}' to be a list of texts`);
}
