/** Planned promotions that are interrupted at chosen moments, under virtual time. */
import { expect, test } from 'vitest';
import { partition } from '../../../broker/src/core/protocol/values/partition.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { drawKnobs } from '../fleet/knobs.ts';
import { type SimCluster, SimFleet } from '../fleet/sim-fleet.ts';
import type { SimProcess } from '../fleet/sim-process.ts';
import { SimSite } from './sim-site.ts';

const WAIT_MS_MAX = 60_000;

async function followedCluster() {
  const random = createSeededRandom(1);
  const fleet = new SimFleet(random, { ...drawKnobs(random), clusters: 1, proxies: 0, twoPartitionShare: 1, syncMsMax: 10 });
  const [cluster, archive] = [fleet.clusters[0] as SimCluster, new Map<string, Uint8Array>()];
  const first = new SimSite(cluster.brokers[0] as SimProcess, archive, 'broker');
  const second = new SimSite(fleet.newBroker(cluster, 'standby'), archive, 'standby');
  const until = async (isDone: () => boolean): Promise<void> => {
    for (const endMs = fleet.scheduler.elapsedMs() + WAIT_MS_MAX; !isDone(); await fleet.scheduler.runFor(10))
      expect(fleet.scheduler.elapsedMs(), fleet.story.slice(-10).join('\n')).toBeLessThan(endMs);
  };
  for (const { process } of [first, second]) process.start();
  await until(() => second.standby?.status().state === 'following');
  const quiescent = (): number => first.process.leaders.filter((leader) => leader.state().timeline.isQuiescent).length;
  return { scheduler: fleet.scheduler, archive, first, second, until, quiescent };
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
