/** Scans logs that are larger than the memory which a scan reads into. */
import { expect, test } from 'vitest';
import { isProblem } from '../../../core/protocol/problem.ts';
import { createSimDisk } from '../../platform/simulated/sim-disk.ts';
import type { LogBatch } from './batch.ts';
import { openLog } from './open-log.ts';
import { scanLog } from './scan.ts';
import { machine } from './simulated-log.suite.ts';
import { readLog } from './verify-log.ts';

const KIB = 1024;
/** One of them is larger than a read. */
const ENTRY_BYTES = [300 * KIB, 500 * KIB, 400 * KIB, 1500 * KIB, 10, 700 * KIB, 600 * KIB];

test('a scan finds all batches, and a reader may keep them', async () => {
  const platform = machine(createSimDisk());
  const opened = await openLog(platform, { directory: '/log', segmentBytes: 8 * KIB * KIB });
  if (isProblem(opened)) throw new Error(opened.problem);
  const entries = ENTRY_BYTES.map((bytes, index) => ({ position: index + 1, bytes: Buffer.alloc(bytes, index + 1) }));
  for (const entry of entries) expect(opened.log.append([entry])).toBeUndefined();
  await opened.log.close();

  expect(await scanLog(platform.disk, '/log')).toMatchObject({ lastPosition: entries.length, torn: null });
  const kept: LogBatch[] = [];
  await readLog(platform.disk, '/log', (batch) => kept.push(batch));
  const found = kept.flatMap((batch) => batch.entries);
  expect(entries.map(({ bytes }, index) => bytes.equals(found[index]?.bytes ?? Buffer.alloc(0)))).toEqual(entries.map(() => true));
});
