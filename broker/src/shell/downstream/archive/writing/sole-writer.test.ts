/** A leader whose store is not that of the other partitions. */
import { expect, test } from 'vitest';
import { ReplicaGroup } from '../../../partition/replica/testing/replica-group.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimPlatform } from '../../../platform/simulated/sim-platform.ts';
import { putMark } from '../format/marks.ts';
import { compressAtOnce } from '../testing/sim-store.ts';
import { IDENTITY, WrittenArchive } from '../testing/written-archive.ts';
import { PartitionArchiver } from './partition-archiver.ts';

const DAY_MS = 86_400_000;

test('status and backup name a partition that the store lacks, until it is there', async () => {
  const [group, archive] = [new ReplicaGroup(1), new WrittenArchive()];
  await group.start(1);
  const platform = createSimPlatform(group.scheduler, createSeededRandom(1));
  const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
  const settings = { baseIntervalMs: DAY_MS, keepLogMs: DAY_MS, keepBasesMs: DAY_MS, backlogBytesMax: 1 << 30 };
  const cluster = { clusterId: 0, firstPartitionCount: 2, build: 'test', identity: () => IDENTITY };
  const parts = { ...cluster, platform, log, settings, store: archive.store, compress: compressAtOnce };
  const archiver = new PartitionArchiver(parts, group.running(1));
  await group.scheduler.runFor(15_000);
  const timeMs = platform.clock.nowMs() - 2_000;
  const lacks = { problem: expect.stringContaining('lacks partition 2') };
  expect([archiver.status(), await archiver.confirmShared(timeMs, 2)]).toMatchObject([lacks, lacks]);
  // A folder that was shared once has older objects.
  await Promise.all([archive.base(2, 2), archive.chunk(2, 2, 5)]);
  expect(await archiver.confirmShared(timeMs, 2)).toEqual(lacks);
  await putMark(archive.place(2), { position: 5, untilMs: timeMs, partitionCount: 2 });
  await group.scheduler.runFor(6_000);
  expect([archiver.status().problem, await archiver.confirmShared(timeMs, 2)]).toEqual(['', undefined]);
});
