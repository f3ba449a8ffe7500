/** When a proxy takes jobs from a cluster that may have missed suspensions and limits. Cluster 0 is the home. */
import { expect, test } from 'vitest';
import { CATCH_UP_MS_MAX } from './catch-up.ts';
import { ScriptedFleet } from './scripted-fleet.suite.ts';

async function servedAfter(fleet: ScriptedFleet, ms: number): Promise<number[]> {
  await fleet.scheduler.runFor(ms);
  return fleet.context.clusters.all.filter(({ sendsJobs }) => sendsJobs).map(({ id }) => id);
}

/** The home changes at the last moment, so that its latest report is out of date. */
async function returned(homeRevision: bigint): Promise<ScriptedFleet> {
  const fleet = new ScriptedFleet([{}, {}]);
  expect(await servedAfter(fleet, 100)).toEqual([0, 1]);
  fleet.cluster(1).kill();
  expect(await servedAfter(fleet, 2000)).toEqual([0]);
  fleet.cluster(0).revision = homeRevision;
  fleet.cluster(1).state = 'running';
  return fleet;
}

test('a cluster that has missed nothing is served at once, also during an election', async () => {
  const fleet = await returned(1n);
  fleet.cluster(1).silentPartitions = [2];
  expect(await servedAfter(fleet, 600)).toEqual([0, 1]);
});

test('a cluster that has missed a change is served when all its partitions have it', async () => {
  const fleet = await returned(2n);
  expect(await servedAfter(fleet, 3000)).toEqual([0]);
  Object.assign(fleet.cluster(1), { revision: 2n, silentPartitions: [2] });
  expect(await servedAfter(fleet, 1000)).toEqual([0]);
  fleet.cluster(1).silentPartitions = [];
  expect(await servedAfter(fleet, 300)).toEqual([0, 1]);
});

test('a proxy that starts together with the cluster waits too, even for a slow home', async () => {
  const fleet = new ScriptedFleet([{}, {}]);
  Object.assign(fleet.cluster(0), { revision: 2n, state: 'frozen' });
  expect(await servedAfter(fleet, 500)).toEqual([]);
  fleet.cluster(0).state = 'running';
  expect(await servedAfter(fleet, 3000)).toEqual([0]);
});

test('the wait ends with a warning when the home fails', async () => {
  const fleet = await returned(2n);
  expect(await servedAfter(fleet, 1000)).toEqual([0]);
  fleet.cluster(0).kill();
  expect(await servedAfter(fleet, 300)).toEqual([1]);
  expect(fleet.warnings.at(-1)).toContain('may send suspended jobs');
});

test('the wait has a limit, which does not count the time without leaders', async () => {
  const fleet = await returned(2n);
  fleet.cluster(1).hasLeader = false;
  expect(await servedAfter(fleet, 2 * CATCH_UP_MS_MAX)).toEqual([0]);
  fleet.cluster(1).hasLeader = true;
  expect(await servedAfter(fleet, CATCH_UP_MS_MAX - 1000)).toEqual([0]);
  expect(await servedAfter(fleet, 2000)).toEqual([0, 1]);
});

test('a cluster that was never away is served while it copies a deployment', async () => {
  const fleet = new ScriptedFleet([{}, {}]);
  await fleet.scheduler.runFor(100);
  fleet.cluster(0).revision = 2n;
  expect(await servedAfter(fleet, 3000)).toEqual([0, 1]);
});
