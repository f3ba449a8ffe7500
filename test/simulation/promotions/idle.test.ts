/** What an idle cluster and its standby ask of an object store, and that its first record ends their rest. Under virtual time. */
import { expect, test } from 'vitest';
import { valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { readCatalogue } from '../../../broker/src/shell/downstream/archive/catalogue.ts';
import { SimArchiveStore } from '../../../broker/src/shell/downstream/archive/testing/sim-store.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { SIM_EPOCH_MS } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { drawKnobs } from '../fleet/knobs.ts';
import { type SimCluster, SimFleet } from '../fleet/sim-fleet.ts';
import { SimSite } from './sim-site.ts';

const MINUTE_MS = 60_000;

/** A broker and its standby after a minute without work. */
async function idleCluster(partitionCount: number, isMetered = true) {
  const random = createSeededRandom(1);
  const fleet = new SimFleet(random, { ...drawKnobs(random), clusters: 1, proxies: 0, syncMsMax: 1 });
  const { scheduler } = fleet;
  const [cluster, archive] = [{ ...(fleet.clusters[0] as SimCluster), partitionCount }, new Map<string, Uint8Array>()];
  const first = new SimSite(fleet.newBroker(cluster, 'broker'), archive, 'broker');
  const second = new SimSite(fleet.newBroker(cluster, 'standby'), archive, 'standby');
  for (const site of [first, second]) {
    site.isMetered = isMetered;
    site.process.start();
  }
  await scheduler.runFor(MINUTE_MS);
  const value = valueTypes.MESSAGE.codec.complete({ name: 'work' });
  /** Gives the first partitions a record each second. */
  const work = async (seconds: number, partitions = 1): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      for (const { partition } of first.process.leaders.slice(0, partitions))
        void partition.submit({ valueType: 'MESSAGE', intent: 'PUBLISH', key: -1, value });
      await scheduler.runFor(1_000);
    }
  };
  const ageMs = async (): Promise<number> => {
    const { timelines } = await readCatalogue(new SimArchiveStore(undefined, archive));
    return SIM_EPOCH_MS + scheduler.elapsedMs() - (timelines[0]?.ranges.at(-1)?.untilMs ?? 0);
  };
  return { scheduler, first, second, work, ageMs, lagMs: () => second.standby?.status().lagMs ?? Number.NaN };
}

/** Requests a day, by site and kind. */
async function requests(partitionCount: number, isMetered: boolean, minutes: number, isBusy = false): Promise<Record<string, number>> {
  const { scheduler, first, second, work } = await idleCluster(partitionCount, isMetered);
  if (isBusy) await work(20, partitionCount);
  const counts: Record<string, number> = {};
  for (const site of [first, second])
    site.onCall = (call) => {
      for (const name of ['all', `${site.process.host} ${call}`]) counts[name] = (counts[name] ?? 0) + (24 * 60) / minutes;
    };
  await (isBusy ? work(minutes * 60, partitionCount) : scheduler.runFor(minutes * MINUTE_MS));
  return counts;
}

test.each([1, 3])('an idle cluster of %i partitions and its standby make a twentieth of the requests of the full pace', async (count) => {
  const [full, idle] = [await requests(count, false, 1), await requests(count, true, 10)];
  // The guide has these figures.
  if (process.env['VERBOSE']) console.log({ count, full, idle, busy: await requests(count, true, 2, true) });
  expect(idle['all']).toBeLessThan((full['all'] ?? 0) / 20);
});

test('the lag of an idle standby stays below its alert, and passes it when the cluster is lost', async () => {
  const { scheduler, first, ageMs, lagMs } = await idleCluster(2);
  for (let round = 0; round < 50; round++) {
    await scheduler.runFor(2_000);
    expect(lagMs()).toBeLessThan(45_000);
    expect(lagMs()).toBeGreaterThanOrEqual((await ageMs()) - 1);
  }
  first.process.kill();
  await scheduler.runFor(MINUTE_MS + 1_000);
  expect(lagMs()).toBeGreaterThan(MINUTE_MS);
});

test('one busy partition keeps the restore point and the standby of the whole cluster within seconds', async () => {
  const { work, ageMs, lagMs } = await idleCluster(3);
  await work(2);
  expect(await ageMs()).toBeLessThanOrEqual(1_100);
  await work(16);
  for (let round = 0; round < 30; round++) {
    await work(1);
    expect(await ageMs()).toBeLessThanOrEqual(1_100);
    expect(lagMs()).toBeLessThanOrEqual(2_500);
  }
});

test('a forced promotion has the work that a resting standby has not seen', async () => {
  const { scheduler, first, second, work } = await idleCluster(1);
  const seen = (): number => second.standby?.status().partitions[0]?.position ?? 0;
  const before = seen();
  await work(1);
  await scheduler.runFor(1_100);
  first.process.kill();
  expect(seen()).toBe(before);
  void second.standby?.promote('forced');
  await scheduler.runFor(1_000);
  expect(second.promoted?.promotion.cutPositions?.[0]).toBeGreaterThan(before);
});

test('the first record of an idle former site makes it read its fence', async () => {
  const { scheduler, first, second, work } = await idleCluster(1);
  let looks = 0;
  first.onCall = (_, key) => void (looks += Number(key.startsWith('promotions/')));
  for (let tries = 0; tries < 100 && looks === 0; tries++) await scheduler.runFor(200);
  void second.standby?.promote('forced');
  await scheduler.runFor(2_000);
  expect([second.promoted !== undefined, first.isFenced]).toEqual([true, false]);
  await work(2);
  expect(first.isFenced).toBe(true);
});

test('an idle cluster hands over to its standby', async () => {
  const { scheduler, first, second } = await idleCluster(2);
  void second.standby?.promote('planned');
  await scheduler.runFor(13_000);
  expect([second.promoted?.promotion.isPlanned, first.isFenced]).toEqual([true, true]);
});
