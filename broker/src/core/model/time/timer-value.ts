/**
 * Parses the text of a timer as a date, a duration or a cycle: fixed texts at deployment, results
 * of expressions when they are evaluated.
 */
import { DAY_MS } from '../../feel/calendar.ts';
import { isZoneId } from '../../feel/zone.ts';
import { isProblem, type Problem } from '../../protocol/problem.ts';
import { type Cron, nextCronMs, nextWallClockMs, parseCron, parseCrontab } from './cron.ts';
import { parseDateTime, type ZonedInstant } from './date-time.ts';
import { addPeriod, isPositive, type Period, parsePeriod } from './period.ts';

/** A repeating timer. */
export interface TimerCycle {
  readonly kind: 'cycle';
  /** How often the timer fires; -1 for no limit. 0 fires once, like 1. */
  readonly repetitions: number;
  /**
   * First due date, and the zone in which months and days are counted. If undefined, the timer
   * fires after one interval, in the zone of the partition.
   */
  readonly start: ZonedInstant | undefined;
  readonly interval: { readonly kind: 'period'; readonly period: Period } | CronInterval;
}

interface CronInterval {
  readonly kind: 'cron';
  readonly cron: Cron;
  /** Only of an expression with five fields or a zone, which follows the wall clock. Empty: the zone of the partition. */
  readonly zone?: string;
}

/** The meaning of a timer's text. */
export type TimerValue =
  { readonly kind: 'date'; readonly dueAtMs: number } | { readonly kind: 'duration'; readonly period: Period } | TimerCycle;

/** Most repetitions, because Zeebe stores them in 32 bits. */
const REPETITIONS_MAX = 2_147_483_647;

/** Longest text of a timer, in UTF-16 units. */
const TIMER_TEXT_CHARACTERS_MAX = 1000;

/** Parses `2030-01-02T10:00:00Z`, with `Z`, an offset or a zone. */
export function parseTimerDate(text: string): (TimerValue & { readonly kind: 'date' }) | Problem {
  const dueAtMs = text.length > TIMER_TEXT_CHARACTERS_MAX ? undefined : parseDateTime(text)?.ms;
  if (dueAtMs === undefined) return { problem: `Expected an ISO 8601 date and time with an offset, but there is '${shortened(text)}'` };
  return { kind: 'date', dueAtMs };
}

/** Parses a duration such as `PT10S` or `P1Y2M3DT4H`. */
export function parseTimerDuration(text: string): (TimerValue & { readonly kind: 'duration' }) | Problem {
  const period = text.length > TIMER_TEXT_CHARACTERS_MAX ? undefined : parsePeriod(text);
  if (period === undefined) return { problem: `Expected an ISO 8601 duration such as 'PT90S' or 'P3D', but there is '${shortened(text)}'` };
  return { kind: 'duration', period };
}

/**
 * Parses `R[n]/[start/]duration` or a cron expression. `R` and `R-1` mean no limit. A zone can follow the expression, or stand
 * before it as in a crontab: `CRON_TZ=Europe/Berlin 30 2 * * *`.
 */
export function parseTimerCycle(text: string): TimerCycle | Problem {
  if (text.length > TIMER_TEXT_CHARACTERS_MAX)
    return { problem: `Expected a repeating interval or cron expression, but the text is too long` };
  if (text.startsWith('R')) return parseRepeatingInterval(text);
  const interval = parseCronInterval(text.trim().split(/\s+/));
  return isProblem(interval) ? interval : { kind: 'cycle', repetitions: -1, start: undefined, interval };
}

function parseCronInterval(words: readonly string[]): CronInterval | Problem {
  const leading = /^(?:CRON_)?TZ=(.*)$/.exec(words[0] ?? '')?.[1];
  if (leading !== undefined && !isZoneId(leading))
    return { problem: `Expected a time zone such as 'Europe/Berlin', but there is '${shortened(leading)}'` };
  const zone = leading ?? words.slice(-1).find(isZoneId);
  const fields = zone === undefined ? words : leading === undefined ? words.slice(0, -1) : words.slice(1);
  const cron = (fields.length === 5 ? parseCrontab : parseCron)(fields.join(' '));
  if (isProblem(cron)) return cron;
  return fields.length === 5 || zone !== undefined ? { kind: 'cron', cron, zone: zone ?? '' } : { kind: 'cron', cron };
}

function nextOfCron({ cron, zone }: CronInterval, afterMs: number, partitionZone: string): number | undefined {
  return zone === undefined ? nextCronMs(cron, afterMs, partitionZone) : nextWallClockMs(cron, afterMs, zone || partitionZone);
}

function parseRepeatingInterval(text: string): TimerCycle | Problem {
  const problem = { problem: `Expected a repeating interval 'R[n]/[start/]duration', but there is '${shortened(text)}'` };
  // The start can contain slashes, as in `[Europe/Paris]`.
  const match = /^R(-1|\d{0,10})\/(?:(.*)\/)?([^/]*)$/.exec(text);
  const [, repeat = '', startText = '', periodText = ''] = match ?? [];
  const period = parsePeriod(periodText);
  const start = startText === '' ? undefined : parseDateTime(startText);
  const repetitions = repeat === '' ? -1 : Number(repeat);
  if (period === undefined || (startText !== '' && start === undefined) || repetitions > REPETITIONS_MAX) return problem;
  return { kind: 'cycle', repetitions, start, interval: { kind: 'period', period } };
}

/**
 * When a timer fires for the first time. If the start date has passed, it fires at once. Undefined
 * if a cron expression matches no date.
 */
export function firstDueMs(timer: TimerValue, nowMs: number, zone: string): number | undefined {
  switch (timer.kind) {
    case 'date':
      return timer.dueAtMs;
    case 'duration':
      return addPeriod(nowMs, timer.period, zone);
    case 'cycle':
      if (timer.interval.kind === 'cron') return nextOfCron(timer.interval, nowMs, zone);
      return timer.start?.ms ?? addPeriod(nowMs, timer.interval.period, zone);
  }
}

/**
 * When a cycle fires again: one interval after its last due date, so that delays do not add up. If
 * this has passed, it is the next date that is a whole number of intervals after the start date, or
 * one interval from now. A cron expression always counts from now.
 */
export function nextDueMs({ interval, start }: TimerCycle, lastDueMs: number, nowMs: number, zone: string): number | undefined {
  if (interval.kind === 'cron') return nextOfCron(interval, Math.max(nowMs, lastDueMs), zone);
  const { period } = interval;
  if (!isPositive(period)) return nowMs;
  const due = addPeriod(lastDueMs, period, start?.zone ?? zone);
  if (due > nowMs) return due;
  return (start === undefined ? undefined : nextFromStart(start, period, nowMs)) ?? addPeriod(nowMs, period, zone);
}

/** Mean length of a month, in milliseconds. */
const MONTH_MS = (146_097 / 4800) * DAY_MS;
/**
 * Most dates that are tried, from the estimated one on. Only intervals such as `P1M-30D` need more
 * than a few.
 */
const DATES_MAX = 100;

/**
 * The first date after now that is a whole number of intervals after the start. Undefined if none
 * is found near the estimate.
 */
function nextFromStart({ ms, zone }: ZonedInstant, { months, days, timeMs }: Period, nowMs: number): number | undefined {
  const meanMs = months * MONTH_MS + days * DAY_MS + timeMs;
  const estimate = Math.max(1, Math.floor((nowMs - ms) / meanMs) - 1);
  for (let count = estimate; count < estimate + DATES_MAX; count++) {
    const due = addPeriod(ms, { months: months * count, days: days * count, timeMs: timeMs * count }, zone);
    if (due > nowMs) return due;
  }
  return undefined;
}

function shortened(text: string): string {
  return text.length <= 100 ? text : `${text.slice(0, 100)}...`;
}
