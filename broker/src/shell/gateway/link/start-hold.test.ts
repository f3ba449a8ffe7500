/** When the due work of a restored or promoted cluster begins. `app/fleet/restarts.test.ts` has the restarts. */
import { expect, test } from 'vitest';
import type { FleetState } from '../../../core/engine/state/fleet.ts';
import { clusterEntry, clusterList, fleet } from '../../../core/protocol/values/fleet.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import type { Fleet } from '../service/context/cluster-link.ts';
import type { Clusters } from './clusters.ts';
import { StartHold } from './start-hold.ts';

const NEW_TIMELINE = 9;

/** Cluster 1 has joined with `timeline` in this version of the list. */
function fleetOf(version: number, timeline: number): Fleet {
  const clusters = [0, 1].map((id) => clusterEntry.complete({ id, identity: `c${id}`, ...(id === 1 && { timeline, joinedAt: version }) }));
  return fleet.codec.complete({ list: clusterList.complete({ version, clusters }) });
}

/** The hold of cluster 1, which was restored. */
function setUp(isRestored = true) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const known = { own: fleetOf(1, 0), other: fleetOf(1, 0), uninformedClusters: [] as number[], isSilent: false };
  const inspection = (clusterId: number, value: Fleet, more: object) => ({
    fleet: value,
    report: { clusterId, listVersion: value.list.version, revision: 0n, silentPartitions: [], ...more },
  });
  const clusters = {
    own: { id: 1, inspect: async () => inspection(1, known.own, { timeline: BigInt(NEW_TIMELINE) }) },
    of: () => ({
      inspect: async () =>
        known.isSilent ? { problem: 'no answer' } : inspection(0, known.other, { uninformedClusters: known.uninformedClusters }),
    }),
  } as unknown as Clusters;
  const hold = new StartHold({
    clusters,
    timers: createSimPlatform(scheduler, createSeededRandom(2)).timers,
    log: { info: () => undefined, warn: () => undefined, error: () => undefined },
    fleet: () => known.own,
    ended: () => undefined,
  });
  const isHolding = (): boolean => hold.isHolding({ list: known.own.list, isRestored } as FleetState);
  const holdsAfter = async (ms: number): Promise<boolean> => {
    isHolding();
    await scheduler.runFor(ms);
    return isHolding();
  };
  return { known, hold, holdsAfter };
}

test('it waits until both lists have its timeline, and the other cluster has sent its subscriptions', async () => {
  const { known, holdsAfter } = setUp();
  expect(await holdsAfter(6_000)).toBe(true);
  known.own = fleetOf(2, NEW_TIMELINE);
  expect(await holdsAfter(1_000)).toBe(true);
  Object.assign(known, { other: known.own, uninformedClusters: [1] });
  expect(await holdsAfter(1_000)).toBe(true);
  known.uninformedClusters = [];
  expect(await holdsAfter(1_000)).toBe(false);
});

test('the silence of a cluster counts from its last answer', async () => {
  const { known, holdsAfter } = setUp();
  expect(await holdsAfter(6_000)).toBe(true);
  known.isSilent = true;
  expect(await holdsAfter(4_000)).toBe(true);
  known.isSilent = false;
  expect(await holdsAfter(1_000)).toBe(true);
  known.isSilent = true;
  expect([await holdsAfter(4_000), await holdsAfter(2_000)]).toEqual([true, false]);
});

test.each([true, false])('only a restored cluster (%s) lacks subscriptions while another one is silent', async (isRestored) => {
  const { known, hold, holdsAfter } = setUp(isRestored);
  known.isSilent = true;
  expect([await holdsAfter(4_000), hold.lacksSubscriptions]).toEqual([true, isRestored]);
  expect([await holdsAfter(2_000), hold.lacksSubscriptions]).toEqual([false, false]);
});

test('it goes on at the limit if nobody accepts it', async () => {
  const { holdsAfter } = setUp();
  expect([await holdsAfter(29_000), await holdsAfter(2_000)]).toEqual([true, false]);
});
