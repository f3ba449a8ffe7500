/** How long a replaced timeline may have gone on. */
import { expect, test } from 'vitest';
import { UNTIL_RESUME } from '../../../core/protocol/values/timeline.ts';
import { type LostTime, lostUntilOf } from './lost-time.ts';

test.each<[string, Partial<LostTime>, number]>([
  ['an archive that has ended long ago', {}, 160_000],
  ['a later timeline that has run, too', { lastSeenMs: 300_000 }, 360_000],
  ['a cluster that may still run', { newestMs: 990_000 }, UNTIL_RESUME],
  ['the copy of a folder', { newestMs: 0 }, UNTIL_RESUME],
  ['a forced promotion after an outage', { promotion: 'FORCED', staysPaused: false }, 160_000],
  ['a forced promotion of a cluster that runs', { promotion: 'FORCED', staysPaused: false, newestMs: 990_000 }, 1_003_000],
  ['the same with an object store', { promotion: 'FORCED', staysPaused: false, newestMs: 990_000, isMetered: true }, 1_012_000],
  ['a forced promotion at the end of the minute', { promotion: 'FORCED', staysPaused: false, newestMs: 941_000 }, 1_001_000],
  ['a planned promotion', { promotion: 'PLANNED', staysPaused: false, newestMs: 990_000 }, 0],
])('%s', (_name, given, untilMs) => {
  expect(lostUntilOf({ promotion: 'NONE', staysPaused: true, newestMs: 100_000, nowMs: 1_000_000, ...given })).toBe(untilMs);
});
