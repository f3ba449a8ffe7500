/** What a standby says about its clock and its release. */
import { expect, test, vi } from 'vitest';
import { LEVELS } from '../../../core/protocol/levels.ts';
import { Readiness } from './readiness.ts';

const HOUR_MS = 3_600_000;

function start() {
  const log = { info: vi.fn<() => void>(), warn: vi.fn<() => void>(), error: vi.fn<() => void>() };
  return { log, readiness: new Readiness({ log, flags: { '--access': 'set' } }) };
}

test.each([
  [-HOUR_MS, '3600 s behind'],
  [HOUR_MS, '3600 s ahead'],
])('a clock that is off by %i ms is logged once, and named until it is corrected', (offsetMs, text) => {
  const { log, readiness } = start();
  for (const endMs of [1_000, 2_000, 3_000, 3_000]) readiness.noteEnd(endMs, endMs + offsetMs);
  expect(readiness.warnings).toEqual([expect.stringContaining(text)]);
  expect(log.warn).toHaveBeenCalledOnce();
  readiness.noteEnd(3_000, 4_000);
  expect(readiness.warnings).toEqual([]);
});

test('neither an idle cluster nor a lost one is taken for a wrong clock', () => {
  const { log, readiness } = start();
  for (const endMs of [0, 26_000]) readiness.noteEnd(endMs, endMs + 40_000);
  readiness.noteEnd(26_000, HOUR_MS);
  expect(log.warn).not.toHaveBeenCalled();
});

test('a newer release of the cluster is named, and flags that only one side knows are not', () => {
  const { readiness } = start();
  readiness.noteSettings({ flags: { '--later': 'on' }, levelMax: LEVELS.max });
  expect(readiness.warnings).toEqual([]);
  readiness.noteSettings({ flags: {}, levelMax: LEVELS.max + 1 });
  expect(readiness.warnings).toEqual([expect.stringContaining('upgrade the standby')]);
});
