/** The time window that a list is limited to: the URL's parameters `from` (included) and `to` (excluded). */
import type { Query } from './address.ts';
import { isToday, minute, t } from './words.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** The ranges that end now and can be chosen. The broker keeps statistics that old at least at the given resolution. */
export const RANGES = [
  { name: '1h', word: '1 h', sentence: 'Last hour', ms: HOUR_MS, resolutionMs: MINUTE_MS },
  { name: '6h', word: '6 h', sentence: 'Last 6 hours', ms: 6 * HOUR_MS, resolutionMs: 10 * MINUTE_MS },
  { name: '24h', word: '24 h', sentence: 'Last 24 hours', ms: DAY_MS, resolutionMs: 20 * MINUTE_MS },
  { name: '7d', word: '7 d', sentence: 'Last 7 days', ms: 7 * DAY_MS, resolutionMs: 2 * HOUR_MS },
  { name: '30d', word: '30 d', sentence: 'Last 30 days', ms: 30 * DAY_MS, resolutionMs: 12 * HOUR_MS },
] as const;

export type Range = (typeof RANGES)[number];

/** Spread into a query, this clears its time window. */
export const ANY_TIME = { from: undefined, to: undefined } as const;

export function hasWindow({ from, to }: Query): boolean {
  return from !== undefined || to !== undefined;
}

/**
 * The search condition for a date field; undefined without a time window. An invalid date is passed on to the broker, which refuses it:
 * dropping it here would select more than was asked for.
 */
export function timeCondition(query: Query): { readonly $gte: string | undefined; readonly $lt: string | undefined } | undefined {
  return hasWindow(query) ? { $gte: query['from'], $lt: query['to'] } : undefined;
}

/** A time for the URL. */
export function dateText(ms: number): string {
  return new Date(ms).toISOString().replace('.000Z', 'Z');
}

/** `02:00 – 04:20 UTC+8`, or with one end only. Across a change of the clocks, each end has its zone. */
export function windowText({ from, to }: Query): string {
  if (from === undefined) return to === undefined ? '' : t('before {time}', { time: minute(to) });
  if (to === undefined) return t('since {time}', { time: minute(from) });
  const hasTwoZones = new Date(from).getTimezoneOffset() !== new Date(to).getTimezoneOffset();
  const hasDays = !isToday(from) || !isToday(to);
  return `${minute(from, hasTwoZones, hasDays)} – ${minute(to, true, hasDays)}`;
}
