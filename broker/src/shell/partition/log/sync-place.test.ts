/** Tests when a sync may block the thread. */
import { expect, test } from 'vitest';
import type { DiskFile } from '../../platform/disk.ts';
import { turn } from '../../platform/event-loop.ts';
import { SyncPlace } from './sync-place.ts';

/** A file whose syncs take `syncMs`, and the places where they ran. */
function openFile(isOnlyPartition = () => false) {
  const world = { nowMs: 0, syncMs: 0.1, places: [] as string[] };
  const run = (place: string) => {
    world.nowMs += world.syncMs;
    world.places.push(place);
  };
  const file = { sync: async () => run('pool'), syncNow: () => run('thread') } as unknown as DiskFile;
  const clock = { nowMs: () => world.nowMs, monotonicMs: () => world.nowMs };
  const syncs = new SyncPlace(clock, 'adaptive', isOnlyPartition);
  const sync = async (count: number, bytes = 1000) => {
    world.places = [];
    for (let done = 0; done < count; done++) {
      await syncs.sync(file, bytes);
      await turn();
    }
    return new Set(world.places);
  };
  return { world, sync, syncs, file };
}

test('a sync blocks the thread only while the disk is fast', async () => {
  const { world, sync } = openFile();
  expect(await sync(16)).toEqual(new Set(['pool']));
  expect(await sync(5)).toEqual(new Set(['thread']));
  world.syncMs = 5;
  expect(await sync(1)).toEqual(new Set(['thread']));
  expect(await sync(50)).toEqual(new Set(['pool']));
});

test('single slow syncs do not move the next ones to the thread pool, but many do', async () => {
  const { world, sync } = openFile();
  await sync(32);
  for (let round = 0; round < 10; round++) {
    world.syncMs = 1;
    await sync(1);
    world.syncMs = 0.1;
    expect(await sync(9)).toEqual(new Set(['thread']));
  }
  world.syncMs = 1;
  await sync(5);
  expect(await sync(50)).toEqual(new Set(['pool']));
});

test('one sync blocks in a turn of the event loop, so that others get their turn', async () => {
  const { world, sync, syncs, file } = openFile();
  await sync(16);
  world.places = [];
  for (let done = 0; done < 3; done++) await syncs.sync(file);
  expect(world.places).toEqual(['thread', 'pool', 'pool']);
});

test('a thread without other work also waits for an ordinary disk, but not for a very slow one', async () => {
  const { world, sync } = openFile(() => true);
  world.syncMs = 5;
  expect(await sync(16)).toEqual(new Set(['pool']));
  expect(await sync(50)).toEqual(new Set(['thread']));
  world.syncMs = 50;
  expect(await sync(1)).toEqual(new Set(['thread']));
  expect(await sync(50)).toEqual(new Set(['pool']));
});

test('a large batch, and a second partition, are other work', async () => {
  let isOnlyPartition = true;
  const { world, sync } = openFile(() => isOnlyPartition);
  world.syncMs = 5;
  await sync(16);
  expect(await sync(5, 1024 * 1024)).toEqual(new Set(['pool']));
  expect(await sync(5)).toEqual(new Set(['thread']));
  isOnlyPartition = false;
  expect(await sync(5)).toEqual(new Set(['pool']));
});

test('it tells how long the syncs have needed, and the one that runs', async () => {
  const { world, sync, syncs } = openFile();
  world.syncMs = 2;
  await sync(3);
  void syncs.sync({ sync: () => new Promise(() => {}) } as DiskFile);
  world.nowMs += 7_000;
  expect(syncs.times).toEqual({ count: 3, totalMs: 6, runningMs: 7_000 });
});
