/** Opens, fills and reads a log on a simulated disk, for tests. */
import { expect } from 'vitest';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Platform } from '../../platform/platform.ts';
import { createSeededRandom, type Random } from '../../platform/random.ts';
import type { SimDisk } from '../../platform/simulated/sim-disk.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import type { Log } from './log.ts';
import { type LogOptions, openLog } from './open-log.ts';
import type { LogReader } from './reader.ts';

/** Small segments, so that a test has several. */
export const OPTIONS: LogOptions = { directory: '/log', segmentBytes: 8192 };

export function machine(disk: SimDisk, random: Random = createSeededRandom(1)): Platform {
  return createSimPlatform(createSimScheduler(random), random, { foundDisk: disk });
}

export async function openOn(disk: SimDisk, options: LogOptions = OPTIONS): Promise<Log> {
  const opened = await openLog(machine(disk), options);
  if (isProblem(opened)) throw new Error(opened.problem);
  return opened.log;
}

export function text(position: number, bytes = 200): string {
  return `entry ${position} `.padEnd(bytes, '-');
}

/** Appends single entries up to a position and syncs. */
export async function fill(log: Log, upTo: number, bytes = 200): Promise<void> {
  for (let position = log.lastPosition + 1; position <= upTo; position++) {
    expect(log.append([{ position, bytes: Buffer.from(text(position, bytes)) }], 3)).toBeUndefined();
  }
  expect(await log.sync()).toBeUndefined();
}

/** Returns the positions of all that the reader can read now. */
export function drain(reader: LogReader, bytesMax = 1000): number[] {
  const positions: number[] = [];
  for (let read = reader.next(bytesMax); read; read = reader.next(bytesMax)) {
    if (isProblem(read)) throw new Error(read.problem);
    for (const { entries } of read.batches) positions.push(...entries.map((entry) => entry.position));
  }
  return positions;
}

export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, index) => from + index);
}
