/** Promotions that are interrupted, refused or raced at chosen moments, under virtual time. */
import { ClusterState, FleetService } from '@millrace/proto/v1/fleet';
import { expect, test } from 'vitest';
import { partition } from '../../../broker/src/core/protocol/values/partition.ts';
import { SimArchiveStore } from '../../../broker/src/shell/downstream/archive/testing/sim-store.ts';
import { presentTimeline } from '../../../broker/src/shell/downstream/standby/present-timeline.ts';
import { PROMOTION_MODES } from '../../../broker/src/shell/downstream/standby/standby.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { drawKnobs, type Knobs } from '../fleet/knobs.ts';
import { type SimCluster, SimFleet } from '../fleet/sim-fleet.ts';
import type { SimProcess } from '../fleet/sim-process.ts';
import { SimSite } from './sim-site.ts';

const WAIT_MS_MAX = 60_000;

async function followedCluster(knobs: Partial<Knobs> = {}, seed = 1, clusterId = 0) {
  const random = createSeededRandom(seed);
  const fleet = new SimFleet(random, { ...drawKnobs(random), clusters: 1, proxies: 0, twoPartitionShare: 1, syncMsMax: 10, ...knobs });
  const [cluster, archive] = [fleet.clusters[clusterId] as SimCluster, new Map<string, Uint8Array>()];
  const first = new SimSite(cluster.brokers[0] as SimProcess, archive, 'broker');
  const second = new SimSite(fleet.newBroker(cluster, 'standby'), archive, 'standby');
  const until = async (isDone: () => boolean): Promise<void> => {
    for (const endMs = fleet.scheduler.elapsedMs() + WAIT_MS_MAX; !isDone(); await fleet.scheduler.runFor(10))
      expect(fleet.scheduler.elapsedMs(), fleet.story.slice(-10).join('\n')).toBeLessThan(endMs);
  };
  for (const { process } of [first, second]) process.start();
  await until(() => second.standby?.status().state === 'following');
  const quiescent = (): number => first.process.leaders.filter((leader) => leader.state().timeline.isQuiescent).length;
  return { fleet, cluster, scheduler: fleet.scheduler, archive, first, second, until, quiescent };
}

function restart({ process }: SimSite): void {
  process.kill();
  process.start();
}

test('a cluster that does not hand over in time goes on', async () => {
  const { first, second, until, quiescent } = await followedCluster();
  let result: unknown;
  void second.standby?.promote('planned').then((answer) => (result = answer));
  await until(() => quiescent() === 2);
  first.reachesArchive = false;
  await until(() => result !== undefined);
  expect(result).toEqual({ problem: expect.stringContaining('called off') });
  first.reachesArchive = true;
  await until(() => quiescent() === 0);
  expect([first.isFenced, second.promoted]).toEqual([false, undefined]);
});

test('neither time, a restart nor a missing request opens the cluster; the return of its standby does', async () => {
  const { scheduler, archive, first, second, until, quiescent } = await followedCluster();
  void second.standby?.promote('planned');
  await until(() => quiescent() === 2);
  second.process.kill();
  const [key, request] = [...archive].find(([name]) => name.startsWith('promotions/')) as [string, Uint8Array];
  archive.delete(key);
  restart(first);
  await scheduler.runFor(WAIT_MS_MAX);
  const command = { valueType: 'PARTITION', intent: 'CONFIGURE', key: -1, value: partition.codec.initial } as const;
  expect(await first.process.leaders[0]?.partition.submit(command)).toMatchObject({ kind: 'unavailable', written: 'no' });
  archive.set(key, request);
  second.process.start();
  await until(() => quiescent() === 0);
  expect(first.isFenced).toBe(false);
});

test('a standby that is killed again and again after the fence ends its promotion', async () => {
  const { scheduler, archive, first, second, until } = await followedCluster();
  void second.standby?.promote('planned');
  await until(() => [...archive].some(([name, content]) => name.startsWith('promotions/') && Buffer.from(content).includes('"promoted"')));
  for (let lifeMs = 0; !second.process.isReady && lifeMs < 1_000; lifeMs += 7) {
    restart(second);
    await scheduler.runFor(lifeMs);
  }
  await until(() => first.isFenced && second.process.leaders.filter((leader) => !leader.state().timeline.isPaused).length === 2);
  expect(second.promoted?.promotion.isPlanned).toBe(true);
});

test('in a fleet, a promotion without the archive is refused unless moves are ignored', async () => {
  const { scheduler, first, second, until } = await followedFleet();
  let refusal: unknown;
  void second.standby?.promote('as-is').then((answer) => (refusal = answer));
  await scheduler.runFor(5_000);
  expect(refusal).toEqual({ problem: expect.stringContaining('add --ignore-moves') });
  expect(second.standby?.status()).toMatchObject({ state: 'following', problem: '' });
  void second.standby?.promote('as-is', { ignoresMoves: true });
  await until(() => second.process.isReady && first.isFenced);
});

/** Cluster 0, the home, has a standby. The result can also give commands through a proxy, and read the list that it uses. */
async function followedFleet() {
  const followed = await followedCluster({ clusters: 2, founders: 2, proxies: 1, isReplicated: false, mistakes: [] });
  const { fleet, scheduler, first, until } = followed;
  for (const process of fleet.processes) if (process.state === 'dead') process.start();
  await until(() => first.process.leaders[0]?.state().fleet.list !== undefined);
  await scheduler.runFor(5_000);
  const answerOf = async <T>(call: Promise<T>): Promise<T> => {
    let isOver = false;
    void call.then(() => (isOver = true));
    await until(() => isOver);
    return call;
  };
  const listed = async () => {
    await scheduler.runFor(10_000);
    return answerOf(fleet.call(FleetService.listClusters, { localOnly: false }));
  };
  return { ...followed, answerOf, listed };
}

test.each([0, 1])('cluster %i is lost as soon as its fleet is founded, and its standby takes its place', async (clusterId) => {
  const knobs = { clusters: 2, founders: 2, proxies: 1, isReplicated: false, mistakes: [] };
  const { fleet, first, second, until } = await followedCluster(knobs, 1, clusterId);
  for (const process of fleet.processes) if (process.state === 'dead') process.start();
  const [other] = fleet.cluster(1 - clusterId).brokers;
  const entries = () => other?.leaders[0]?.state().fleet.list?.clusters ?? [];
  await until(() => entries().filter(({ state }) => state === 'active').length === 2);
  first.process.kill();
  void second.standby?.promote('forced');
  await until(() => entries()[clusterId]?.addresses[0] === second.process.address && entries()[clusterId]?.state === 'active');
});

test('a home is lost after a hand-over of which only its standby knows, and the standby takes its place', async () => {
  const { fleet, scheduler, first, second, until, answerOf, listed } = await followedFleet();
  const next = fleet.cluster(1).brokers[0] as SimProcess;
  const homeIdAt = ({ leaders }: SimProcess) => leaders[0]?.state().fleet.list?.homeId;
  void fleet.call(FleetService.drainCluster, { clusterId: 0 });
  while (homeIdAt(first.process) === 0 && scheduler.elapsedMs() < WAIT_MS_MAX) await scheduler.runFor(1);
  fleet.grpc.lines.cut(first.process.host, next.host);
  await scheduler.runFor(5_000);
  first.process.kill();
  expect(homeIdAt(next)).toBe(0);
  await answerOf(Promise.resolve(second.standby?.promote('forced')));
  await until(() => homeIdAt(next) === 1);
  expect(await listed()).toMatchObject({ list: { clusters: [{ addresses: [second.process.address] }, {}] } });
});

test('a replaced broker that boots without its archive learns of its end from the fleet, before it serves a client', async () => {
  const { first, second, until, answerOf, listed } = await followedFleet();
  first.process.kill();
  await answerOf(Promise.resolve(second.standby?.promote('forced')));
  await listed();
  first.reachesArchive = false;
  first.process.gateway = undefined;
  first.process.start();
  await until(() => first.isFenced);
  expect(first.process.gateway === undefined).toBe(true);
});

test('a broker that opens its ports late is not told that it may be a clone', async () => {
  const { fleet, scheduler, first } = await followedFleet();
  const { changeParts } = first.process;
  first.process.changeParts = (usual, openStore) => changeParts(usual, openStore).toSpliced(-1, 0, () => fleet.pause(1_500));
  restart(first);
  await scheduler.runFor(10_000);
  expect(first.process.isReady).toBe(true);
  expect(fleet.story.filter((line) => line.includes('refuses the commands of this broker'))).toEqual([]);
});

test('a proxy learns the address of a promoted home from a cluster that was declared lost', async () => {
  const { fleet, scheduler, first, second, answerOf, listed } = await followedFleet();
  await answerOf(fleet.call(FleetService.declareClusterLost, { clusterId: 1, abandonArchive: true }));
  await scheduler.runFor(5_000);
  first.process.kill();
  await answerOf(Promise.resolve(second.standby?.promote('forced')));
  expect(await listed()).toMatchObject({
    list: { clusters: [{ addresses: [second.process.address] }, { state: ClusterState.CLUSTER_STATE_LOST }] },
    health: [{ reachable: true }, {}],
  });
});

test('a cluster that was declared lost becomes active by its promotion alone', async () => {
  const { fleet, scheduler, first, second, answerOf, listed } = await followedFleet();
  first.process.kill();
  await scheduler.runFor(3_000);
  await answerOf(fleet.call(FleetService.forceHome, { clusterId: 1 }));
  const refused = await answerOf(fleet.call(FleetService.declareClusterLost, { clusterId: 0 }));
  expect(refused).toMatchObject({ problem: expect.stringMatching(/has an archive: promote its standby.*--abandon-archive/) });
  const lost = await answerOf(fleet.call(FleetService.declareClusterLost, { clusterId: 0, abandonArchive: true }));
  expect(lost).toMatchObject({ list: { clusters: [{ state: ClusterState.CLUSTER_STATE_LOST }, {}] } });
  await answerOf(Promise.resolve(second.standby?.promote('forced')));
  expect(await listed()).toMatchObject({
    list: { clusters: [{ addresses: [second.process.address], state: ClusterState.CLUSTER_STATE_ACTIVE }, {}] },
    health: [{ reachable: true }, { reachable: true }],
  });
});

test('a standby that has missed a promotion follows the new cluster, also while its own command is repeated', async () => {
  const { fleet, cluster, scheduler, archive, first, second, until } = await followedCluster();
  const third = new SimSite(fleet.newBroker(cluster, 'forgotten'), archive, 'standby');
  third.process.start();
  await until(() => third.standby?.status().state === 'following');
  third.process.kill();
  void second.standby?.promote('forced');
  await until(() => second.process.isReady && first.isFenced);
  await scheduler.runFor(5_000);
  // Its first look fails, so each later one is made for a command.
  third.reachesArchive = false;
  third.process.start();
  await scheduler.runFor(500);
  third.reachesArchive = true;
  const answers: unknown[] = [];
  for (let tries = 0; tries < 40 && third.promoted === undefined; tries++, await scheduler.runFor(500))
    void third.standby?.promote('forced').then((answer) => answers.push(answer));
  expect(answers[0]).toEqual({ problem: expect.stringContaining('another standby was promoted') });
  expect(third.promoted?.formerTimeline).toBe(second.promoted?.promotion.successor);
});

test.each(PROMOTION_MODES)('of two standbys that are promoted at once, one remains: %s', async (mode) => {
  for (let seed = 1; seed <= 5; seed++) {
    const { fleet, cluster, scheduler, archive, first, second, until } = await followedCluster({}, seed);
    const third = new SimSite(fleet.newBroker(cluster, 'rival'), archive, 'standby');
    third.process.start();
    await until(() => third.standby?.status().state === 'following');
    const refusals: string[] = [];
    for (const { standby } of [second, third])
      void standby?.promote(mode).then((answer) => 'problem' in answer && refusals.push(answer.problem));
    await scheduler.runFor(15_000);
    // Without the archive, both are promoted, and the broker of one stops.
    expect(refusals, `seed ${seed}`).toEqual(mode === 'as-is' ? [] : [expect.stringContaining('another standby')]);
    const running = [first, second, third].filter(({ process }) => process.isReady);
    expect(running.map(({ process }) => process.host).join(), `seed ${seed}`).toMatch(/^(standby|rival)$/);
    for (const { promotion } of [second, third].flatMap(({ promoted }) => promoted ?? []))
      expect(await presentTimeline(new SimArchiveStore(undefined, archive), promotion.successor)).toBe(
        running[0]?.promoted?.promotion.successor,
      );
  }
});

test.each(['former', 'promoted'])('a damaged fence holds while the %s site runs', async (running) => {
  const { archive, first, second, until } = await followedCluster();
  first.process.kill();
  void second.standby?.promote('forced');
  await until(() => second.process.leaders.length > 0);
  const [key, fence] = [...archive].find(([name]) => name.startsWith('promotions/')) as [string, Uint8Array];
  archive.set(key, new Uint8Array());
  if (running === 'former') second.process.kill();
  else await until(() => archive.get(key)?.length === fence.length);
  first.process.start();
  await until(() => first.isFenced);
});

test('a replaced broker whose fence was deleted finds the claim at its start', async () => {
  const { archive, first, second, until } = await followedCluster();
  first.process.kill();
  void second.standby?.promote('forced');
  await until(() => second.process.leaders.length > 0);
  second.process.kill();
  expect(archive.delete(`promotions/${second.promoted?.formerTimeline}.json`)).toBe(true);
  first.process.start();
  await until(() => first.isFenced);
});

test('the status of a running broker names a fence that it cannot read, until that is fixed', async () => {
  const { archive, first, second, until } = await followedCluster();
  const key = `promotions/${second.standby?.status().timeline}.json`;
  const problem = () => first.process.assembly?.get('archiver').status()[0]?.problem;
  archive.set(key, new Uint8Array());
  await until(() => problem()?.includes(key) === true);
  archive.delete(key);
  await until(() => problem() === '');
  expect(first.isFenced).toBe(false);
});
