/** How many replicas a partition shall have, while replicas move and after some were lost. */
import { expect, test } from 'vitest';
import { countBrokers, describeUnderReplicated, isBrokerDown, underReplicated, wantedReplicas } from './wanted-replicas.ts';

/** Brokers so that partition 1, 2 ... have these numbers of replicas. */
function brokersWith(...counts: readonly number[]) {
  const replica = (id: number, role = 'follower') => ({ id, role });
  return Array.from({ length: 7 }, (_, nodeId) => ({
    partitions: counts.flatMap((count, index) =>
      nodeId < count ? [replica(index + 1)] : nodeId === 6 ? [replica(index + 1, 'learner')] : [],
    ),
  }));
}

test.each([
  ['all is as it was started', [3, 3, 3], 3],
  ['a replica moves, and the old one is still there', [4, 3, 3], 3],
  ['the same with two partitions', [4, 3], 3],
  ['one partition has lost two replicas', [1, 3, 3], 3],
  ['each partition has lost two replicas', [1, 1], 3],
  ['an operator has asked for more', [5, 5], 5],
  ['nothing is known yet', [], 3],
])('%s', (_case, counts, wanted) => {
  expect(wantedReplicas(brokersWith(...counts), 3)).toBe(wanted);
});

test('partitions with fewer replicas are found, and one that joins does not count', () => {
  expect(underReplicated(brokersWith(3, 1, 4, 2), 3)).toEqual([
    { id: 2, replicas: 1, wanted: 3 },
    { id: 4, replicas: 2, wanted: 3 },
  ]);
});

test('the size that a broker was started with counts only while replicas are missing', () => {
  const configured = { clusterSize: 5, replicationFactor: 3 };
  expect(countBrokers(brokersWith(3, 3).slice(0, 3), configured, 2)).toBe(3);
  expect(countBrokers(brokersWith(3, 3).slice(0, 2), configured, 2)).toBe(5);
  expect(countBrokers(brokersWith(3).slice(0, 3), configured, 2)).toBe(5);
});

test('the advice is to start brokers only if some are down', () => {
  const advice = (...alive: boolean[]): string =>
    describeUnderReplicated(
      { id: 1, replicas: 1, wanted: 2 },
      isBrokerDown(
        alive.map((one) => ({ alive: one })),
        2,
      ),
    );
  expect(advice(true, true)).not.toContain('start the brokers');
  expect(advice(true, false)).toContain('start the brokers');
  expect(advice(true)).toContain('start the brokers');
});

test('a dead voter beside its replacement does not raise the number of replicas, and one of five does not lower it', () => {
  const withDead = (count: number) => brokersWith(count).map((broker, nodeId) => ({ ...broker, alive: nodeId > 0 }));
  expect([4, 5].map((count) => wantedReplicas(withDead(count), 3))).toEqual([3, 5]);
});
