/** Replicas whose disks have gone back in time. `test/simulation/operations` does it with whole brokers. */
import { expect, test } from 'vitest';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { ReplicaGroup } from './testing/replica-group.ts';

const value = valueTypes.MESSAGE.codec.complete({ name: 'm', timeToLive: 86_400_000, variables: `{"a":"${'x'.repeat(2_000)}"}` });
const publish: AnyCommand = { valueType: 'MESSAGE', intent: 'PUBLISH', key: -1, value };

async function started(size: number): Promise<ReplicaGroup> {
  const group = new ReplicaGroup(size);
  for (const id of group.ids) await group.start(id);
  await work(group, 2);
  return group;
}

async function work(group: ReplicaGroup, count: number): Promise<void> {
  const leader = await group.leader();
  for (let done = 0; done < count; done++) expect(await group.settled(group.partition(leader).submit(publish))).toHaveProperty('record');
  await group.scheduler.runFor(300);
}

async function rolledBackFollower(size: number): Promise<{ readonly group: ReplicaGroup; readonly follower: number }> {
  const group = await started(size);
  const follower = group.ids.find((id) => !group.leaders().includes(id)) ?? 0;
  const rollBack = group.snapshot(follower);
  await work(group, 3);
  group.kill(follower, false);
  rollBack();
  await group.start(follower);
  await group.scheduler.runFor(5_000);
  return { group, follower };
}

test('a follower that has lost what it has acknowledged stops, and says why', async () => {
  const { group, follower } = await rolledBackFollower(3);
  expect(group.partition(follower).status().reason).toMatch(/it has acknowledged position \d+, but its log ends at \d+/);
  await work(group, 1);
});

test('one of two replicas catches up instead, because the other could not replace it', async () => {
  const { group } = await rolledBackFollower(2);
  await work(group, 1);
  const hashes = await Promise.all(group.ids.map((id) => group.partition(id).stateHash()));
  expect(hashes[0]).toEqual(hashes[1]);
});

/** Restores two replicas from older copies than the third, and lets them work without it. */
async function restoredWithoutThird(count: number): Promise<ReplicaGroup> {
  const group = await started(3);
  const rollBacks = [1, 2].map((id) => group.snapshot(id));
  await work(group, 8);
  await group.scheduler.runFor(6_000);
  await group.settled(group.running(3).close());
  for (const id of group.ids) group.kill(id);
  for (const rollBack of rollBacks) rollBack();
  for (const id of [1, 2]) await group.start(id);
  await work(group, count);
  return group;
}

test('a replica with entries of another future stops, and its leader goes on', async () => {
  const group = await restoredWithoutThird(1);
  await group.start(3);
  await group.scheduler.runFor(3_000);
  expect(group.partition(3).status().reason).toContain('that its leader does not have');
  await work(group, 1);
});

test('when the leader no longer has the entries to compare, a snapshot does not delete them', async () => {
  const group = await restoredWithoutThird(1);
  for (let round = 0; round < 8; round++) {
    await work(group, 10);
    await group.scheduler.runFor(5_000);
  }
  await group.start(3);
  await group.scheduler.runFor(3_000);
  expect(group.partition(3).status()).toMatchObject({ role: 'follower', health: 'healthy' });
  expect(group.disk(3).list('/partition/set-aside-1/log')).not.toEqual([]);
});

test('a Raft file that has lost the record of a snapshot is damaged, and the newer folders stay', async () => {
  const group = await started(1);
  group.kill(1);
  group.disk(1).rename('/partition/log', '/partition/log-1');
  await expect(group.start(1)).rejects.toThrow('raft is damaged');
  expect(group.disk(1).list('/partition/log-1')).not.toEqual([]);
});
