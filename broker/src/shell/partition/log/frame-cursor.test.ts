/** Tests how much of a segment a reader loads. */
import { expect, test } from 'vitest';
import { isProblem } from '../../../core/protocol/problem.ts';
import { createSimDisk } from '../../platform/simulated/sim-disk.ts';
import { fill, OPTIONS, openOn } from './simulated-log.suite.ts';

const LOG_BYTES = 4_200_000;

test.each([3_000, 30_000, 100_000, 140_000, 300_000])('frames of %i bytes are loaded little more than once', async (frameBytes) => {
  const disk = createSimDisk();
  const log = await openOn(disk, { ...OPTIONS, segmentBytes: 8 * 1024 * 1024 });
  await fill(log, LOG_BYTES / frameBytes, frameBytes);
  let loadedBytes = 0;
  disk.plan = ({ kind, lengthBytes }) => {
    if (kind === 'read') loadedBytes += lengthBytes;
    return null;
  };
  const read = log.readFrom(1).next(Number.POSITIVE_INFINITY);
  expect(isProblem(read) ? read : read?.batches.length).toBe(LOG_BYTES / frameBytes);
  expect(loadedBytes).toBeGreaterThan(LOG_BYTES);
  expect(loadedBytes).toBeLessThan(1.15 * LOG_BYTES);
});
