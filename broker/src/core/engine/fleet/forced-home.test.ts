/** The list and the keys after a forced home, a promotion or a restore. */
import { expect, test } from 'vitest';
import type { FleetEntry } from '../../protocol/fleet-list.ts';
import { formerOwnersOf, ownerOf, settled, withEra } from '../../protocol/routing-key-owner.ts';
import { clusterEntry, fleet as fleetType } from '../../protocol/values/fleet.ts';
import { timeline } from '../../protocol/values/timeline.ts';
import { EngineFleet } from '../testing/engine-fleet.suite.ts';
import { activated, relocated } from './list-changes.ts';

function force(identity: string) {
  const fleet = new EngineFleet([1, 1], []);
  fleet.change({ 0: 'active', 1: 'active' });
  const cluster = clusterEntry.complete({ id: 0, identity, timeline: 7, addresses: ['standby:26500'] });
  const answer = fleet.submit(1, 'FLEET', 'FORCE', { list: fleet.list, cluster, timeline: 7 });
  return { answer, list: fleet.engine(1).state.fleet.list };
}

test('the standby replaces its former site in the same list, so the two never share keys', () => {
  const clusters = [{ id: 0, timeline: 7, addresses: ['standby:26500'] }, { id: 1 }];
  expect(force('0').list).toMatchObject({ homeId: 1, epoch: 2, clusters });
});

test('the copy of another cluster is refused, and forces nothing', () => {
  expect(force('other')).toMatchObject({ answer: { recordType: 'COMMAND_REJECTION' }, list: { epoch: 1 } });
});

test('a promoted cluster keeps clear of the keys of its former site, which a forced home has moved on', () => {
  const firstKey = 2 ** 45;
  const [former, promoted] = [false, true].map((isPromoted) => {
    const fleet = new EngineFleet([1, 1], []);
    fleet.change({ 0: 'active', 1: 'active' });
    const { state } = fleet.engine(1);
    if (isPromoted) state.timeline.restored(7, timeline.codec.complete({ promotion: 'FORCED' }));
    const list = { ...fleet.list, epoch: 2, homeId: 0 };
    fleet.submit(1, 'FLEET', 'ADOPT', { list, succession: { ...fleetType.codec.initial.succession, firstKey } });
    fleet.submit(1, 'FLEET_COPY', 'APPLY', { fleetId: list.fleetId, epoch: 2, homeId: 0, revision: firstKey });
    return state.partition.lastKey;
  });
  expect(former).toBe(firstKey);
  expect(promoted).toBeGreaterThan(firstKey + 2 ** 35);
});

test.each([
  ['restored', activated],
  ['promoted', relocated],
])('a %s cluster is asked about the ids that it has owned at its cut', (_, change) => {
  const fleet = new EngineFleet([1, 1, 1], []);
  fleet.change({ 0: 'active', 1: 'active' });
  const ids = Array.from({ length: 40 }, (_, index) => `order-${index}`).filter((id) => ownerOf(fleet.list, id) === 1);
  fleet.change({ 2: 'active' });
  const before = settled(fleet.list, 1, fleet.list.era);
  expect(ids.some((id) => ownerOf(before, id) === 2)).toBe(true);
  const clusters = before.clusters.map((entry) =>
    entry.id === 1 ? (change(entry, { ...entry, timeline: 7 }, before, 7) as FleetEntry) : entry,
  );
  const after = withEra(before, { ...before, clusters });
  expect(ids.filter((id) => !formerOwnersOf(after, id).includes(1))).toEqual([]);
});
