/** Which jobs count for the histogram of waits, and in which bucket. */
import { expect, test } from 'vitest';
import { JournalCluster, sleep } from '../../../../core/engine/testing/journal.suite.ts';
import { job } from '../../../../core/protocol/values/job.ts';
import { LABEL_SETS } from '../../../platform/label-text.ts';
import type { ActivatedJob } from '../partition.ts';
import { JobWaits } from './job-waits.ts';

/** The key of a job is its age. */
const times = { ageMs: (key: number) => key };
const aged = (key: number, fields = {}): ActivatedJob => ({ key, value: job.codec.complete(fields) });

test('a wait counts in the first bucket whose bound it does not exceed, and a retry in none', () => {
  const waits = new JobWaits();
  waits.add('a', [aged(0), aged(25), aged(26), aged(600_001), aged(70, { errorMessage: 'no' }), aged(70, { retryBackoff: 5 })], times);
  expect(waits.byType.get('a')).toEqual({ counts: Float64Array.of(2, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), sumMs: 600_052 });
});

test('the time for which a job slept is no wait', () => {
  const cluster = new JournalCluster();
  cluster.park(sleep('nap', 5_000));
  cluster.pass(5);
  const waits = new JobWaits();
  waits.add('a', [{ key: 5_000, value: cluster.attempt() }], times);
  expect(waits.byType.get('a')?.sumMs).toBe(0);
});

test('types beyond the limit are counted together, and another tenant still has its own', () => {
  const waits = new JobWaits();
  for (let index = 0; index < LABEL_SETS.sharedMax + 3; index++) waits.add(`type-${index}`, [aged(1)], times);
  waits.add('type-0', [aged(1)], times);
  expect([waits.byType.size, waits.byType.get('')?.sumMs, waits.byType.get('type-0')?.sumMs]).toEqual([LABEL_SETS.sharedMax + 1, 3, 2]);
  waits.add('pay', [aged(7, { tenantId: 'north' })], times);
  expect(waits.byType.get('pay')?.sumMs).toBe(7);
});
