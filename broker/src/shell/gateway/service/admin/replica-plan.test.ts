/** Plans for the replicas of a cluster. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NO_LOCATION } from '../../../../core/membership/properties.ts';
import { type LocatedBroker, type PlacedPartition, planReplicas } from './replica-plan.ts';

const three: readonly PlacedPartition[] = [1, 2, 3].map((partitionId) => ({ partitionId, nodeIds: [0, 1, 2] }));

const unzoned = (nodeIds: readonly number[]): LocatedBroker[] => nodeIds.map((nodeId) => ({ nodeId, ...NO_LOCATION }));

test('a new broker takes its share, and nothing else moves', () => {
  expect(planReplicas(three, unzoned([0, 1, 2, 3]), 3)).toEqual([
    { change: 'add', partitionId: 1, nodeId: 3 },
    { change: 'remove', partitionId: 1, nodeId: 2 },
    { change: 'add', partitionId: 2, nodeId: 3 },
    { change: 'remove', partitionId: 2, nodeId: 1 },
  ]);
});

test('there is nothing to do when all is even', () => {
  expect(planReplicas(three, unzoned([0, 1, 2]), 3)).toEqual([]);
});

test('any cluster gets the wanted number of replicas on the wanted brokers, evenly', async () => {
  const cluster = fc.record({
    partitions: fc.array(fc.uniqueArray(fc.integer({ min: 0, max: 5 }), { minLength: 1, maxLength: 5 }), { minLength: 1, maxLength: 12 }),
    nodeIds: fc.uniqueArray(fc.integer({ min: 0, max: 7 }), { minLength: 1, maxLength: 8 }),
    wanted: fc.integer({ min: 1, max: 5 }),
  });
  await fc.assert(
    fc.property(cluster, ({ partitions, nodeIds, wanted }) => {
      const replicas = Math.min(wanted, nodeIds.length);
      const found = new Map(partitions.map((placed, index) => [index + 1, new Set(placed)]));
      const placed = partitions.map((place, index) => ({ partitionId: index + 1, nodeIds: place }));
      for (const { change, partitionId, nodeId } of planReplicas(placed, unzoned(nodeIds), replicas)) {
        const place = found.get(partitionId);
        expect(place?.has(nodeId)).toBe(change === 'remove');
        if (change === 'add') place?.add(nodeId);
        else place?.delete(nodeId);
        expect(place?.size).toBeGreaterThan(0);
      }
      const loads = nodeIds.map((nodeId) => [...found.values()].filter((place) => place.has(nodeId)).length);
      expect([...found.values()].every((place) => place.size === replicas)).toBe(true);
      expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(1);
    }),
  );
});

test('any cluster in three zones or more ends with one of three replicas in a zone, one of them in the preferred zone', async () => {
  const cluster = fc.record({
    partitions: fc.array(fc.uniqueArray(fc.nat(7), { minLength: 1, maxLength: 5 }), { minLength: 1, maxLength: 12 }),
    further: fc.array(fc.constantFrom('a', 'b', 'c', 'd'), { maxLength: 5 }),
    preferred: fc.constantFrom('a', 'c', 'none'),
  });
  await fc.assert(
    fc.property(cluster, ({ partitions, further, preferred }) => {
      const zones = ['a', 'b', 'c', ...further];
      const brokers = zones.map(
        (zone, nodeId): LocatedBroker => ({ nodeId, zone, leaderRank: zone === preferred ? 'preferred' : 'normal' }),
      );
      const found = partitions.map((nodeIds) => new Set(nodeIds));
      const placed = (): PlacedPartition[] => found.map((place, index) => ({ partitionId: index + 1, nodeIds: [...place] }));
      for (const { change, partitionId, nodeId } of planReplicas(placed(), brokers, 3))
        found[partitionId - 1]?.[change === 'add' ? 'add' : 'delete'](nodeId);
      for (const place of found) {
        const used = new Set([...place].map((nodeId) => zones[nodeId]));
        expect([place.size, used.size, used.has(preferred)]).toEqual([3, 3, preferred !== 'none']);
      }
      for (const zone of zones) {
        const loads = zones.flatMap((own, nodeId) => (own === zone ? [found.filter((place) => place.has(nodeId)).length] : []));
        expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(1);
      }
      expect(planReplicas(placed(), brokers, 3)).toEqual([]);
    }),
  );
});
