/** How the partitions of a broker divide jobs among workers whose slots they do not know, such as Zeebe's clients. */
import { expect, test } from 'vitest';
import type { JobRow } from '../../../../core/engine/state/jobs.ts';
import { Table } from '../../../../core/engine/state/table.ts';
import { UndoLog } from '../../../../core/engine/state/undo-log.ts';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { type Value, valueTypes } from '../../../../core/protocol/value-types.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import type { Answer } from '../partition.ts';
import { JobDispatch } from './job-dispatch.ts';
import { LeaseHolders } from './lease-holders.ts';

function openPartition(holders = new LeaseHolders(), partitionId = 1) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const table = new Table<number, JobRow>('jobs', new UndoLog());
  const stop = holders.follow(table);
  const commands: string[] = [];
  let [waiting, lastKey] = [0, 0];
  const submit = async (command: AnyCommand): Promise<Answer> => {
    const { worker, maxJobsToActivate: length } = command.value as Value<'JOB_BATCH'>;
    await Promise.resolve();
    commands.push(`${worker}${length}`);
    waiting -= length;
    const value = valueTypes.JOB.codec.complete({ worker });
    const jobKeys = Array.from({ length }, () => ++lastKey);
    for (const key of jobKeys) table.put(key, { state: 'ACTIVATED', value });
    const batch = { jobKeys, jobs: jobKeys.map(() => value) };
    return { kind: 'record', record: { valueType: 'JOB_BATCH', recordType: 'EVENT', value: batch } as unknown as AnyRecord, position: 1 };
  };
  const dispatch = new JobDispatch({ countWaiting: () => waiting, submit, timers: createSimTimers(scheduler), holders, partitionId });
  return {
    stop,
    ask(workers: Iterable<string>, credits: number, type = 'work'): void {
      for (const worker of workers)
        dispatch.open({ type, worker, timeoutMs: 1, fetchVariables: [], tenantIds: [], deliver: () => true }).request(credits);
    },
    /** Resolves with the worker and the size of each activation. */
    async add(jobs: number, type = 'work'): Promise<string> {
      waiting += jobs;
      dispatch.available(type);
      await scheduler.runFor(1);
      return commands.splice(0).join(' ');
    },
    completeLast: () => table.delete(lastKey),
    failLast: () => table.put(lastKey, { ...(table.get(lastKey) as JobRow), state: 'FAILED' }),
    handBackLast() {
      const { value } = table.get(lastKey) as JobRow;
      table.put(lastKey, { state: 'ACTIVATABLE', value: { ...value, handBacks: 1 } });
    },
  };
}

test.each(['abc', 'aaa'])('a burst is divided by credits, with one command for each of the workers %s', async ([a, b, c = '']) => {
  const { ask, add } = openPartition();
  ask(`${a}${b}`, 32);
  ask(c, 8);
  expect(await add(18)).toBe(`${a}8 ${b}8 ${c}2`);
});

test('single jobs of different types reach all idle workers', async () => {
  const { ask, add, completeLast } = openPartition();
  for (const type of 'xyz') ask('abc', 8, type);
  const served: string[] = [];
  for (const type of 'xyz') {
    served.push(await add(1, type));
    completeLast();
  }
  expect(served).toEqual(['a1', 'b1', 'c1']);
});

test('the leases of another replica count until it is closed', async () => {
  const holders = new LeaseHolders();
  const [one, other] = [openPartition(holders), openPartition(holders)];
  other.ask('a', 8);
  await other.add(8);
  one.ask('ab', 8);
  expect(await one.add(3)).toBe('b3');
  other.stop();
  expect(await one.add(3)).toBe('a3');
});

test('the partitions of different brokers begin with different workers', async () => {
  const partitions = [1, 2, 3].map((id) => openPartition(new LeaseHolders(), id));
  for (const { ask } of partitions) ask('abcdef', 8);
  const served = new Set<string>();
  for (const { add } of partitions) served.add(await add(1));
  expect(served.size).toBe(3);
});

test.each(['failLast', 'handBackLast'] as const)('a worker that ends every job at once by %s gets only its turn', async (end) => {
  const { ask, add, [end]: endLast } = openPartition();
  ask('abc', 8);
  let served = '';
  for (let count = 0; count < 9; count++) {
    served += (await add(1)).charAt(0);
    if (served.endsWith('a')) endLast();
  }
  expect(served).toBe('abcabcabc');
});
