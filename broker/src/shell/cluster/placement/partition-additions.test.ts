/** What an operator hears who adds partitions, and which brokers get them. */

import { expect, test } from 'vitest';
import { NO_LOCATION } from '../../../core/membership/properties.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { event, FakePartition, rejection } from '../../gateway/service/testing/fake-partition.ts';
import { PartitionList } from '../../partition/replica/partition-list.ts';
import type { Timers } from '../../platform/timers.ts';
import { type PartitionPlan, type PlannedBroker, placeNewPartitions } from '../plan/partition-plan.ts';
import { PartitionAdditions } from './partition-additions.ts';

/** Every wait ends at once. */
const timers: Timers = {
  schedule(_delayMs, run) {
    queueMicrotask(run);
    return () => undefined;
  },
};

interface Cluster {
  readonly additions: PartitionAdditions;
  readonly first: FakePartition;
  readonly usable: PartitionList;
  /** Brokers that do not answer. */
  readonly down: Set<number>;
  plan: PartitionPlan | undefined;
}

/** Three brokers with two partitions, each with three replicas. Broker N leads partition N + 1. */
function startCluster(): Cluster {
  const first = new FakePartition(1);
  const usable = new PartitionList([first, new FakePartition(2)]);
  const down = new Set<number>();
  const nodeIds = [0, 1, 2];
  const additions = new PartitionAdditions({
    highestReplica: () => 0,
    usable,
    timers,
    nodeIds: () => nodeIds.filter((nodeId) => !down.has(nodeId)),
    folderOf: async (nodeId) => `folder ${nodeId}`,
    locationOf: () => NO_LOCATION,
    async groupOf(id) {
      const leader = id - 1;
      if (down.has(leader)) return { problem: `partition ${id} has no leader at present` };
      return { nodeIds: [leader, ...nodeIds.filter((nodeId) => nodeId !== leader)], plan: id === 1 ? cluster.plan : undefined };
    },
  });
  const cluster: Cluster = { additions, first, usable, down, plan: undefined };
  return cluster;
}

test('new partitions go to the brokers with the fewest replicas, and each broker leads its share', () => {
  const broker = (nodeId: number, replicas: number, led: number): PlannedBroker => ({
    ...NO_LOCATION,
    nodeId,
    folderId: '',
    replicas,
    led,
  });
  const plan = placeNewPartitions([4, 5, 6], [broker(0, 3, 1), broker(1, 3, 2), broker(2, 3, 0), broker(3, 0, 0)], 2);
  expect(plan.map(({ partitionId, nodeId }) => `${partitionId} on ${nodeId}`)).toEqual([
    '4 on 2',
    '4 on 3',
    '5 on 3',
    '5 on 0',
    '6 on 3',
    '6 on 1',
  ]);
});

test('the first partition gets the plan, and the caller waits until clients can use the new ones', async () => {
  const { additions, first, usable } = startCluster();
  const planned = await additions.add(4, true);
  expect(planned).toEqual([
    { partitionId: 3, nodeIds: [2, 0, 1] },
    { partitionId: 4, nodeIds: [0, 1, 2] },
  ]);
  expect(first.commands).toEqual([]);
  first.script = (command: AnyCommand) => {
    for (const id of [3, 4]) usable.add(new FakePartition(id));
    return event(command, 'ADDING', 1);
  };
  expect(await additions.add(4, false)).toEqual(planned);
  expect(first.commands[0]).toMatchObject({ valueType: 'PARTITION_ADDITION', intent: 'ADD', value: { partitionCount: 4 } });
});

test('what is not possible is refused with its reason, and nothing is written', async () => {
  const cluster = startCluster();
  const { additions, first, down } = cluster;
  const refusal = (count: number): Promise<unknown> => additions.add(count, false);
  expect(await refusal(1)).toEqual({
    problem: "the number of partitions is 2, and 'millrace admin remove-partitions' lowers it",
    isGoingOn: false,
  });
  expect(await refusal(64)).toEqual({ problem: 'a cluster has at most 63 partitions', isGoingOn: false });
  expect(await refusal(2)).toEqual([]);
  down.add(2);
  expect(await refusal(3)).toMatchObject({ problem: 'a partition gets 3 replicas, and 2 brokers answer: start the others' });
  down.add(1);
  expect(await refusal(3)).toMatchObject({ problem: expect.stringContaining('partition 2 has no leader') });
  down.clear();
  cluster.plan = {
    partitionCount: 4,
    isComplete: false,
    firstReplicas: [{ partitionId: 4, nodeId: 1, folderId: '' }],
    routedCount: 0,
    messageMove: undefined,
  };
  expect(await refusal(5)).toMatchObject({ problem: expect.stringContaining('up to 4 are being added') });
  expect(first.commands).toEqual([]);
  expect(await refusal(4)).toEqual({ problem: expect.stringContaining('still being added'), isGoingOn: true });
  cluster.plan = undefined;
  first.script = (command) => rejection(command, 'INVALID_STATE', 'Expected something else');
  expect(await refusal(3)).toEqual({ problem: 'Expected something else', isGoingOn: false });
});

test('a partition that is just getting or losing a replica does not change how many the new ones get', async () => {
  const groups = [
    [1, 2],
    [0, 1, 2],
    [2, 0, 1, 3],
  ];
  const additions = new PartitionAdditions({
    highestReplica: () => 0,
    usable: new PartitionList(groups.map((_, index) => new FakePartition(index + 1))),
    timers,
    nodeIds: () => [0, 1, 2, 3],
    folderOf: async () => 'folder',
    locationOf: () => NO_LOCATION,
    groupOf: async (id) => ({ nodeIds: groups[id - 1] ?? [], plan: undefined }),
  });
  expect(await additions.add(4, true)).toEqual([{ partitionId: 4, nodeIds: [3, 0, 1] }]);
});

test('a new partition gets one replica in each zone, although the emptiest brokers share one', async () => {
  const additions = new PartitionAdditions({
    highestReplica: () => 0,
    usable: new PartitionList([new FakePartition(1)]),
    timers,
    nodeIds: () => [0, 1, 2, 3, 4],
    folderOf: async () => 'folder',
    locationOf: (nodeId) => ({ ...NO_LOCATION, zone: 'abcaa'[nodeId] ?? '' }),
    groupOf: async () => ({ nodeIds: [0, 1, 2], plan: undefined }),
  });
  expect(await additions.add(2, true)).toEqual([{ partitionId: 2, nodeIds: [1, 2, 3] }]);
});
