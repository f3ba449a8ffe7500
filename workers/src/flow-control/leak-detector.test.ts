/** What counts as a leak when the whole process has stood still. */
import { expect, test } from 'vitest';
import type { HeldJob } from '../execution/held-job.ts';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { detectLeaks } from './leak-detector.ts';

test('after a pause of the process, a job has time to be given up before it counts as a leak', async () => {
  const timing = createVirtualTiming(0);
  let pausedMs = 0;
  const job = () => ({ leaked: false, phase: 'running', lease: { deadline: () => 10_000 } }) as unknown as HeldJob;
  const [givenUp, kept] = [job(), job()];
  const held = new Set([givenUp, kept]);
  const leaks: HeldJob[] = [];
  const cancel = detectLeaks(
    { ...timing, now: () => timing.now() + pausedMs },
    () => held,
    (leaked) => leaks.push(leaked),
  );
  pausedMs = 60_000;
  await timing.advance(5_000);
  expect(leaks).toEqual([]);
  held.delete(givenUp);
  await timing.advance(5_000);
  expect(leaks).toEqual([kept]);
  cancel();
});
