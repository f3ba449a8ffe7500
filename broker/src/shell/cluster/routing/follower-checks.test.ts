/** Commands that are judged by the history, at a member whose replica is behind the leader. */
import { expect, test } from 'vitest';
import { wireKey } from '../../../core/protocol/key.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import type { QueryOptions, ReadModel } from '../../downstream/read-model/queries.ts';
import { refusalOfTarget } from '../../gateway/service/authorization/command-limits.ts';
import { clusterRepairs } from '../../gateway/service/cluster-repairs.ts';
import type { GatewayContext } from '../../gateway/service/context/gateway-context.ts';
import { FakePartition } from '../../gateway/service/testing/fake-partition.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import type { ProxyParts } from './command-sender.ts';
import { PartitionProxy } from './partition-proxy.ts';
import { decodeReadRequest, readForMember } from './remote-records.ts';

function replicaAt(role: 'leader' | 'follower', processedPosition: number): FakePartition {
  const replica = new FakePartition(1);
  const status = { ...replica.status(), role, processedPosition };
  return Object.assign(replica, { status: () => status });
}

function followerBehind(): { partition: PartitionProxy; requests: Uint8Array[] } {
  const requests: Uint8Array[] = [];
  const request = (_to: string, _topic: string, payload: Uint8Array): Promise<Uint8Array> => {
    requests.push(payload);
    return readForMember(replicaAt('leader', 9), decodeReadRequest(payload), new AbortController().signal);
  };
  const partition = new PartitionProxy(1, 0, {
    peers: { id: '1', request },
    leaders: { leaderOf: () => '0', onChange: () => () => undefined },
    platform: createSimPlatform(createSimScheduler(createSeededRandom(1)), createSeededRandom(2)),
  } as unknown as ProxyParts);
  partition.setLocal(replicaAt('follower', 5));
  return { partition, requests };
}

test('a repair waits for what the leader has processed', async () => {
  const { partition } = followerBehind();
  const repairs = clusterRepairs(() => ({ router: { ofKey: () => partition } }) as unknown as GatewayContext);
  expect(await repairs.processedPosition(wireKey(1, 3))).toEqual({ partitionId: 1, position: 9n });
});

test.each([
  { createdAt: 4n, isAllowed: true, asked: 0 },
  { createdAt: 8n, isAllowed: true, asked: 1 },
  { createdAt: 12n, isAllowed: false, asked: 1 },
])('rules with processes find a job of position $createdAt: $isAllowed', async ({ createdAt, isAllowed, asked }) => {
  const { partition, requests } = followerBehind();
  const get = async (_collection: string, _key: string, { after = [] }: QueryOptions): Promise<object> => ({
    item: after.some(({ position }) => position >= createdAt) ? {} : undefined,
  });
  const command = { valueType: 'JOB', intent: 'COMPLETE', key: 3, value: valueTypes.JOB.codec.complete({}) } as const;
  const refusal = await refusalOfTarget({ partition, command }, [{ processIds: ['order'] }], { get } as unknown as ReadModel);
  expect([refusal === undefined, requests.length]).toEqual([isAllowed, asked]);
});
