/** Writes counts and times for people. */

import type { SearchPage } from '@millrace/client';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** `3,997 instances`, `1 instance`, `2 days`, `3 queries`. */
export function count(number: number, one: string, isMore = false): string {
  const plural = /[^aeiou]y$/.test(one) ? `${one.slice(0, -1)}ies` : `${one}s`;
  return `${isMore ? 'more than ' : ''}${number.toLocaleString('en-US')} ${number === 1 ? one : plural}`;
}

/** `, 0.2 s behind`, and since when finished instances are complete; nothing that the gateway does not say. */
export function freshness({ behindMs, completeSince }: Pick<SearchPage<unknown>, 'behindMs' | 'completeSince'>): string {
  const behind = behindMs === undefined ? '' : `, ${(behindMs / 1000).toFixed(1)} s behind`;
  return completeSince === undefined ? behind : `${behind}; some that ended before ${clockTime(completeSince)} may be missing`;
}

/** A time of today as `02:57:41`, of this year as `17 Dec 02:57`, any other as `17 Dec 2027 02:57`. */
export function clockTime(date: string | null, nowMs = Date.now()): string {
  if (date === null) return '';
  const at = new Date(date);
  const now = new Date(nowMs);
  const time = at.toTimeString().slice(0, 8);
  if (now.toDateString() === at.toDateString()) return time;
  const year = now.getFullYear() === at.getFullYear() ? '' : ` ${at.getFullYear()}`;
  return `${at.getDate()} ${at.toLocaleString('en-US', { month: 'short' })}${year} ${time.slice(0, 5)}`;
}

/** `84 ms`, `7 min`, `3 h`. */
export function span(ms: number): string {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < MINUTE_MS) return `${(ms / 1000).toFixed(1)} s`;
  if (ms < HOUR_MS) return `${Math.round(ms / MINUTE_MS)} min`;
  return ms < DAY_MS ? `${Math.round(ms / HOUR_MS)} h` : count(Math.round(ms / DAY_MS), 'day');
}
