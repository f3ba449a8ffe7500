/** Translates the page's texts into the user's language, English or Chinese, and formats numbers, times and durations. */

import { signal } from '@preact/signals';
import { brokerNowMs } from './broker-clock.ts';
import { chinese, type Text } from './chinese.ts';

export type Language = 'en' | 'zh';

const LANGUAGE = 'millrace-language';

export const language = signal<Language>(
  ((localStorage.getItem(LANGUAGE) ?? navigator.language).startsWith('zh') ? 'zh' : 'en') satisfies Language,
);

export function setLanguage(to: Language): void {
  localStorage.setItem(LANGUAGE, to);
  language.value = to;
}

/**
 * Returns a text in the language of the reader, with its values: `t('{n} jobs', { n: 3 })`. The
 * English text is the key of the Chinese one.
 */
export function t(text: Text, values: Readonly<Record<string, string | number>> = {}): string {
  const words = language.value === 'zh' ? chinese[text] : singular(text, values['n']);
  return words.replace(/\{(\w+)\}/g, (_, name: string) => {
    const value = values[name] ?? '';
    return typeof value === 'number' ? count(value) : value;
  });
}

const COUNTED = /(\{n\} (?:process(?=es)|instance|incident|job|run|task|file|schedule))e?s\b( are\b| wait\b)?/;
const VERBS: Readonly<Record<string, string>> = { ' are': ' is', ' wait': ' waits' };

/** "1 job is open" instead of "1 jobs are open". */
function singular(text: string, n: string | number | undefined): string {
  return n === 1 ? text.replace(COUNTED, (_, noun: string, verb = '') => `${noun}${VERBS[verb] ?? ''}`) : text;
}

/** A whole number with commas. The browser's own formats would make the first view 30 ms slower. */
export function count(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** How many items a search has found. */
export function total({ totalItems, hasMoreTotalItems }: { readonly totalItems: number; readonly hasMoreTotalItems: boolean }): string {
  return hasMoreTotalItems ? `${count(totalItems)}+` : count(totalItems);
}

const DAY_MS = 86_400_000;

export function isToday(date: string | number): boolean {
  return new Date(date).toDateString() === new Date(brokerNowMs()).toDateString();
}

/** Whether a day needs its year. */
function isFar(at: Date): boolean {
  return Math.abs(brokerNowMs() - at.getTime()) > 300 * DAY_MS;
}

/** The time of day, with the date if it is not today, and the zone of the browser. */
export function clock(date: string | number): string {
  const at = new Date(date);
  const time = [at.getHours(), at.getMinutes(), at.getSeconds()].map((part) => String(part).padStart(2, '0')).join(':');
  if (isToday(date)) return `${time} ${zoneOf(at)}`;
  return `${day(at, isFar(at))} ${time.slice(0, 5)} ${zoneOf(at)}`;
}

/** Like {@link clock}, without seconds. */
export function minute(date: string, hasZone = true, hasDay = !isToday(date)): string {
  const at = new Date(date);
  if (Number.isNaN(at.getTime())) return date;
  const days = hasDay ? [day(at, isFar(at))] : [];
  return [...days, timeOfDay(at), ...(hasZone ? [zoneOf(at)] : [])].join(' ');
}

/** `08:05` */
export function timeOfDay(at: Date): string {
  // `toTimeString` would look up the name of the zone, which delays the first view.
  return [at.getHours(), at.getMinutes()].map((part) => String(part).padStart(2, '0')).join(':');
}

/** `UTC`, `UTC+8` or `UTC-3:30`, as it was at that time. Abbreviations such as CST mean several zones. */
function zoneOf(at: Date): string {
  const minutes = Math.abs(at.getTimezoneOffset());
  if (minutes === 0) return 'UTC';
  const rest = minutes % 60 === 0 ? '' : `:${String(minutes % 60).padStart(2, '0')}`;
  return `UTC${at.getTimezoneOffset() < 0 ? '+' : '-'}${Math.floor(minutes / 60)}${rest}`;
}

/** `24 Dec`, `24 Dec 2026`, or the same in Chinese. */
export function day(at: Date, hasYear: boolean): string {
  // JavaScript defines this text: `Thu Dec 24 2026`.
  const [, month = '', , year = ''] = at.toDateString().split(' ');
  if (language.value === 'zh') return `${hasYear ? `${year}年` : ''}${at.getMonth() + 1}月${at.getDate()}日`;
  return `${at.getDate()} ${month}${hasYear ? ` ${year}` : ''}`;
}

const UNITS = { en: [' ms', ' s', ' min', ' h', ' d'], zh: [' 毫秒', ' 秒', ' 分钟', ' 小时', ' 天'] } as const;

/** A duration in the unit that people would use. */
export function duration(ms: number): string {
  const [milliseconds, seconds, minutes, hours, days] = UNITS[language.value];
  if (ms < 1_000) return `${Math.max(0, Math.round(ms))}${milliseconds}`;
  if (ms < 10_000) return `${(ms / 1_000).toFixed(1)}${seconds}`;
  if (ms < 100_000) return `${Math.round(ms / 1_000)}${seconds}`;
  if (ms < 100 * 60_000) return `${Math.round(ms / 60_000)}${minutes}`;
  return ms < 2 * DAY_MS ? `${twoDigits(ms / 3_600_000)}${hours}` : `${twoDigits(ms / DAY_MS)}${days}`;
}

function twoDigits(value: number): number {
  return value < 10 ? Math.round(value * 10) / 10 : Math.round(value);
}

const UNITS_MS = [1, 1_000, 60_000, 3_600_000, DAY_MS];

/** A duration in a given unit: a millisecond, second, minute, hour or day. */
export function inUnit(ms: number, unitMs: number): string {
  return `${ms / unitMs}${UNITS[language.value][UNITS_MS.indexOf(unitMs)] ?? ''}`;
}

/** How long something has lasted. */
export function age(since: string): string {
  return duration(Math.max(0, brokerNowMs() - Date.parse(since)));
}
