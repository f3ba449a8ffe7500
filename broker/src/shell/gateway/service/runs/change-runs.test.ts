/** A page of a bulk call ends in time, however much its runs cost. */
import { expect, test } from 'vitest';
import type { ServiceContext } from '../context/gateway-context.ts';
import { changePage } from './change-runs.ts';
import type { RunPage } from './run-pages.ts';

test.each([
  [1, 500, 'end'],
  [300, 6, 'behind 5'],
  [5_000, 4, 'behind 3'],
])('a page whose runs take %i ms each ends after %i, and the next goes on from there', async (eachMs, count, nextPageToken) => {
  let nowMs = 0;
  const context = { clock: { monotonicMs: () => nowMs } } as ServiceContext;
  const runs = Array.from({ length: 500 }, (_, index) => ({ processInstanceKey: String(index) })) as unknown as RunPage['runs'];
  const page: RunPage = { runs, nextPageToken: 'end', tokenBehind: async (some) => `behind ${some.at(-1)?.processInstanceKey}` };
  const done = await changePage(page, context, async ({ length }) => {
    nowMs += length * eachMs;
    return { count: length, skipped: 0 };
  });
  expect(done).toEqual({ count, skipped: 0, nextPageToken });
});
