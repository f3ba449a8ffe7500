/**
 * Finds where the archived log of a partition ends, so that a new leader can go on from there, and checks that it matches the leader's log.
 * The archive holds the log in chunks, and a mark (a small document) points at a recent chunk. A fork is the position from which the
 * archived log differs from the leader's, because a clone of a broker has written it.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { LogBatch } from '../../../partition/log/batch.ts';
import { type CommittedLog, readCommitted } from '../../../partition/replica/records/record-reader.ts';
import { runsOf } from '../catalogue.ts';
import { AnotherPast, type Fork } from '../format/disputes.ts';
import { getChunk, isSameBatch, type LogChunk, listChunks } from '../format/log-chunks.ts';
import { type Counted, getMark, type Mark } from '../format/marks.ts';
import { DamagedObject } from '../format/objects.ts';
import type { PartitionPlace } from '../format/timelines.ts';
import { ArchiveError } from '../stores/archive-store.ts';
import { hasRecords, timeOf } from './batch-times.ts';

/** Bytes of the leader's log that are searched for its first record after a fork. Only Raft's own entries can precede that record. */
const FORK_BYTES = 64 * 1024;

export interface ArchiveEnd extends Required<Omit<Mark, 'partitionCount' | 'formerCount' | 'deletion' | 'settings'>> {
  /** The last count of partitions that is known, and a lower one before it. */
  readonly counts?: readonly (Counted | undefined)[] | undefined;
}

/** Resolves with undefined if the archive has no log of the partition. Rejects if its log differs from `committed`. */
export async function findArchiveEnd(place: PartitionPlace, committed: CommittedLog): Promise<ArchiveEnd | undefined> {
  const mark = await getMark(place);
  const newest = await chunksFrom(place, mark?.chunkPosition ?? 0);
  const isMarked = mark !== undefined && newest[0]?.firstPosition === mark.chunkPosition;
  const runs = runsOf(isMarked || mark === undefined ? newest : await chunksFrom(place, 0), [], mark === undefined ? [] : [mark]);
  const run = runs.at(-1);
  const last = run?.chunks.find(({ lastPosition }) => lastPosition === run.lastPosition);
  if (run === undefined || last === undefined) return undefined;
  try {
    await checkSamePast(place, last, committed);
  } catch (error) {
    // Delete the damaged chunk. The next try uploads it again or, if the log is gone, leaves a gap and takes a full backup.
    if (error instanceof DamagedObject) await place.store.delete([last.key]);
    throw error;
  }
  const runPosition = isMarked && runs.length === 1 ? (mark.runPosition ?? run.firstPosition) : run.firstPosition;
  const restorableMs = mark?.restorableMs ?? 0;
  const counts = mark && [{ partitionCount: mark.partitionCount, untilMs: run.untilMs }, mark.formerCount];
  return { position: run.lastPosition, untilMs: run.untilMs, chunkPosition: last.firstPosition, runPosition, restorableMs, counts };
}

async function chunksFrom(place: PartitionPlace, position: number): Promise<readonly LogChunk[]> {
  const chunks: LogChunk[] = [];
  for await (const chunk of listChunks(place, position)) chunks.push(chunk);
  return chunks;
}

/** Finds the first chunk from `fromPosition` on that differs from this broker's log. Resolves with undefined if there is none. */
export async function findFork(place: PartitionPlace, fromPosition: number, committed: CommittedLog): Promise<Fork | undefined> {
  for await (const chunk of listChunks(place, fromPosition)) {
    try {
      await checkSamePast(place, chunk, committed);
    } catch (error) {
      if (error instanceof DamagedObject) continue;
      if (!(error instanceof AnotherPast)) throw error;
      const reader = readCommitted(committed, Math.max(chunk.firstPosition, committed.log.firstPosition));
      const read = reader.next(FORK_BYTES);
      reader.close();
      // From the fork on, the archive has the other writer's commands and lacks this broker's. So the earlier of the two times counts.
      const pasts = [isProblem(read) ? [] : (read?.batches ?? []), await getChunk(place, chunk)];
      const firstMs = Math.min(chunk.untilMs, ...pasts.map(firstTimeOf));
      return { position: chunk.firstPosition, sharedMs: firstMs - 1 };
    }
  }
  return undefined;
}

function firstTimeOf(batches: readonly LogBatch[]): number {
  try {
    return timeOf(batches.find(hasRecords), 'first') ?? Infinity;
  } catch {
    // A clone with another build may write records that this one cannot read. Then no time is known to be safe.
    return 0;
  }
}

/**
 * Rejects with `AnotherPast` if the last batch of a chunk is not in this broker's log. A leader has all committed batches, so if it lacks
 * an archived one, its data is an old copy or was recovered by force, or a clone has written.
 */
export async function checkSamePast(place: PartitionPlace, chunk: LogChunk, committed: CommittedLog): Promise<void> {
  const archived = (await getChunk(place, chunk)).at(-1);
  if (archived === undefined || archived.firstPosition < committed.log.firstPosition) return;
  const reader = readCommitted(committed, archived.firstPosition);
  const read = reader.next(1);
  reader.close();
  if (isProblem(read)) throw new ArchiveError(read.problem);
  const own = read?.batches[0];
  if (isSameBatch(own, archived)) return;
  throw new AnotherPast(
    `the archive ${place.store.location} has another past of partition ${place.partitionId}: its position ${archived.lastPosition} ${own === undefined ? 'is beyond' : 'differs from'} the log of this broker. If the data is an old copy, use \`millrace restore\`. If a copy of this broker has run, stop it; then, and after \`millrace recover\`, choose a new --archive`,
  );
}
