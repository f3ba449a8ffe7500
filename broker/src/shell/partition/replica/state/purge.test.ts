/** When the replicas of a partition purge their logs after an erasure. */
import { expect, test } from 'vitest';
import { PURGE_START_MS_MAX } from '../../../../core/engine/state/erasures.ts';
import { REQUEST_KEPT_MS } from '../../../../core/engine/state/requests.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { ReplicaGroup } from '../testing/replica-group.ts';

/** Two batches of the store, in milliseconds. */
const POLL_MS = 11_000;

async function erase(group: ReplicaGroup, rewritesHistory = true): Promise<number> {
  const value = valueTypes.HISTORY_DELETION.codec.complete({ rewritesHistory });
  const leader = group.partition(await group.leader());
  const answer = await group.settled(leader.submit({ valueType: 'HISTORY_DELETION', intent: 'ERASE', key: -1, value }));
  if (answer.kind !== 'record') throw new Error(answer.reason);
  return answer.record.sourcePosition;
}

async function alone(): Promise<ReplicaGroup> {
  const group = new ReplicaGroup(1);
  await group.start(1);
  // The first command shares its batch with the settings. This one needs no purge.
  await erase(group, false);
  await group.scheduler.runFor(POLL_MS);
  return group;
}

const purges = (group: ReplicaGroup): number => group.messages.filter((text) => text.includes('erased data was removed')).length;

test('an idle replica purges in time, not before requests are forgotten, and once', async () => {
  const group = await alone();
  const position = await erase(group);
  await group.scheduler.runFor(REQUEST_KEPT_MS);
  expect(purges(group)).toBe(0);
  group.kill(1);
  await group.start(1);
  await group.scheduler.runFor(PURGE_START_MS_MAX - REQUEST_KEPT_MS);
  expect([purges(group), group.partition(1).status().firstPosition]).toEqual([1, position]);
  await group.settled(group.running(1).close());
  await group.start(1);
  await group.scheduler.runFor(POLL_MS);
  expect([purges(group), group.partition(1).status().health]).toEqual([1, 'healthy']);
});

test('further erasures do not put a purge off, and share theirs', async () => {
  const group = await alone();
  const first = await erase(group);
  for (let ms = 0; ms < PURGE_START_MS_MAX + POLL_MS; ms += 20_000) {
    await group.scheduler.runFor(20_000);
    await erase(group);
  }
  expect(group.partition(1).status().firstPosition).toBeGreaterThanOrEqual(first);
  expect(purges(group)).toBeLessThanOrEqual(2);
});

test('a reader that needs the log keeps it, and is named', async () => {
  const group = await alone();
  const release = group.running(1).retentions.add('archive', { neededAfter: () => 1 });
  const position = await erase(group);
  await group.scheduler.runFor(PURGE_START_MS_MAX);
  expect(group.messages.filter((text) => text.includes('erased'))).toEqual([expect.stringContaining('kept for its archive')]);
  release();
  await group.scheduler.runFor(POLL_MS);
  expect(group.partition(1).status().firstPosition).toBe(position);
});
