/**
 * Cron expressions: seconds, minutes, hours, day of month, month, day of week. Timers of six fields are read as Spring reads them.
 * Schedules, and timers without seconds, follow crontab(5).
 */
import { DAY_MS, dateOfEpochDay, daysInMonth, weekdayOf } from '../../feel/calendar.ts';
import type { Problem } from '../../protocol/problem.ts';
import { instantOf, offsetMsAt } from './date-time.ts';

/** A parsed expression. Fields are sets of bits: bit n is set if the value n matches. */
export interface Cron {
  readonly seconds: bigint;
  readonly minutes: bigint;
  readonly hours: bigint;
  readonly months: bigint;
  /** The day matches if one of these rules matches. */
  readonly daysOfMonth: readonly DayRule[];
  readonly daysOfWeek: readonly DayRule[];
  /** A day needs to match only one of the two fields. */
  readonly isEitherDay: boolean;
}

/** A rule for days. Weekdays count from 0 for Sunday. */
export type DayRule =
  | { readonly kind: 'every' }
  | { readonly kind: 'days'; readonly days: bigint }
  | { readonly kind: 'weekdays'; readonly weekdays: bigint }
  /** `L` and `L-n`: n days before the last day of the month. */
  | { readonly kind: 'last'; readonly daysBefore: number }
  /** `nW`, or `LW` with day 31: the working day of the month that is nearest to the day. */
  | { readonly kind: 'nearestWorkday'; readonly day: number }
  /** `nL`: the last such weekday of the month. */
  | { readonly kind: 'lastWeekday'; readonly weekday: number }
  /** `n#k`: the k-th such weekday of the month. */
  | { readonly kind: 'nthWeekday'; readonly weekday: number; readonly nth: number };

/**
 * Years in which the next date is searched. 29 February can be 8 years away, and 40 years on a
 * given weekday.
 */
const CRON_YEARS_MAX = 48;

const SHORTHANDS: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 0 1 1 *'],
  ['@annually', '0 0 0 1 1 *'],
  ['@monthly', '0 0 0 1 * *'],
  ['@weekly', '0 0 0 * * 0'],
  ['@daily', '0 0 0 * * *'],
  ['@midnight', '0 0 0 * * *'],
  ['@hourly', '0 0 * * * *'],
]);
const MONTHS = ['JAN', 'FEB', 'MAR', 'APR', 'MAY', 'JUN', 'JUL', 'AUG', 'SEP', 'OCT', 'NOV', 'DEC'];
const WEEKDAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];

/** The range of a field. `names` stand for its values, beginning with `first`. */
interface Field {
  readonly first: number;
  readonly last: number;
  readonly names: readonly string[];
}
const SECOND: Field = { first: 0, last: 59, names: [] };
const HOUR: Field = { first: 0, last: 23, names: [] };
const DAY: Field = { first: 1, last: 31, names: [] };
const MONTH: Field = { first: 1, last: 12, names: MONTHS };
const WEEKDAY: Field = { first: 0, last: 7, names: WEEKDAYS };

/**
 * Parses six fields or a shorthand such as `@daily`. Fields can have `*`, lists, ranges, steps and
 * names. Days can also have `?`, `L`, `W` and `#`.
 */
export function parseCron(text: string): Cron | Problem {
  return cronOf(fieldsOf(text), false, text);
}

/**
 * Like {@link parseCron}, but the seconds can be left out. As in crontab(5), a day needs to match only one of the two day fields if neither
 * has a `*`.
 */
export function parseCrontab(text: string): Cron | Problem {
  const fields = fieldsOf(text);
  const six = fields.length === 5 ? ['0', ...fields] : fields;
  return cronOf(six, !/[*?]/.test(`${six[3]}${six[5]}`), text);
}

/** For each field: what it counts, within what, how many values it has, and its unit in a duration. */
const CYCLES = [
  ['seconds', 'minute', 60, 's'],
  ['minutes', 'hour', 60, 'm'],
  ['hours', 'day', 24, 'h'],
  ['days', 'month', 31, 'd'],
  ['months', 'year', 12, ''],
  ['days', 'week', 7, 'd'],
] as const;

/**
 * Returns a warning for each step that looks like an interval but is none, such as a step of 45 in the minutes, which fires at :00 and :45.
 * Those are the steps that do not fit twice into their field. The expression must be valid.
 */
export function misleadingSteps(text: string): string[] {
  return fieldsOf(text).flatMap((field, index, { length }) => {
    const [counted, cycle, size, unit] = CYCLES[index + CYCLES.length - length] ?? CYCLES[0];
    return field.split(',').flatMap((part) => {
      const step = Number(part.split('/')[1] ?? 1);
      if (2 * step <= size || (step === size && cycle !== 'month')) return [];
      const remedy = unit === '' ? 'List the months instead' : `For that, set 'every' to ${step}${unit} in place of 'cron'`;
      return `'${part}' does not mean every ${step} ${counted}, because a step begins anew in each ${cycle}. ${remedy}`;
    });
  });
}

function fieldsOf(text: string): readonly string[] {
  return (SHORTHANDS.get(text.trim()) ?? text).trim().toUpperCase().split(/\s+/);
}

function cronOf(fields: readonly string[], isEitherDay: boolean, text: string): Cron | Problem {
  const problem = {
    problem: `Expected a cron expression of five or six fields, such as '30 2 * * MON-FRI', but there is '${text.slice(0, 100)}'`,
  };
  const [second = '', minute = '', hour = '', day = '', month = '', dayOfWeek = ''] = fields;
  if (fields.length !== 6) return problem;
  const [seconds, minutes, hours, months] = [bits(second, SECOND), bits(minute, SECOND), bits(hour, HOUR), bits(month, MONTH)];
  const days = dayRules(day, dayOfMonthRule);
  const weekdays = dayRules(dayOfWeek, dayOfWeekRule);
  if (seconds === undefined || minutes === undefined || hours === undefined || months === undefined) return problem;
  if (days === undefined || weekdays === undefined) return problem;
  return { seconds, minutes, hours, months, daysOfMonth: days, daysOfWeek: weekdays, isEitherDay };
}

function dayRules(text: string, rule: (part: string) => DayRule | undefined): readonly DayRule[] | undefined {
  const rules = text === '?' ? [{ kind: 'every' } as const] : text.split(',').map(rule);
  return rules.every((one) => one !== undefined) ? rules : undefined;
}

function dayOfMonthRule(part: string): DayRule | undefined {
  if (part === '*') return { kind: 'every' };
  if (part === 'LW') return { kind: 'nearestWorkday', day: 31 };
  const last = /^L(?:-(\d{1,2}))?$/.exec(part);
  if (last !== null)
    return last[1] === undefined || (Number(last[1]) >= 1 && Number(last[1]) <= 30)
      ? { kind: 'last', daysBefore: Number(last[1] ?? 0) }
      : undefined;
  const nearest = /^(\d{1,2})W$/.exec(part);
  if (nearest !== null) {
    const day = numberOf(nearest[1] ?? '', DAY);
    return day === undefined ? undefined : { kind: 'nearestWorkday', day };
  }
  const days = bits(part, DAY);
  return days === undefined ? undefined : { kind: 'days', days };
}

function dayOfWeekRule(part: string): DayRule | undefined {
  if (part === '*') return { kind: 'every' };
  if (part === 'L') return { kind: 'weekdays', weekdays: 1n };
  const special = /^([0-7]|[A-Z]{3})(?:L|#([1-5]))$/.exec(part);
  if (special !== null) {
    const day = numberOf(special[1] ?? '', WEEKDAY);
    if (day === undefined) return undefined;
    const nth = special[2];
    return nth === undefined ? { kind: 'lastWeekday', weekday: day % 7 } : { kind: 'nthWeekday', weekday: day % 7, nth: Number(nth) };
  }
  const weekdays = bits(part, WEEKDAY);
  return weekdays === undefined ? undefined : { kind: 'weekdays', weekdays: (weekdays | (weekdays >> 7n)) & 0x7fn };
}

/** The values of a field as bits. Undefined if the text is not valid or a value is out of range. */
function bits(text: string, field: Field): bigint | undefined {
  let all = 0n;
  for (const part of text.split(',')) {
    const match = /^(\*|[A-Z]{3}|\d{1,2})(?:-([A-Z]{3}|\d{1,2}))?(?:\/(\d{1,4}))?$/.exec(part);
    if (match === null) return undefined;
    const span = spanOf(match, field);
    if (span === undefined) return undefined;
    for (let value = span.from; value <= span.to; value += span.step) all |= 1n << BigInt(value);
  }
  return all;
}

/**
 * `*` is the whole field, `a` one value, `a/n` every n-th value from a on, and `a-b` a range.
 * Ranges of weekdays can go past the end of the week.
 */
function spanOf(match: RegExpExecArray, field: Field): { readonly from: number; readonly to: number; readonly step: number } | undefined {
  const [, start = '', end, stepText] = match;
  const step = Number(stepText ?? 1);
  if (step < 1) return undefined;
  if (start === '*') return end === undefined ? { from: field.first, to: field === WEEKDAY ? 6 : field.last, step } : undefined;
  const from = numberOf(start, field);
  const to = end === undefined ? (stepText === undefined ? from : field.last) : numberOf(end, field);
  if (from === undefined || to === undefined) return undefined;
  if (from <= to) return { from, to, step };
  return field === WEEKDAY ? { from, to: to + 7, step } : undefined;
}

function numberOf(text: string, field: Field): number | undefined {
  const named = field.names.indexOf(text);
  if (named >= 0) return named + field.first;
  if (!/^\d{1,2}$/.test(text)) return undefined;
  const value = Number(text);
  return value >= field.first && value <= field.last ? value : undefined;
}

/** Longer than any change of the clocks of a zone. */
const CHANGE_MS_MAX = 2 * DAY_MS;

/**
 * The first matching second after `afterMs` in local time. As in Spring, a time that the zone skips
 * does not match, and a time that occurs twice matches twice. Undefined if there is none within
 * {@link CRON_YEARS_MAX} years.
 */
export function nextCronMs(cron: Cron, afterMs: number, zone: string): number | undefined {
  let fromMs = afterMs;
  for (;;) {
    const offsetMs = offsetMsAt(zone, fromMs + 1);
    const dueMs = nextAtOffset(cron, fromMs, offsetMs);
    if (dueMs === undefined || offsetMsAt(zone, dueMs) === offsetMs) return dueMs;
    // The offset changes before that time, so the search continues at the change.
    const nearMs = Math.max(fromMs, dueMs - CHANGE_MS_MAX);
    fromMs = offsetMsAt(zone, nearMs + 1) === offsetMs ? lastMsOf(zone, offsetMs, nearMs, dueMs) : nearMs;
  }
}

const ALL_HOURS = (1n << 24n) - 1n;

/**
 * The same as {@link nextCronMs} for times of the day: one that occurs twice matches the first time, and one that the zone skips
 * matches at the end of the gap. An expression for all hours keeps its intervals instead.
 */
export function nextWallClockMs(cron: Cron, afterMs: number, zone: string): number | undefined {
  if (cron.hours === ALL_HOURS) return nextCronMs(cron, afterMs, zone);
  const localMs = nextAtOffset(cron, latestLocalMs(zone, afterMs), 0);
  if (localMs === undefined) return undefined;
  const dueMs = instantOf(zone, localMs);
  const beforeMs = localMs - offsetMsAt(zone, dueMs);
  return beforeMs === dueMs ? dueMs : lastMsOf(zone, offsetMsAt(zone, beforeMs), beforeMs - 1, dueMs) + 1;
}

/** The latest local time that the clocks of a zone have shown until `ms`. */
function latestLocalMs(zone: string, ms: number): number {
  const localMs = ms + offsetMsAt(zone, ms);
  const firstMs = instantOf(zone, localMs);
  if (firstMs >= ms) return localMs;
  const offsetMs = localMs - firstMs;
  return lastMsOf(zone, offsetMs, firstMs - 1, ms) + offsetMs;
}

/**
 * The last millisecond before an offset of a zone ends. The zone has it at `fromMs + 1`, but not at
 * `toMs`.
 */
function lastMsOf(zone: string, offsetMs: number, fromMs: number, toMs: number): number {
  let [low, high] = [fromMs + 1, toMs];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (offsetMsAt(zone, middle) === offsetMs) low = middle;
    else high = middle;
  }
  return low;
}

/** The first matching second after `afterMs` with a fixed offset from UTC. */
function nextAtOffset(cron: Cron, afterMs: number, offsetMs: number): number | undefined {
  const firstMs = Math.floor((afterMs + offsetMs) / 1000) * 1000 + 1000;
  const firstDay = Math.floor(firstMs / DAY_MS);
  const lastYear = dateOfEpochDay(firstDay).year + CRON_YEARS_MAX;
  for (let day = firstDay; ; day += 1) {
    const date = dateOfEpochDay(day);
    if (date.year > lastYear) return undefined;
    if (!has(cron.months, date.month)) {
      day += daysInMonth(date.year, date.month) - date.day;
      continue;
    }
    if (!fitsDay(cron, day)) continue;
    const time = nextTime(cron, day === firstDay ? (firstMs - day * DAY_MS) / 1000 : 0);
    if (time !== undefined) return day * DAY_MS + time * 1000 - offsetMs;
  }
}

/** The first matching time of a day, in seconds since midnight and not before `fromSeconds`. */
function nextTime(cron: Cron, fromSeconds: number): number | undefined {
  const [fromHour, fromMinute, fromSecond] = [Math.floor(fromSeconds / 3600), Math.floor(fromSeconds / 60) % 60, fromSeconds % 60];
  for (let hour = fromHour; hour < 24; hour += 1) {
    if (!has(cron.hours, hour)) continue;
    for (let minute = hour === fromHour ? fromMinute : 0; minute < 60; minute += 1) {
      if (!has(cron.minutes, minute)) continue;
      for (let second = hour === fromHour && minute === fromMinute ? fromSecond : 0; second < 60; second += 1) {
        if (has(cron.seconds, second)) return (hour * 60 + minute) * 60 + second;
      }
    }
  }
  return undefined;
}

/** The day of the week as cron counts it: from 0 for Sunday to 6 for Saturday. */
function cronWeekday(days: number): number {
  return weekdayOf(days) % 7;
}

function has(set: bigint, value: number): boolean {
  return ((set >> BigInt(value)) & 1n) === 1n;
}

function fitsDay(cron: Cron, day: number): boolean {
  const fitsOne = (rules: readonly DayRule[]): boolean => rules.some((rule) => fits(rule, day));
  return cron.isEitherDay ? fitsOne(cron.daysOfMonth) || fitsOne(cron.daysOfWeek) : fitsOne(cron.daysOfMonth) && fitsOne(cron.daysOfWeek);
}

function fits(rule: DayRule, days: number): boolean {
  const { year, month, day } = dateOfEpochDay(days);
  const length = daysInMonth(year, month);
  switch (rule.kind) {
    case 'every':
      return true;
    case 'days':
      return has(rule.days, day);
    case 'weekdays':
      return has(rule.weekdays, cronWeekday(days));
    case 'last':
      return day === length - rule.daysBefore;
    case 'nearestWorkday':
      return day === nearestWorkday(days - day, Math.min(rule.day, length), length);
    case 'lastWeekday':
      return cronWeekday(days) === rule.weekday && day > length - 7;
    case 'nthWeekday':
      return cronWeekday(days) === rule.weekday && Math.ceil(day / 7) === rule.nth;
  }
}

/**
 * The working day of the month that is nearest to `day`. `before` is the number of the day before
 * the month.
 */
function nearestWorkday(before: number, day: number, length: number): number {
  const falls = cronWeekday(before + day);
  if (falls === 6) return day > 1 ? day - 1 : day + 2;
  if (falls === 0) return day < length ? day + 1 : day - 2;
  return day;
}
