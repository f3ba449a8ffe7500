/** The job types of a queue get its permits in turn, and each permit costs one activation. */
import { expect, test } from 'vitest';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import type { Answer } from '../partition.ts';
import { JobDispatch } from './job-dispatch.ts';

const TYPES = Array.from({ length: 50 }, (_, index) => `type-${index}`);

/** Each type has one job, and the turns are in their order. `mustMove`: the jobs are under another limit now, and need no permit. */
function openQueue(
  served: readonly string[],
  outcomeOf: (type: string) => 'job' | 'nothing' | 'exhausted' = () => 'job',
  mustMove = false,
) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const [waiting, activations] = [new Set(TYPES), [] as string[]];
  let permits = 0;
  const offered = (type: string) => Number(waiting.has(type) && (permits > 0 || mustMove));
  const submit = async (command: AnyCommand): Promise<Answer> => {
    if (command.valueType !== 'JOB_BATCH') throw new Error(`Expected an activation, but got ${command.valueType}`);
    const { type } = command.value;
    activations.push(type);
    await Promise.resolve();
    const outcome = outcomeOf(type);
    if (outcome === 'exhausted') return { kind: 'exhausted', reason: 'busy' };
    const jobKeys = outcome === 'job' && offered(type) > 0 ? [1] : [];
    if (outcome === 'nothing' || jobKeys.length > 0) waiting.delete(type);
    permits = Math.max(0, permits - jobKeys.length);
    const value = { ...command.value, jobKeys, jobs: jobKeys.map(() => valueTypes.JOB.codec.initial) };
    return { kind: 'record', record: { valueType: 'JOB_BATCH', recordType: 'EVENT', value } as unknown as AnyRecord, position: 1 };
  };
  const dispatch = new JobDispatch({
    countWaiting: (_tenantId, type) => offered(type),
    contested: (_tenantIds, type) => [
      { name: 'queue', permits, offered: offered(type), typesAhead: () => TYPES.slice(0, TYPES.indexOf(type)) },
    ],
    submit,
    timers: createSimTimers(scheduler),
  });
  for (const type of served)
    dispatch.open({ type, worker: 'w', timeoutMs: 1000, fetchVariables: [], tenantIds: [], deliver: () => true }).request(1);
  const free = async (count: number) => {
    permits += count;
    for (const type of TYPES.toReversed()) dispatch.available(type);
    await scheduler.runFor(1);
    return activations.splice(0);
  };
  return { scheduler, activations, free };
}

test('free permits go to the first types that have a worker, with one activation each', async () => {
  const { free } = openQueue(TYPES.slice(3));
  expect(await free(2)).toEqual(['type-3', 'type-4']);
  expect(await free(1)).toEqual(['type-5']);
});

test('a permit that an activation leaves goes to the next type', async () => {
  const { free } = openQueue(TYPES, (type) => (type === 'type-0' ? 'nothing' : 'job'));
  expect(await free(1)).toEqual(['type-0', 'type-1']);
});

test('after a refused activation, the types wait for a pause and then go on', async () => {
  let isBusy = true;
  const { scheduler, activations, free } = openQueue(TYPES, () => (isBusy ? 'exhausted' : 'job'));
  expect(await free(1)).toEqual(['type-0']);
  isBusy = false;
  await scheduler.runFor(1_000);
  expect(activations).toEqual(['type-0']);
});

test('jobs that must move to another limit are not held back without a permit', async () => {
  const { free } = openQueue(TYPES, () => 'job', true);
  expect((await free(0)).sort()).toEqual(TYPES.toSorted());
});
