/** The answers of partitions or clusters become one response, as the row of a query says. */
import { JobLimitUse, type ListJobLimitsResponse } from '@millrace/proto/v1/limits';
import type { GetJobBacklogResponse } from '@millrace/proto/v1/workers';
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import type { Coverage, Merge } from '../operations/merge.ts';
import { type Operation, operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { gapsOf, scatter } from '../routing/scatter.ts';
import { merged } from './query-rpc.ts';

const DOWN = refuse(status.UNAVAILABLE, 'is down');
const FAILS = refuse(status.INTERNAL, 'fails');
const DENIES = refuse(status.PERMISSION_DENIED, 'denies');

/** Each target is what it answers. `DOWN` is not asked. */
async function query<Response extends object>(
  operation: Operation<'all', 'all', Merge<Response>>,
  results: readonly (Response | Refusal)[],
  targets: Coverage['targets'] = 'clusters',
): Promise<Response | Refusal | undefined> {
  const replies = await scatter<Response | Refusal, Response>(
    results,
    (result) => (result === DOWN ? Promise.reject(new Error('an absent target was asked')) : Promise.resolve(result)),
    (result) => (result === DOWN ? DOWN : undefined),
  );
  return merged(
    operation,
    replies,
    targets,
    gapsOf(replies, (_target, gap) => `there: ${gap}`),
  );
}

function limits(...uses: readonly (readonly [type: string, concurrency: number, key: string, running: number])[]): ListJobLimitsResponse {
  const listed = uses.map(([type, concurrency, key, running]) =>
    JobLimitUse.fromPartial({ limit: { type, concurrency }, running, keys: [{ key, running }], awaitedPartitions: [1] }),
  );
  return { limits: listed, isIncomplete: false, gaps: [] };
}

test('the replies keep the order of the targets, whichever answers first', async () => {
  const answers = [Promise.resolve().then(async () => await Promise.resolve('slow')), Promise.resolve('fast')];
  const replies = await scatter<Promise<string>, string>(answers, (answer) => answer);
  expect(replies.answers.map(({ answer }) => answer)).toEqual(['slow', 'fast']);
});

test('limits are added up by type, with the busiest key first, and say where clusters differ', async () => {
  const parts = [limits(['mail', 5, 'a', 1], ['fax', 1, 'a', 1]), limits(['mail', 5, 'b', 2])];
  expect(await query(operations.listJobLimits, parts)).toMatchObject({
    limits: [
      { limit: { type: 'fax' }, running: 1, differsBetweenClusters: true },
      { limit: { type: 'mail' }, running: 3, keys: [{ key: 'b' }, { key: 'a' }], awaitedPartitions: [1], differsBetweenClusters: false },
    ],
    isIncomplete: false,
  });
  const unequal = [limits(['mail', 5, 'a', 1]), limits(['mail', 6, 'a', 1])];
  expect(await query(operations.listJobLimits, unequal)).toMatchObject({ limits: [{ differsBetweenClusters: true }] });
  expect(await query(operations.listJobLimits, unequal, 'partitions')).toMatchObject({ limits: [{ differsBetweenClusters: false }] });
});

test('a partial query is answered without the targets that fail, unless one denies it or none answers', async () => {
  expect(await query(operations.listJobLimits, [DOWN, FAILS, limits()])).toEqual({
    limits: [],
    isIncomplete: true,
    gaps: ['fails', 'is down'],
  });
  expect(await query(operations.listJobLimits, [FAILS, limits(), DENIES])).toBe(DENIES);
  expect(await query<ListJobLimitsResponse>(operations.listJobLimits, [DOWN, FAILS])).toBe(FAILS);
  expect(await query<ListJobLimitsResponse>(operations.listJobLimits, [DOWN])).toBeUndefined();
});

test('another query is answered only without the targets that are down', async () => {
  const part: GetJobBacklogResponse = { backlog: 2, waiting: 1, running: 1, sleeping: 3, backingOff: 4, suspended: 0, gaps: ['late'] };
  expect(await query(operations.getJobBacklog, [part, DOWN, { ...part, gaps: [] }])).toMatchObject({
    backlog: 4,
    sleeping: 6,
    backingOff: 8,
    gaps: ['is down', 'there: late'],
  });
  expect(await query(operations.getJobBacklog, [part, FAILS])).toBe(FAILS);
});
