/** The times of schedules and of cron timers, above all in the nights when clocks change. */
import { describe, expect, test } from 'vitest';
import { isProblem } from '../../protocol/problem.ts';
import { firstTimes, lastTimes, type Recurrence, type RecurrenceSettings, recurrenceOf } from './recurrence.ts';
import { firstDueMs, parseTimerCycle } from './timer-value.ts';

const NONE: RecurrenceSettings = { cron: '', timeZone: '', everyMs: 0 };

function recurrence(settings: Partial<RecurrenceSettings>): Recurrence {
  const next = recurrenceOf({ ...NONE, ...settings });
  if (isProblem(next)) throw new Error(next.problem);
  return next;
}

function times(cron: string, timeZone: string, from: string, count: number): string[] {
  return firstTimes(recurrence({ cron, timeZone }), Date.parse(from), Number.MAX_SAFE_INTEGER, count).map((ms) =>
    new Date(ms).toISOString().slice(5, 16),
  );
}

describe.each(['Europe/Berlin', 'America/New_York', 'Australia/Lord_Howe'])('over a year in %s', (timeZone) => {
  const format = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'short' });

  test.each(['00:00', '01:30', '01:45', '02:00', '02:15', '02:30', '03:00'])('a daily schedule at %s runs once a day', (time) => {
    const next = recurrence({ cron: `${time.slice(3)} ${time.slice(0, 2)} * * *`, timeZone });
    const all = firstTimes(next, Date.UTC(2026, 11, 30), Date.UTC(2028, 0, 2), 400).map((ms) => format.format(ms));
    const ofYear = all.filter((local) => local.startsWith('2027'));
    expect([ofYear.length, new Set(ofYear.map((local) => local.slice(0, 10))).size]).toEqual([365, 365]);
    const gapEnd = timeZone === 'Australia/Lord_Howe' ? '02:30' : '03:00';
    const shifted = ofYear.map((local) => local.slice(11)).filter((local) => local !== time);
    expect(shifted).toEqual(time >= '02:00' && time < gapEnd ? [gapEnd] : []);
  });
});

test('a time that occurs twice runs the first time, also when the search begins between the two', () => {
  expect(times('30 2 * * *', 'Europe/Berlin', '2027-10-30T12:00Z', 2)).toEqual(['10-31T00:30', '11-01T01:30']);
  expect(times('30 2 * * *', 'Europe/Berlin', '2027-10-31T01:10Z', 1)).toEqual(['11-01T01:30']);
});

test('all times in a gap are one run', () => {
  expect(times('*/20 2,3 * * *', 'Europe/Berlin', '2027-03-28T00:00Z', 3)).toEqual(['03-28T01:00', '03-28T01:20', '03-28T01:40']);
});

test('an expression for all hours keeps its intervals', () => {
  expect(times('30 * * * *', 'Europe/Berlin', '2027-10-31T00:00Z', 3)).toEqual(['10-31T00:30', '10-31T01:30', '10-31T02:30']);
  expect(times('30 * * * *', 'Europe/Berlin', '2027-03-28T00:00Z', 2)).toEqual(['03-28T00:30', '03-28T01:30']);
});

test('a day matches either day field, unless one has a star', () => {
  expect(times('30 4 1,15 * 5', '', '2027-02-01T00:00Z', 4)).toEqual(['02-01T04:30', '02-05T04:30', '02-12T04:30', '02-15T04:30']);
  expect(times('30 4 */2 * 5', '', '2027-02-01T00:00Z', 2)).toEqual(['02-05T04:30', '02-19T04:30']);
});

test('the last times of a long span are found with few steps', () => {
  for (const settings of [{ everyMs: 1_000 }, { cron: '* * 9 1 1 *' }, { cron: '0 2 * * *', timeZone: 'Europe/Berlin' }]) {
    const next = recurrence(settings);
    const toMs = Date.UTC(2037, 2, 30, 12, 0, 0, 500);
    let steps = 0;
    const found = lastTimes((ms) => (steps++ < 500 ? next(ms) : Number.NaN), 0, toMs, 3);
    expect(firstTimes(next, found[0] ?? 0, toMs, 4)).toEqual(found);
    expect([found.length, steps < 500]).toEqual([3, true]);
  }
});

test.each([
  [{}, 'neither'],
  [{ cron: '@daily', everyMs: 1_000 }, 'both'],
  [{ everyMs: 999 }, 'at least 1 s'],
  [{ everyMs: 1_000, timeZone: 'UTC' }, "use 'cron'"],
  [{ cron: '61 * * * *' }, 'five or six fields'],
  [{ cron: '@daily', timeZone: 'Europe/Bonn' }, 'a time zone'],
])('refuses %j', (settings, cause) => {
  expect(recurrenceOf({ ...NONE, ...settings })).toEqual({ problem: expect.stringContaining(cause) });
});

test.each([
  ['30 2 * * * Europe/Berlin', '2027-03-28T01:00Z'],
  ['CRON_TZ=Europe/Berlin 0 30 2 * * *', '2027-03-28T01:00Z'],
  ['30 2 * * *', '2027-03-28T06:30Z'],
  ['30 2 1 * MON', '2027-03-29T06:30Z'],
  ['0 30 2 1 * MON', '2027-11-01T06:30Z'],
])('the timer %s, in a partition in New York', (text, due) => {
  const timer = parseTimerCycle(text);
  if (isProblem(timer)) throw new Error(timer.problem);
  expect(firstDueMs(timer, Date.parse('2027-03-27T12:00Z'), 'America/New_York')).toBe(Date.parse(due));
});
