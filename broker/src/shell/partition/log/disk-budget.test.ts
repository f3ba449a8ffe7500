/** Tests that the logs of a broker fit onto small disks, however many partitions there are. */
import { expect, test } from 'vitest';
import { createSimDisk } from '../../platform/simulated/sim-disk.ts';
import { reserveBytesFor, segmentBytesFor } from './disk-budget.ts';
import { openLog } from './open-log.ts';
import { machine } from './simulated-log.suite.ts';

const MIB = 1024 * 1024;

test.each([
  [1_000_000, 1, 16],
  [1_000_000, 3, 16],
  [1_000_000, 63, 16],
  [20_480, 1, 16],
  [20_480, 63, 10],
  [1024, 1, 16],
  [256, 1, 8],
  [1024, 3, 10],
  [1024, 63, 1],
])('a disk of %i MiB with %i partitions has segments of %i MiB', (totalMib, partitions, segmentMib) => {
  expect(Math.floor(segmentBytesFor({ totalBytes: totalMib * MIB }, partitions) / MIB)).toBe(segmentMib);
});

test.each([1, 3, 63])('%i logs and the reserve need at most a quarter of a disk of 1 GiB', (partitions) => {
  const space = { totalBytes: 1024 * MIB };
  expect(3 * partitions * segmentBytesFor(space, partitions) + reserveBytesFor(space)).toBeLessThan(space.totalBytes / 4 + 1);
});

test('twelve logs share a disk of 64 MiB, and each can begin its next segment', async () => {
  const disk = createSimDisk({ capacityBytes: 64 * MIB });
  const platform = machine(disk);
  const segmentBytes = segmentBytesFor(disk.space('/'), 12);
  for (let partition = 1; partition <= 12; partition++) {
    const opened = await openLog(platform, { directory: `/${partition}`, segmentBytes });
    if (!('log' in opened)) throw new Error(opened.problem);
    const { log } = opened;
    for (let position = 1; position <= 4; position++) expect(log.append([{ position, bytes: Buffer.alloc(300_000) }])).toBeUndefined();
    expect(await log.sync()).toBeUndefined();
    expect(log.hasNextSegment).toBe(true);
  }
  expect(disk.space('/').freeBytes).toBeGreaterThan(reserveBytesFor(disk.space('/')));
});
