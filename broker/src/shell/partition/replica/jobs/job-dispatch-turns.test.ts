/** How a dispatch shares jobs between tenants, and what it does while the permits of a limit are on their way. */
import { expect, test } from 'vitest';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { type Value, valueTypes } from '../../../../core/protocol/value-types.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import type { Answer } from '../partition.ts';
import { JobDispatch } from './job-dispatch.ts';
import type { WorkerSlots } from './worker-slots.ts';

/** `activate` returns the tenant of the one job that an activation gets; undefined if it has only asked for permits. */
function openDispatch(countWaiting: (tenantId: string) => number, activate: (tenantIds: readonly string[]) => string | undefined) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const served: string[] = [];
  const submit = async ({ value }: AnyCommand): Promise<Answer> => {
    const tenantId = activate((value as { readonly tenantIds: readonly string[] }).tenantIds);
    const jobs = tenantId === undefined ? [] : [valueTypes.JOB.codec.complete({ tenantId })];
    const batch = { jobs, jobKeys: jobs.map(() => 1), truncated: tenantId === undefined };
    return { kind: 'record', record: { valueType: 'JOB_BATCH', recordType: 'EVENT', value: batch } as unknown as AnyRecord, position: 1 };
  };
  const dispatch = new JobDispatch({ countWaiting, submit, timers: createSimTimers(scheduler) });
  const ask = (credits: number, ...tenantIds: string[]) => {
    const subscription = { type: 'work', worker: 'w', timeoutMs: 1000, fetchVariables: [], tenantIds };
    const demand = dispatch.open({ ...subscription, deliver: (jobs) => served.push(...jobs.map(({ value }) => value.tenantId)) > 0 });
    demand.request(credits);
    return demand;
  };
  return { scheduler, dispatch, served, ask };
}

test('a waiting worker of one tenant does not keep the news of a job from that of another', async () => {
  let waiting = 0;
  const { scheduler, dispatch, served, ask } = openDispatch(
    (tenantId) => (tenantId === 'b' ? waiting : 0),
    () => 'b',
  );
  for (const tenantId of 'ab') ask(1, tenantId);
  waiting = 1;
  dispatch.available('work');
  await scheduler.runFor(1);
  expect(served).toEqual(['b']);
});

test('polls for one job each get the tenants in turn', async () => {
  const { scheduler, served, ask } = openDispatch(
    () => 9,
    (tenantIds) => tenantIds.find((tenantId) => tenantId !== 'idle'),
  );
  for (let polls = 0; polls < 4; polls++) {
    ask(1, 'a', 'idle', 'b');
    await scheduler.runFor(1);
  }
  expect(served.join('')).toBe('abab');
});

test('the worker that has asked for a permit gets it', async () => {
  let permit: 'absent' | 'asked' | 'there' = 'asked';
  const { scheduler, dispatch, served, ask } = openDispatch(
    () => (permit === 'asked' ? 0 : 1),
    ([tenantId]) => {
      const isThere = permit === 'there';
      permit = isThere ? 'absent' : 'asked';
      return isThere ? tenantId : undefined;
    },
  );
  for (const tenantId of 'ab') ask(9, tenantId);
  for (let grants = 0; grants < 4; grants++) {
    permit = 'there';
    dispatch.available('work');
    await scheduler.runFor(1);
  }
  expect(served.join('')).toBe('abab');
});

test.each([true, false])('a poll that does not wait for jobs waits a moment for permits; they come: %s', async (isGranted) => {
  let [offered, hasPermit] = [1, false];
  const { scheduler, dispatch, ask } = openDispatch(
    () => offered,
    () => {
      offered = 0;
      return hasPermit ? '<default>' : undefined;
    },
  );
  const found: boolean[] = [];
  void ask(1)
    .firstDelivery()
    .then((isFound) => found.push(isFound));
  await scheduler.runFor(100);
  expect(found).toEqual([]);
  [offered, hasPermit] = [Number(isGranted), true];
  dispatch.available('work');
  await scheduler.runFor(200);
  expect(found).toEqual([isGranted]);
});

test.each([
  [1, ['old leaves it', 'new takes it']],
  [0, ['old puts it off']],
])('a job that a worker cannot take goes at once to a fitting one with %i credits', async (credits, expected) => {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const seen: string[] = [];
  let waiting = 0;
  const submit = async (command: AnyCommand): Promise<Answer> => {
    const { worker, journalEdition, leavesUnfit } = command.value as Value<'JOB_BATCH'>;
    seen.push(`${worker} ${journalEdition > 0 ? 'takes it' : leavesUnfit ? 'leaves it' : 'puts it off'}`);
    waiting = leavesUnfit && seen.length < 9 ? 1 : 0;
    const jobs = journalEdition > 0 ? [valueTypes.JOB.codec.initial] : [];
    const value = valueTypes.JOB_BATCH.codec.complete({ jobs, jobKeys: jobs.map(() => 1), unfitCount: waiting });
    return { kind: 'record', record: { valueType: 'JOB_BATCH', recordType: 'EVENT', value } as unknown as AnyRecord, position: 1 };
  };
  const dispatch = new JobDispatch({ countWaiting: () => waiting, submit, timers: createSimTimers(scheduler) });
  const subscription = { type: 'work', timeoutMs: 1000, fetchVariables: [], tenantIds: [], deliver: () => true };
  dispatch.open({ ...subscription, worker: 'old' }).request(9);
  const slots = { held: 8, free: 1, underWay: 0, turn: 0 } as WorkerSlots;
  dispatch.open({ ...subscription, worker: 'new', servesEdition: true, slots }).request(credits);
  waiting = 1;
  dispatch.available('work');
  await scheduler.runFor(1);
  expect(seen).toEqual(expected);
});
