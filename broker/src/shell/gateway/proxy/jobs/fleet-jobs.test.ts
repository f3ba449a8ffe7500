/** The promises of a proxy about jobs, on simulated time. */
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import { clusterOfKey } from '../foreign/foreign-keys.ts';
import { ANSWER_TIMEOUT_MS, ANSWER_TIMEOUT_MS_MAX } from './cluster-target.ts';
import { openJobFleet } from './job-fleet.suite.ts';

type Fleet = ReturnType<typeof openJobFleet>;

/** Starts a worker that polls for `max` jobs and works on them for a while. Returns the cluster of each job that it gets. */
function work({ poll, pause }: Fleet, max: number, workMs: number, worker = 'w'): number[] {
  const origins: number[] = [];
  const again = async (): Promise<void> => {
    const { jobs } = await poll(max, { waitMs: 10_000, worker });
    origins.push(...jobs.map(({ key }) => clusterOfKey(key)));
    await pause(workMs);
    void again();
  };
  void again();
  return origins;
}

const count = (origins: readonly number[], id: number): number => origins.filter((origin) => origin === id).length;

test('a poll that does not wait gets the jobs of all clusters, and no more than it asks for', async () => {
  const { cluster, poll, settle, run } = openJobFleet(3);
  cluster(0).add(7);
  cluster(2).add(4);
  expect((await settle(poll(10))).jobs).toHaveLength(10);
  expect((await settle(poll(10))).jobs).toHaveLength(1);
  expect((await settle(poll(10))).jobs).toHaveLength(0);
  await run(10_000);
  expect([0, 1, 2].map((id) => cluster(id).leased.size)).toEqual([7, 0, 4]);
});

test.each([0, 1, 2, 3, 30])('a poll finds a job that the offer of another worker has taken %i ms before', async (ms) => {
  const { cluster, poll, settle, run } = openJobFleet(2);
  await settle(poll(5, { worker: 'gone' }));
  cluster(1).add(1);
  await run(ms);
  expect((await settle(poll(5))).jobs).toHaveLength(1);
});

test.each([
  [1, 40],
  [1, 200],
  [8, 40],
])('a slow worker with %i credits serves a cluster that is %i ms away like a near one', async (max, latencyMs) => {
  const fleet = openJobFleet(2);
  fleet.cluster(1).latencyMs = latencyMs;
  for (const id of [0, 1]) fleet.cluster(id).add(1_000);
  const origins = work(fleet, max, 300);
  await fleet.run(20_000);
  expect(origins.length).toBeGreaterThan(30 * max);
  expect(count(origins, 1)).toBeGreaterThan(0.4 * origins.length);
  expect(fleet.cluster(0).seen.activations + fleet.cluster(1).seen.activations).toBeLessThan(1.2 * origins.length);
});

test('a trickle in a near cluster does not starve a far backlog', async () => {
  const fleet = openJobFleet(2);
  fleet.cluster(1).latencyMs = 100;
  fleet.cluster(1).add(1_000);
  const origins = work(fleet, 1, 100);
  for (let step = 0; step < 60; step++) {
    fleet.cluster(0).add(1);
    await fleet.run(150);
  }
  expect(count(origins, 1)).toBeGreaterThan(0.3 * origins.length);
});

test('a job does not wait for a credit that is reserved at a far cluster', async () => {
  const { cluster, poll, settle, run } = openJobFleet(2);
  cluster(1).latencyMs = 100;
  cluster(1).add(1);
  await settle(poll(1, { waitMs: 10_000 }));
  const second = poll(1, { waitMs: 10_000 });
  await run(5);
  cluster(0).add(1);
  expect(await settle(second)).toMatchObject({ jobs: [{}], tookMs: expect.toSatisfy((ms) => ms < 15) });
});

test('a far cluster does not slow down a near one', async () => {
  const fleet = openJobFleet(2);
  fleet.cluster(1).latencyMs = 50;
  for (const id of [0, 1]) fleet.cluster(id).add(10_000);
  const origins: number[] = [];
  const demand = fleet.jobs.openDemand({
    ...{ type: 'work', worker: '', timeoutMs: 60_000, fetchVariables: [], tenantIds: [] },
    deliver: (jobs) => {
      origins.push(...jobs.map((job) => clusterOfKey(fleet.jobs.keyOf(job))));
      fleet.jobs.passedOn(jobs);
      demand.request(jobs.length);
      return true;
    },
  });
  demand.request(8);
  await fleet.run(1_000);
  expect(count(origins, 1)).toBeGreaterThan(30);
  expect(count(origins, 0)).toBeGreaterThan(20 * count(origins, 1));
});

test('idle workers cause no messages, and get the next job at once', async () => {
  const fleet = openJobFleet(2);
  const origins = [work(fleet, 32, 100), work(fleet, 32, 300, 'other')];
  await fleet.run(1_000);
  const before = fleet.cluster(1).seen.messages;
  await fleet.run(120_000);
  expect(fleet.cluster(1).seen.messages).toBe(before);
  fleet.cluster(1).add(1);
  await fleet.run(3);
  expect(origins.flat()).toEqual([1]);
});

test('offers end when their workers have gone', async () => {
  const { cluster, poll, settle, run } = openJobFleet(1);
  await settle(poll(5));
  await run(1_100);
  cluster(0).add(1);
  await run(1_000);
  expect(cluster(0).seen.activations).toBe(0);
});

test('a silent cluster delays others once, and not at all when it is known', async () => {
  const { cluster, poll, settle, changed } = openJobFleet(2);
  cluster(1).isCut = true;
  cluster(0).add(3);
  expect(await settle(poll(2))).toMatchObject({ jobs: [{}, {}], tookMs: expect.toSatisfy((ms) => ms < 10) });
  expect(await settle(poll(2))).toMatchObject({ jobs: [{}], tookMs: expect.toSatisfy((ms) => ms < ANSWER_TIMEOUT_MS + 30) });
  expect((await settle(poll(2))).tookMs).toBeLessThan(ANSWER_TIMEOUT_MS_MAX + 30);
  cluster(1).health = 'silent';
  changed();
  expect((await settle(poll(2))).tookMs).toBeLessThan(10);
});

test('a cluster with a backlog that falls silent keeps no credits', async () => {
  const fleet = openJobFleet(2);
  for (const id of [0, 1]) fleet.cluster(id).add(1_000);
  const origins = work(fleet, 1, 7);
  await fleet.run(100);
  fleet.cluster(1).isCut = true;
  await fleet.run(1_000);
  expect(count(origins, 0)).toBeGreaterThan(70);
});

test('a waiting poll includes clusters that join or return', async () => {
  const { cluster, join, poll, settle, changed, run } = openJobFleet(1);
  cluster(0).health = 'down';
  cluster(0).add(1);
  const first = poll(5, { waitMs: 10_000 });
  await run(100);
  join().add(1);
  expect((await settle(first)).jobs.map(({ key }) => clusterOfKey(key))).toEqual([1]);
  const second = poll(5, { waitMs: 10_000 });
  await run(100);
  cluster(0).health = 'up';
  changed();
  expect((await settle(second)).jobs.map(({ key }) => clusterOfKey(key))).toEqual([0]);
});

test('the jobs of a dead proxy keep their leases, because they may have reached a worker', async () => {
  const { cluster, poll, settle, run } = openJobFleet(1);
  cluster(0).add(3);
  await settle(poll(1));
  await settle(poll(2, { isStuck: true }));
  await run(30_000);
  expect(cluster(0).waiting).toEqual([]);
  cluster(0).isCut = true;
  await run(6_000);
  expect([[...cluster(0).leased], cluster(0).waiting.toSorted()]).toEqual([[1, 2, 3], []]);
});

test('a proxy that stops leaves no job leased that was on its way to it', async () => {
  const { cluster, poll, settle, run, jobs } = openJobFleet(1);
  cluster(0).latencyMs = 20;
  void poll(1, { waitMs: 10_000 });
  await run(100);
  cluster(0).add(1);
  await run(5);
  expect(cluster(0).leased.size).toBe(1);
  await settle(jobs.close());
  await run(1_000);
  expect(cluster(0).waiting).toEqual([1]);
});

test('a proxy that stops confirms what it has passed on', async () => {
  const { cluster, poll, settle, run, jobs } = openJobFleet(1);
  cluster(0).add(1);
  await settle(poll(1));
  await settle(jobs.close());
  await run(10_000);
  expect(cluster(0).leased.size).toBe(1);
});

test('a broker that stops waits for the confirmation of jobs that are on their way', async () => {
  const { cluster, poll, settle, run } = openJobFleet(1);
  cluster(0).latencyMs = 20;
  const polled = poll(1, { waitMs: 10_000 });
  await run(100);
  cluster(0).add(1);
  await run(5);
  cluster(0).stopping.abort();
  expect((await settle(polled)).jobs).toHaveLength(1);
  await run(10_000);
  expect(cluster(0).leased.size).toBe(1);
});

test('jobs get the keys of the fleet for their process and their form', async () => {
  const { cluster, poll, settle } = openJobFleet(1);
  cluster(0).definitionKeys = { toFleet: (key) => key + 100n };
  cluster(0).add(1);
  const processDefinitionKey = cluster(0).definitionKey + 100n;
  expect((await settle(poll(5))).jobs).toMatchObject([{ processDefinitionKey }]);
  cluster(0).customHeaders = { 'io.camunda.zeebe:formKey': '5' };
  cluster(0).add(1);
  expect((await settle(poll(5))).jobs).toMatchObject([{ processDefinitionKey, customHeaders: '{"io.camunda.zeebe:formKey":"105"}' }]);
});

test('a worker learns that all clusters refuse it', async () => {
  const { poll, settle } = openJobFleet(2);
  const { refusal } = await settle(poll(5, { tenantIds: ['other'], waitMs: 10_000 }));
  expect(refusal).toMatchObject({ code: status.INVALID_ARGUMENT, problem: expect.stringMatching(/cluster 0 sends no jobs.*other/) });
});
