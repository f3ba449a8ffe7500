/** Dates as the engine writes them, and as clients put them into filters. */
import { parseDateTime } from '../../../core/model/time/date-time.ts';

const PARTS = /^(\d{4}-\d\d)(-\d\d)?(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(.*))?$/i;
/** Of a time with milliseconds. Further digits are dropped. */
const TIME_LENGTH = 12;

/**
 * Returns the milliseconds since 1970; undefined if there is no such date. It may have an offset, a zone name
 * (`+01:00[Europe/Paris]`, `@Europe/Paris`) or neither: then it is in UTC, like the dates of answers.
 */
export function dateMs(text: string): number | undefined {
  const [, month, day = '-01', time = '00:00', zone = ''] = PARTS.exec(text) ?? [];
  if (month === undefined) return undefined;
  const offset = zone.replace(/^(UTC|GMT)?$/i, 'Z').replace(/^([+-]\d\d)(\d\d)/, '$1:$2');
  return parseDateTime(`${month}${day}T${time.slice(0, TIME_LENGTH)}${offset}`)?.ms;
}
