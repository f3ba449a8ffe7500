/**
 * Computes the times at which a schedule fires, from its cron expression or its interval. They follow from its settings alone, so every
 * partition finds the same ones. All times are milliseconds since 1970.
 */
import { DAY_MS } from '../../feel/calendar.ts';
import { isZoneId } from '../../feel/zone.ts';
import { isProblem, type Problem } from '../../protocol/problem.ts';
import { nextWallClockMs, parseCrontab } from './cron.ts';
import { instantOf } from './date-time.ts';

/** Returns the first time after `afterMs`; infinity if there is none. */
export type Recurrence = (afterMs: number) => number;

/** Either `cron`, with or without a zone, or `everyMs`. */
export interface RecurrenceSettings {
  readonly cron: string;
  readonly timeZone: string;
  readonly everyMs: number;
  /** The first and the last moment at which it may fire, both included. Default (0): no limit. */
  readonly startAtMs?: number;
  readonly endAtMs?: number;
}

const EVERY_MS_MIN = 1_000;
const CRON_LENGTH_MAX = 1_000;

/** Intervals count from the start, or from 1970. The default zone is UTC. */
export function recurrenceOf(settings: RecurrenceSettings): Recurrence | Problem {
  const { startAtMs = 0, endAtMs = 0 } = settings;
  const next = endlessRecurrenceOf(settings);
  if (isProblem(next) || (startAtMs === 0 && endAtMs === 0)) return next;
  return (afterMs) => {
    const timeMs = next(Math.max(afterMs, startAtMs - 1));
    return endAtMs > 0 && timeMs > endAtMs ? Number.POSITIVE_INFINITY : timeMs;
  };
}

/** The first and the last millisecond of a day in the zone of a schedule. `dateMs` is any time of that date in UTC. */
export function dayOf(dateMs: number, timeZone: string): { readonly fromMs: number; readonly toMs: number } {
  const [zone, midnightMs] = [isZoneId(timeZone) ? timeZone : 'Z', Math.floor(dateMs / DAY_MS) * DAY_MS];
  return { fromMs: Math.max(0, instantOf(zone, midnightMs)), toMs: instantOf(zone, midnightMs + DAY_MS) - 1 };
}

function endlessRecurrenceOf({ cron: text, timeZone, everyMs, startAtMs = 0 }: RecurrenceSettings): Recurrence | Problem {
  if ((text === '') === (everyMs === 0)) return { problem: `Expected either 'cron' or 'every', but there is ${text ? 'both' : 'neither'}` };
  if (text === '') {
    if (everyMs < EVERY_MS_MIN) return { problem: `Expected an 'every' of at least 1 s, but it is ${everyMs} ms` };
    if (timeZone !== '') return { problem: "Expected no time zone with 'every', which counts elapsed time: use 'cron' for local times" };
    return (afterMs) => startAtMs + (Math.floor((afterMs - startAtMs) / everyMs) + 1) * everyMs;
  }
  if (text.length > CRON_LENGTH_MAX)
    return { problem: `Expected a cron expression of at most ${CRON_LENGTH_MAX} characters, but it has ${text.length}` };
  if (timeZone !== '' && !isZoneId(timeZone))
    return { problem: `Expected a time zone such as 'Europe/Berlin', but there is '${timeZone.slice(0, 100)}'` };
  const cron = parseCrontab(text);
  return isProblem(cron) ? cron : (afterMs) => nextWallClockMs(cron, afterMs, timeZone || 'Z') ?? Number.POSITIVE_INFINITY;
}

/** The first `max` times from `fromMs` to `toMs`, both included. */
export function firstTimes(next: Recurrence, fromMs: number, toMs: number, max: number): number[] {
  const times: number[] = [];
  for (let time = next(fromMs - 1); time <= toMs && times.length < max; time = next(time)) times.push(time);
  return times;
}

/** The last `max` times from `fromMs` to `toMs`, both included. Its cost does not depend on how many there are before them. */
export function lastTimes(next: Recurrence, fromMs: number, toMs: number, max: number): number[] {
  const first = firstTimes(next, fromMs, toMs, max + 1);
  if (first.length <= max) return first;
  const times: number[] = [];
  for (let untilMs = toMs; times.length < max; untilMs = (times[0] as number) - 1) times.unshift(lastTime(next, fromMs, untilMs));
  return times;
}

/** Finds the last time from `fromMs` to `toMs`; there must be one. It steps back from `toMs` in growing steps, and then bisects. */
function lastTime(next: Recurrence, fromMs: number, toMs: number): number {
  let [found, high] = [next(fromMs - 1), toMs];
  for (let stepMs = EVERY_MS_MIN; next(found) <= toMs; stepMs *= 4) {
    const probe = Math.max(high - stepMs, Math.floor((found + high) / 2));
    const time = next(probe);
    if (time <= toMs) found = time;
    else high = probe;
  }
  return found;
}
