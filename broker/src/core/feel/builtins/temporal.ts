/** Built-in functions on dates and times: the current time, and positions in the calendar. */
import { dateOfEpochDay, dayOfYear, daysInMonth, epochDayOf, weekdayOf, weekOfYear } from '../calendar.ts';
import { formatDaysDurationJson } from '../duration.ts';
import type { Run } from '../run.ts';
import { type DateTimeValue, dateTimeIn, dateValue, parseZone } from '../temporal.ts';
import { feelString } from '../text.ts';
import { asInteger, asTemporal, type FeelValue } from '../value.ts';
import { type Builtin, builtin } from './builtin.ts';

const WEEKDAYS = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'];
const MONTHS = ['January', 'February', 'March', 'April', 'May', 'June', 'July', 'August', 'September', 'October', 'November', 'December'];

function now(run: Run): DateTimeValue {
  const { nowMs, zone } = run.clock;
  const seconds = Math.floor(nowMs / 1000);
  return dateTimeIn(seconds, (nowMs - seconds * 1000) * 1_000_000, parseZone(zone) ?? { offsetSeconds: 0, id: undefined });
}

/** A function of the day of a date or date-time. */
function ofDay(name: string, compute: (days: number) => FeelValue): Builtin {
  return builtin(name, 'date', ([date]) => {
    const value = date === undefined ? undefined : asTemporal(date);
    return value?.kind === 'date' || value?.kind === 'date-time' ? compute(value.days) : undefined;
  });
}

/** The text of a repeating timer, `R3/PT1H`; without a number it repeats without end. */
function cycle(repetitions: FeelValue | undefined, interval: FeelValue | undefined): string | undefined {
  const duration = interval === undefined ? undefined : asTemporal(interval);
  if (duration?.kind !== 'days-duration' && duration?.kind !== 'months-duration') return undefined;
  const count = repetitions === null ? '' : asInteger(repetitions ?? '');
  if (count === undefined) return undefined;
  // FEEL's usual text of a duration has no fractions of a second, so a duration with a fraction is written in its JSON form.
  const isWhole = duration.kind === 'months-duration' || duration.nanos === 0;
  return `R${count}/${isWhole ? feelString(duration) : formatDaysDurationJson(duration)}`;
}

/** Functions on dates and times. They return undefined if their arguments have wrong types. */
export const temporalBuiltins: readonly Builtin[] = [
  builtin('now', '', (_, run) => now(run)),
  builtin('cycle', 'repetitions,interval', ([repetitions, interval]) => cycle(repetitions, interval)),
  builtin('cycle', 'interval', ([interval]) => cycle(null, interval)),
  builtin('today', '', (_, run) => dateValue(now(run).days)),
  ofDay('day of week', (days) => WEEKDAYS[weekdayOf(days) - 1] ?? null),
  ofDay('day of year', dayOfYear),
  ofDay('week of year', weekOfYear),
  ofDay('month of year', (days) => MONTHS[dateOfEpochDay(days).month - 1] ?? null),
  ofDay('last day of month', (days) => {
    const { year, month } = dateOfEpochDay(days);
    return dateValue(epochDayOf(year, month, daysInMonth(year, month)));
  }),
];
