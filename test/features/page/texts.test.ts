/** The words and the links of the web page, without a browser. */

import { readdirSync, readFileSync } from 'node:fs';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { invalid, valid } from '../durations/cases.ts';

/** What the modules of the page read when they are loaded. */
beforeAll(() => {
  vi.stubGlobal('location', { pathname: '/', search: '' });
  vi.stubGlobal('localStorage', { getItem: () => 'en' });
  vi.stubGlobal('document', { addEventListener() {} });
  vi.stubGlobal('addEventListener', () => {});
});

/** Imports a module of the page. This program knows no types of a browser, so it cannot know those of the module. */
function pageModule(name: string): Promise<unknown> {
  return import(`../../../packages/page/src/${name}.ts`);
}

test.each([
  ['{n} processes', '1 process', '2 processes'],
  ['{n} jobs are open', '1 job is open', '2 jobs are open'],
  ['{n} schedules are paused by a failure', '1 schedule is paused by a failure', '2 schedules are paused by a failure'],
  ['{n} tasks are open', '1 task is open', '2 tasks are open'],
  ['Deploy {n} files', 'Deploy 1 file', 'Deploy 2 files'],
  ['Migrate {n} instances', 'Migrate 1 instance', 'Migrate 2 instances'],
  ['Retry {n} incidents', 'Retry 1 incident', 'Retry 2 incidents'],
] as const)('"%s" is right for one and for two', async (text, one, two) => {
  const { t } = (await pageModule('words')) as { t(text: string, values: { readonly n: number }): string };
  expect([t(text, { n: 1 }), t(text, { n: 2 })]).toEqual([one, two]);
});

test('a figure in the diagram of a version leads to the instances of this version', async () => {
  const { figuresNow } = (await pageModule('process-figures')) as {
    figuresNow(elements: readonly object[], of: object): ReadonlyMap<string, { readonly to: string }>;
  };
  const element = { elementId: 'ship', active: 3, incidents: 1, completed: 0, canceled: 0, completedMs: 0, lastCompletionTime: null };
  expect(figuresNow([element], { process: 'order', version: '2' }).get('ship')?.to).toBe('/instances?process=order&version=2&at=ship');
});

test('an incident of a multi-instance activity as a whole takes nothing from the instances that are in it', async () => {
  const { hereNow } = (await pageModule('process-figures')) as { hereNow(element: object): number };
  expect([hereNow({ active: 3, incidents: 5, bodyIncidents: 4 }), hereNow({ active: 0, incidents: 4 })]).toEqual([2, 0]);
});

test.each([
  ['java.io.IOException: full\n\tat a.B.c(B.java:1)', 'java.io.IOException: full'],
  ['panic: nil map\ngoroutine 7 [running]:\nmain.f()', 'panic: nil map'],
  ['closed\nat night', 'closed\nat night'],
])('a stack trace inside a message is told from its head: %j', async (message, head) => {
  const { headOf } = (await pageModule('trace-in-message')) as { headOf(message: string): string };
  expect(headOf(message)).toBe(head);
});

test('no text has two translations, of which one would silently win', async () => {
  const folder = new URL('../../../packages/page/src/', import.meta.url);
  const sources = readdirSync(folder).flatMap((name) => (name.startsWith('chinese') ? readFileSync(new URL(name, folder), 'utf8') : []));
  const texts = [...sources.join('').matchAll(/^ {2}(?:(['"])(.*?)\1|(\w+)):\s/gm)].map(([, , quoted, bare]) => quoted ?? bare);
  const { chinese } = (await pageModule('chinese')) as { chinese: object };
  expect(texts.filter((text, at) => texts.indexOf(text) !== at)).toEqual([]);
  expect(texts).toHaveLength(Object.keys(chinese).length);
});

test('hours and days are rounded to two digits', async () => {
  const { duration } = (await pageModule('words')) as { duration(ms: number): string };
  expect([1.95, 2, 4.99, 12.6, 70, 700].map((hours) => duration(hours * 3_600_000))).toEqual([
    '2 h',
    '2 h',
    '5 h',
    '13 h',
    '2.9 d',
    '29 d',
  ]);
});

test('a day far ahead has its year, and a time across a change of the clocks has both zones', async () => {
  vi.stubEnv('TZ', 'Europe/Berlin').setSystemTime('2026-10-25T12:00:00Z');
  onTestFinished(() => void vi.unstubAllEnvs().useRealTimers());
  const { clock } = (await pageModule('words')) as { clock(date: string): string };
  const { windowText } = (await pageModule('time-window')) as { windowText(query: object): string };
  expect(clock('2028-02-29T08:00:00Z')).toBe('29 Feb 2028 09:00 UTC+1');
  expect(windowText({ from: '2026-10-25T00:30:00Z', to: '2026-10-25T01:30:00Z' })).toBe('02:30 UTC+2 – 02:30 UTC+1');
  expect(windowText({ from: '2026-10-25T01:30:00Z', to: '2026-10-25T02:30:00Z' })).toBe('02:30 – 03:30 UTC+1');
  expect(windowText({ from: '2026-10-01T00:00:00Z', to: '2026-10-25T00:00:00Z' })).toBe('1 Oct 02:00 – 25 Oct 02:00 UTC+2');
});

test('a link that is cut off inside an escape is read', async () => {
  const { address, go } = (await pageModule('address')) as { address: { value: { path: string[] } }; go(to: string): void };
  vi.stubGlobal('location', { href: 'http://127.0.0.1/', pathname: '/instances/%E0%A', search: '' });
  vi.stubGlobal('history', { pushState() {} });
  go('/instances/%E0%A');
  expect(address.value.path).toEqual(['instances', '%E0%A']);
});

test('the delay of a job reads the shared cases of durations', async () => {
  const { delayOf } = (await pageModule('delay')) as { delayOf(text: string): number };
  for (const [text, ms] of valid) expect(delayOf(text), text).toBe(ms);
  for (const text of invalid) expect(() => delayOf(text), text).toThrow('Write a number with a unit');
});
