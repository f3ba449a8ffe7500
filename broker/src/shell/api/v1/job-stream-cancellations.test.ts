/** Which job streams hear of a canceled job, and a notice that overtakes its job. */
import { expect, test } from 'vitest';
import { wireKey } from '../../../core/protocol/key.ts';
import { Caller } from '../../gateway/service/authorization/caller.ts';
import { CanceledJobs, partitionCancelFeed, REMEMBERED_MS } from '../../gateway/service/context/canceled-jobs.ts';
import type { JobSelection, JobSource } from '../../gateway/service/context/job-source.ts';
import { CancelNotices } from '../../partition/replica/jobs/cancel-notices.ts';
import type { CanceledJob, Partition } from '../../partition/replica/partition.ts';
import { PartitionList } from '../../partition/replica/partition-list.ts';
import type { Clock } from '../../platform/clock.ts';
import { JobStreamCancellations } from './job-stream-cancellations.ts';

const source = { keyOf: (job: { key: number }) => wireKey(1, job.key) } as unknown as JobSource;

function openGateway() {
  const partitions = new PartitionList();
  const notices = new CancelNotices();
  const time = { nowMs: 0 };
  const canceledJobs = new CanceledJobs(partitionCancelFeed(partitions), { monotonicMs: () => time.nowMs } as Clock);
  const addPartition = (): void =>
    partitions.add({ id: 1, number: 1, onJobsCanceled: notices.listen.bind(notices) } as unknown as Partition);
  const stream = (change: Partial<JobSelection> = {}) => {
    const revoked: bigint[][] = [];
    const cancellations = new JobStreamCancellations(canceledJobs, (keys) => revoked.push(keys));
    const selection = { type: 't', worker: 'w', tenantIds: ['a'], timeoutMs: 1, fetchVariables: [], ...change };
    const subscribe = () => cancellations.watch(selection, () => true);
    return { revoked, subscribe, deliver: subscribe(), close: () => cancellations.close() };
  };
  const cancel = async (...jobs: Partial<CanceledJob>[]): Promise<void> => {
    for (const job of jobs) notices.add({ key: 1, type: 't', worker: 'w', tenantId: 'a', ...job });
    await Promise.resolve();
  };
  return { notices, time, addPartition, stream, cancel };
}

test('a stream hears once of the jobs of its type, worker name and tenants, also on a partition that is added later', async () => {
  const { addPartition, stream, cancel } = openGateway();
  const own = stream();
  own.subscribe();
  const others = [stream({ type: 'u' }), stream({ worker: 'v' }), stream({ type: 'tw', worker: '' })];
  addPartition();
  await cancel({ key: 1 }, { key: 2, tenantId: 'b' }, { key: 3 });
  expect(own.revoked).toEqual([[wireKey(1, 1), wireKey(1, 3)]]);
  expect(others.flatMap(({ revoked }) => revoked)).toEqual([]);
});

test('the rules of the cluster decide which tenants a caller hears of, whatever a proxy has let it ask for', async () => {
  const { addPartition, stream, cancel } = openGateway();
  addPartition();
  const { revoked } = stream({ tenantIds: ['a', 'b'], caller: new Caller('ann', [], [{ who: ['ann'], may: ['work'], tenants: ['b'] }]) });
  await cancel({ key: 1 }, { key: 2, tenantId: 'b' });
  expect(revoked).toEqual([[wireKey(1, 2)]]);
});

test('a job that is sent behind its notice is revoked again, as long as the notice is remembered', async () => {
  const { addPartition, stream, cancel, time } = openGateway();
  addPartition();
  const { revoked, deliver } = stream();
  await cancel({ key: 1 });
  deliver(source, [{ key: 1 }, { key: 2 }], false);
  expect(revoked).toEqual([[wireKey(1, 1)], [wireKey(1, 1)]]);
  time.nowMs += REMEMBERED_MS + 1;
  deliver(source, [{ key: 1 }], false);
  expect(revoked).toHaveLength(2);
});

test('nothing listens to a partition when the last stream has ended', () => {
  const { notices, addPartition, stream } = openGateway();
  addPartition();
  const [first, second] = [stream(), stream({ type: 'u' })];
  first.close();
  expect(notices.hasListeners).toBe(true);
  second.close();
  expect(notices.hasListeners).toBe(false);
});
