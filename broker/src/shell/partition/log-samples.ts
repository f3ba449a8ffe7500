/** Takes samples of a log, at positions that other replicas choose too, although their logs begin and end elsewhere. */
import { crc32 } from 'node:zlib';
import { scanLog } from '../log/scan.ts';
import type { Disk } from '../platform/disk.ts';
import { folderOf, generationOf } from './raft-file.ts';

/** For each power of two, the batches at its first multiple and at so many of its last ones are taken. */
const LAST_MULTIPLES = 2;

/** Returns checksums by `partition position term`. Of a damaged log it returns those before the damage. */
export async function sampleLog(disk: Disk, directory: string, partitionId: number): Promise<Record<string, number>> {
  const firsts: [string, number][] = [];
  const lasts = new Map<number, [string, number][]>();
  await scanLog(disk, folderOf(directory, 'log', generationOf(disk, directory)), ({ header, body }) => {
    const { firstPosition, lastPosition, term } = header;
    let sample: [string, number] | undefined;
    for (let step = 2; lastPosition - (lastPosition % step) >= firstPosition; step *= 2) {
      sample ??= [`${partitionId} ${firstPosition} ${term}`, crc32(body)];
      if (step >= firstPosition) firsts.push(sample);
      lasts.set(step, [...(lasts.get(step) ?? []), sample].slice(-LAST_MULTIPLES));
    }
  });
  return Object.fromEntries([...firsts, ...[...lasts.values()].flat()]);
}
