/** Tests how the counts of brokers are shared out to instances and roles. */
import { expect, it } from 'vitest';
import { type BrokerCounts, perInstance, replicasIn } from './broker-counts.ts';

/** A broker with a replica of partition 1, 2 and so on. */
function broker(packets: number, ...replicas: readonly (readonly [leads: 0 | 1, syncs: number])[]): BrokerCounts {
  const lines = replicas.flatMap(([leads, syncs], index) => [
    `millrace_partition_leader{partition="${index + 1}"} ${leads}`,
    `millrace_partition_syncs_total{partition="${index + 1}"} ${syncs}`,
  ]);
  return { process: { packets }, replicas: replicasIn(lines.join('\n')) };
}

it('gives the counts of one follower, not of all', () => {
  const before = [broker(100, [1, 10]), broker(100, [0, 10]), broker(100, [0, 10])];
  const after = [broker(500, [1, 30]), broker(200, [0, 20]), broker(200, [0, 40])];
  expect(perInstance(before, after, 10)).toMatchObject({
    all: { packets: 60, syncs: 6 },
    leader: { packets: 40, syncs: 2 },
    follower: { packets: 10, syncs: 2 },
  });
});

it('gives no role the counts of a process that has both', () => {
  const { all, leader, follower } = perInstance([], [broker(10, [1, 4], [0, 1]), broker(10, [0, 2], [1, 4])], 1);
  expect([all?.['packets'], leader?.['packets'], leader?.['syncs'], follower?.['syncs']]).toEqual([20, undefined, 8, 3]);
});
