/** Partitions are spread evenly, also after a broker has failed. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Location } from '../../../core/membership/properties.ts';
import { type ClusterShape, replicasOf, zonedReplicasOf } from './distribution.ts';

const shape: fc.Arbitrary<ClusterShape> = fc
  .tuple(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 63 }), fc.nat(11))
  .map(([brokers, partitions, factor]) => ({ brokers, partitions, replicationFactor: 1 + (factor % brokers) }));

function allReplicas(cluster: ClusterShape): readonly (readonly number[])[] {
  return Array.from({ length: cluster.partitions }, (_, index) => replicasOf(index + 1, cluster));
}

/** Counts how often each broker is in a list, and returns the lowest and the highest count. */
function spread(nodes: readonly number[], among: readonly number[]): { readonly min: number; readonly max: number } {
  const counts = among.map((node) => nodes.filter((candidate) => candidate === node).length);
  return { min: Math.min(...counts), max: Math.max(...counts) };
}

const nodesOf = ({ brokers }: ClusterShape): readonly number[] => Array.from({ length: brokers }, (_, node) => node);

describe('the distribution of partitions', () => {
  it('gives each partition as many different brokers as it has replicas', async () => {
    await fc.assert(
      fc.property(shape, (cluster) => {
        for (const replicas of allReplicas(cluster)) {
          expect(new Set(replicas).size).toBe(cluster.replicationFactor);
          expect(replicas.every((node) => node >= 0 && node < cluster.brokers)).toBe(true);
        }
      }),
    );
  });

  it('gives all brokers the same number of leaders and of replicas, up to the remainder', async () => {
    await fc.assert(
      fc.property(shape, (cluster) => {
        const replicas = allReplicas(cluster);
        const leaders = spread(
          replicas.map(([leader = -1]) => leader),
          nodesOf(cluster),
        );
        expect(leaders.max - leaders.min).toBeLessThanOrEqual(1);
        const all = spread(replicas.flat(), nodesOf(cluster));
        const { brokers, replicationFactor } = cluster;
        expect(all.max - all.min).toBeLessThanOrEqual(Math.min(replicationFactor, brokers - replicationFactor));
      }),
    );
  });

  it('spreads the leaders of a broker that fails over all that share its partitions', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 3, max: 8 }), fc.integer({ min: 2, max: 7 }), fc.nat(7), (brokers, others, dead) => {
        const replicationFactor = 1 + Math.min(others, brokers - 1);
        // So many rounds that each of the others is the second one time.
        const cluster = { brokers, replicationFactor, partitions: brokers * (replicationFactor - 1) };
        const lost = allReplicas(cluster).filter(([leader]) => leader === dead % brokers);
        const heirs = lost.map(([, second]) => second);
        expect(new Set(heirs).size).toBe(replicationFactor - 1);
      }),
    );
  });

  it('is the same for ever, because running clusters rely on it', () => {
    expect(allReplicas({ brokers: 3, partitions: 6, replicationFactor: 3 })).toEqual([
      [0, 1, 2],
      [1, 2, 0],
      [2, 0, 1],
      [0, 2, 1],
      [1, 0, 2],
      [2, 1, 0],
    ]);
  });
});

describe('the distribution over zones', () => {
  const located = (zones: string, preferred = ''): Location[] =>
    Array.from(zones, (zone) => ({ zone, leaderRank: zone === 'w' ? 'witness' : zone === preferred ? 'preferred' : 'normal' }));
  const partitions = Array.from({ length: 21 }, (_, index) => index + 1);

  it.each([
    ['abca', 3],
    ['abcab', 3],
    ['aabbc', 3],
    ['abcabca', 3],
    ['aaabbbc', 5],
    ['aabbw', 5],
    ['aaaaabcd', 4],
  ])('leaves a majority when any zone of %s is lost, with %i replicas', (zones, replicas) => {
    for (const partition of partitions) {
      const nodes = zonedReplicasOf(partition, located(zones), replicas);
      expect(new Set(nodes).size).toBe(replicas);
      for (const lost of zones) expect(nodes.filter((node) => zones[node] !== lost).length).toBeGreaterThan(replicas / 2);
    }
  });

  it('uses both zones where there are only two', () => {
    for (const partition of partitions) expect(zonedReplicasOf(partition, located('aaaab'), 3)).toContain(4);
  });

  it('lets the brokers of the preferred zone lead in turn, and a witness last', () => {
    const replicas = partitions.slice(0, 4).map((partition) => zonedReplicasOf(partition, located('waabb', 'b'), 5));
    expect(replicas.map((nodes) => [nodes[0], nodes.at(-1)])).toEqual([
      [3, 0],
      [4, 0],
      [3, 0],
      [4, 0],
    ]);
  });
});
