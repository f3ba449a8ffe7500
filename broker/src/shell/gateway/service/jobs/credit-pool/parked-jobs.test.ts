/** How long jobs may wait for a credit. */
import { expect, test } from 'vitest';
import { ParkedJobs } from './parked-jobs.ts';

test.each([
  ['the linger time', 60_000, 50],
  ['a tenth of a short lease', 200, 20],
])('a job is due after %s', (_, leaseMs, dueMs) => {
  const parked = new ParkedJobs<string>(leaseMs);
  parked.add('first', 0);
  parked.add('second', 5);
  expect([dueMs - 1, dueMs, dueMs + 5].map((nowMs) => parked.countDue(nowMs, 50))).toEqual([0, 1, 2]);
  parked.take(1);
  expect([parked.sinceMs(0), parked.take(9), parked.count]).toEqual([5, ['second'], 0]);
});
