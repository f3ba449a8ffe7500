/**
 * Takes checksums of a few batches of a log, to tell whether two replicas without a cluster identity belong to the same cluster. The
 * samples lie at multiples of powers of two, so that replicas choose common positions although their logs begin and end elsewhere.
 */
import { crc32 } from 'node:zlib';
import { BatchReader } from '../../../../core/protocol/batch-codec.ts';
import type { Entry } from '../../../../core/raft/types.ts';
import type { Disk } from '../../../platform/disk.ts';
import { scanLog } from '../../log/scan.ts';
import { entryOf } from './raft-entries.ts';
import { folderOf, generationOf } from './raft-file.ts';

/** For each power of two, the batches at its first multiple and at so many of its last ones are taken. */
const LAST_MULTIPLES = 2;

interface Sample {
  /** A multiple that the batch covers. */
  readonly position: number;
  readonly term: number;
  readonly checksum: number;
}

/**
 * Returns checksums by `partition position term`. A committed batch is the same on all replicas whatever their terms are, so
 * it also has a key without the term, and two clusters differ there even if they never had the same term. Of a damaged log it returns
 * those before the damage.
 */
export async function sampleLog(disk: Disk, directory: string, partitionId: number): Promise<Record<string, number>> {
  const firsts: Sample[] = [];
  const lasts = new Map<number, Sample[]>();
  let committedPosition = 0;
  await scanLog(disk, folderOf(directory, 'log', generationOf(disk, directory)), ({ header, body }) => {
    const { firstPosition, lastPosition, term } = header;
    committedPosition = Math.max(committedPosition, sourceOf(entryOf({ term, firstPosition, lastPosition, body, entries: [] })));
    let checksum: number | undefined;
    for (let step = 2; lastPosition - (lastPosition % step) >= firstPosition; step *= 2) {
      checksum ??= crc32(body);
      if (step >= firstPosition) firsts.push({ position: step, term, checksum });
      const sample = { position: lastPosition - (lastPosition % step), term, checksum };
      lasts.set(step, [...(lasts.get(step) ?? []), sample].slice(-LAST_MULTIPLES));
    }
  });
  const samples: Record<string, number> = {};
  for (const { position, term, checksum } of [...firsts, ...[...lasts.values()].flat()]) {
    samples[`${partitionId} ${position} ${term}`] = checksum;
    if (position <= committedPosition) samples[`${partitionId} ${position}`] = checksum;
  }
  return samples;
}

/** The command that the first record of an entry follows from; -1 for none. A command is processed only when it is committed. */
function sourceOf({ kind, bytes }: Entry): number {
  if (kind !== 'records' || bytes.length === 0) return -1;
  const reader = new BatchReader(bytes);
  return reader.next() ? reader.record().sourcePosition : -1;
}
