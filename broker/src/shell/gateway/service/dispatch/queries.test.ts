/** A read of all partitions at a gateway that does not know an added one yet. */
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { PartitionList } from '../../../partition/replica/partition-list.ts';
import { clusterRepairs } from '../cluster-repairs.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { Router } from '../routing/router.ts';
import { allPositions } from './queries.ts';

test.each([
  [undefined, [{ partitionId: 1, position: 7n }]],
  [1, [{ partitionId: 1, position: 7n }]],
  [2, { code: status.UNAVAILABLE }],
])('a gateway knows one partition, and its leader names %s', async (partitionCount, answer) => {
  const partition = { id: 1, number: 1, leaderStatus: async () => ({ processedPosition: 7, partitionCount }) } as Partition;
  const router = new Router(0, 1, new PartitionList([partition]));
  const context: GatewayContext = { router, repairs: clusterRepairs(() => context) } as GatewayContext;
  expect(await allPositions(context)).toMatchObject(answer);
});
