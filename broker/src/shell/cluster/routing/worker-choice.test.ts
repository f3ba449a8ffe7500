/** Which worker gets a job, with workers at the leader, at a follower and at a gateway. */
import { expect, test } from 'vitest';
import { NEXT_REQUEST_MS } from '../../partition/replica/jobs/job-dispatch.ts';
import { WorkerSlots } from '../../partition/replica/jobs/worker-slots.ts';
import { createInstance, SimCluster, type SimMember } from '../testing/sim-cluster.suite.ts';

/** Like an idle credit pool, it offers one credit, and all others when that is used. */
function openWorker({ partition }: SimMember, max: number, asksAgain = true) {
  const worker = { slots: new WorkerSlots(), jobs: 0 };
  const { slots } = worker;
  slots.set(0, max);
  const deliver = (jobs: readonly unknown[]): boolean => {
    worker.jobs += jobs.length;
    slots.expect(jobs.length);
    if (asksAgain) queueMicrotask(() => demand.request(slots.free - demand.openCredits));
    return true;
  };
  const demand = partition.openJobDemand({
    type: 'work',
    worker: 'w',
    timeoutMs: 600_000,
    fetchVariables: [],
    tenantIds: [],
    slots,
    deliver,
  });
  demand.request(1);
  return worker;
}

async function openCluster() {
  const cluster = new SimCluster(1);
  const members = [await cluster.start('0'), await cluster.start('1'), await cluster.start('gateway', false)] as const;
  cluster.lead('0');
  await cluster.scheduler.runFor(100);
  const burst = async (jobs: number): Promise<void> => {
    await cluster.scheduler.runFor(200);
    for (let count = 0; count < jobs; count++) void members[0].partition.submit(createInstance(count));
    await cluster.scheduler.runFor(NEXT_REQUEST_MS - 50);
  };
  return { members, burst };
}

test('a burst is divided by the slots of the workers, although the near one asks first', async () => {
  const { members, burst } = await openCluster();
  const workers = [openWorker(members[0], 32), openWorker(members[1], 16), openWorker(members[2], 8)];
  await burst(14);
  expect(workers.map(({ jobs }) => jobs)).toEqual([8, 4, 2]);
});

test('the leader learns what a worker holds of other partitions and types', async () => {
  const { members, burst } = await openCluster();
  const workers = members.map((member) => openWorker(member, 8));
  await burst(0);
  workers[2]?.slots.set(4, 4);
  await burst(6);
  expect(workers.map(({ jobs }) => jobs)).toEqual([3, 3, 0]);
  workers[2]?.slots.set(0, 8);
  await burst(3);
  expect(workers.map(({ jobs }) => jobs)).toEqual([3, 3, 3]);
});

test('the part of a worker that does not ask for it goes to the others', async () => {
  const { members, burst } = await openCluster();
  const workers = [openWorker(members[0], 16), openWorker(members[2], 16, false)];
  await burst(10);
  await burst(0);
  expect(workers.map(({ jobs }) => jobs)).toEqual([9, 1]);
});
