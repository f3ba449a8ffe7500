/** Tests the retentions on the log of a replica that runs. */
import { expect, test } from 'vitest';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { LogRetentions } from './log-retentions.ts';
import { ReplicaGroup } from './testing/replica-group.ts';

/** Longer than the time between two flushes of the store, in milliseconds. */
const FLUSH_MS = 40_000;

async function startAlone() {
  const group = new ReplicaGroup(1);
  await group.start(1);
  const running = group.running(1);
  const value = valueTypes.MESSAGE.codec.complete({ name: 'm', variables: JSON.stringify({ text: 'x'.repeat(4_000) }) });
  /** Fills several segments, and lets the replica delete what it may. */
  const work = async (): Promise<number> => {
    for (let ms = 0; ms < FLUSH_MS; ms += 1_000) {
      await group.settled(running.partition.submit({ valueType: 'MESSAGE', intent: 'PUBLISH', key: -1, value }));
      await group.scheduler.runFor(1_000);
    }
    return running.partition.status().firstPosition;
  };
  return { running, work };
}

test('a retention keeps the log behind its position until it is released', async () => {
  const { running, work } = await startAlone();
  const broken: number[] = [];
  let position = 1;
  const release = running.retentions.add('reader', { neededAfter: () => position, broken: (first) => broken.push(first) });
  expect(await work()).toBe(2);
  position = 50;
  const first = await work();
  expect(first).toBeGreaterThan(2);
  expect(first).toBeLessThanOrEqual(51);
  release();
  expect(await work()).toBeGreaterThan(100);
  expect(broken).toEqual([]);
});

test('a retention breaks beyond its size, and its reader hears of it', async () => {
  const { running, work } = await startAlone();
  const broken: number[] = [];
  running.retentions.add('reader', { neededAfter: () => 1, bytesMax: 50_000, broken: (first) => broken.push(first) });
  const first = await work();
  expect(first).toBeGreaterThan(2);
  expect(broken).toEqual([first]);
});

test('on a full disk, only the retentions count that do not break there', () => {
  const log = { firstPosition: 2, firstPositionWithin: () => 2 };
  const retentions = new LogRetentions();
  retentions.add('yields', { neededAfter: () => 10, breaksOnFullDisk: true });
  retentions.add('stays', { neededAfter: () => 20 });
  expect([retentions.releasedPosition(log, false), retentions.releasedPosition(log, true)]).toEqual([10, 20]);
});

test('the stored state is a snapshot at a committed position', async () => {
  const { running, work } = await startAlone();
  await work();
  const snapshot = await running.storedState();
  await snapshot.close();
  expect(snapshot.position).toBeGreaterThan(2);
  expect(snapshot.position).toBeLessThanOrEqual(running.partition.status().committedPosition);
});
