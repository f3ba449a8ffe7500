/** Tests when delivered jobs stay with their worker, and when they return to the queue. */
import { expect, test } from 'vitest';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import type { Answer, JobSubscription } from '../partition.ts';
import { JobDispatch } from './job-dispatch.ts';

/** A dispatch over a queue of `waiting` jobs with the keys 1, 2, 3 ... */
function openDispatch(waiting: number) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const returned: number[] = [];
  let nextKey = 1;
  const submit = (command: AnyCommand) => {
    if (command.valueType === 'JOB') returned.push(command.key);
    if (command.valueType !== 'JOB_BATCH') return Promise.resolve({ kind: 'unavailable', reason: '', written: 'no' } as const);
    const jobKeys = Array.from({ length: Math.min(command.value.maxJobsToActivate, waiting) }, () => nextKey++);
    waiting -= jobKeys.length;
    const value = { ...command.value, jobKeys, jobs: jobKeys.map(() => valueTypes.JOB.codec.initial) };
    return Promise.resolve({
      kind: 'record',
      record: { valueType: 'JOB_BATCH', recordType: 'EVENT', value } as unknown as AnyRecord,
      position: 1,
    } as const);
  };
  const dispatch = new JobDispatch({ countWaiting: () => waiting, submit, timers: createSimTimers(scheduler) });
  const open = (deliver: JobSubscription['deliver']) =>
    dispatch.open({ type: 'work', worker: 'w', timeoutMs: 1000, fetchVariables: [], tenantIds: [], deliver });
  return { scheduler, returned, open };
}

test('a receipt that comes later keeps the jobs with the worker, and others are delivered meanwhile', async () => {
  const { scheduler, returned, open } = openDispatch(4);
  const receipts: ((received: boolean) => void)[] = [];
  const demand = open(() => new Promise((resolve) => receipts.push(resolve)));
  demand.request(2);
  await scheduler.runFor(1);
  demand.request(2);
  await scheduler.runFor(1);
  expect(receipts).toHaveLength(2);
  for (const receive of receipts) receive(true);
  await scheduler.runFor(60_000);
  expect(returned).toEqual([]);
});

test.each<[string, JobSubscription['deliver'], number[]]>([
  ['is refused', () => Promise.resolve(false), [1, 2]],
  ['fails', () => Promise.reject(new Error('connection closed')), [1, 2]],
  ['has no receipt yet', () => new Promise(() => undefined), []],
])('what returns to the queue when a delivery %s', async (_, deliver, expected) => {
  const { scheduler, returned, open } = openDispatch(2);
  open(deliver).request(2);
  await scheduler.runFor(60_000);
  expect(returned).toEqual(expected);
});

test('a job that comes while another activation finds none is delivered at once', async () => {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const answers: ((answer: Answer) => void)[] = [];
  let waiting = 1;
  const dispatch = new JobDispatch({
    countWaiting: () => waiting,
    submit: () => new Promise((resolve) => answers.push(resolve)),
    timers: createSimTimers(scheduler),
  });
  const subscription = { type: 'work', worker: 'w', timeoutMs: 1000, fetchVariables: [], tenantIds: [], deliver: () => true };
  for (let worker = 0; worker < 2; worker++) dispatch.open(subscription).request(1);
  expect(answers).toHaveLength(1);
  // The job is cancelled before it is activated. Another one is there before the answer.
  dispatch.available('work');
  const value = { ...valueTypes.JOB_BATCH.codec.initial, jobs: [], jobKeys: [] };
  const empty = {
    kind: 'record',
    record: { valueType: 'JOB_BATCH', recordType: 'EVENT', value } as unknown as AnyRecord,
    position: 1,
  } as const;
  answers[0]?.(empty);
  await scheduler.runFor(1);
  expect(answers).toHaveLength(2);
  // Without a new job, nobody asks again.
  waiting = 0;
  answers[1]?.(empty);
  await scheduler.runFor(10_000);
  expect(answers).toHaveLength(2);
});
