/**
 * The log in an archive: chunks of committed batches, as they are in the log. Committed batches are the same on all
 * replicas, so it does no harm that the chunks of two leaders overlap.
 */
import type { LogBatch } from '../../../partition/log/batch.ts';
import { readUint53, writeUint53 } from '../../../partition/log/bytes.ts';
import { decodeBatch, type FrameHeader } from '../../../partition/log/frame.ts';
import { ArchiveError } from '../stores/archive-store.ts';
import { type Compress, DamagedObject, getCompressed, putCompressed } from './objects.ts';
import { type PartitionPlace, partitionFolder, sortable } from './timelines.ts';

/** In front of each batch: its term (64 bits), the number of its entries and the size of its body (32 bits each). */
const BATCH_HEADER_BYTES = 16;
/** Chunks that begin in the same million of positions share a folder. */
const FOLDER_DIGITS = 10;
/** Chunks that are fetched ahead of their reader. */
const READ_AHEAD = 8;
const CHUNK_NAME = /\/(\d{16})-(\d{16})-(\d+)$/;
/** Placeholders for the header fields that only the log's segment files store. */
const NO_FRAME = { crc: 0, frameBytes: 0, flushedPosition: 0, salt: 0, previousCrc: 0, epoch: 0 } satisfies Partial<FrameHeader>;

/** What the key of a chunk says. */
export interface LogChunk {
  readonly key: string;
  readonly firstPosition: number;
  readonly lastPosition: number;
  /** The log up to `lastPosition` has all commands that are older than this. Milliseconds since 1970. */
  readonly untilMs: number;
  /** Its size in the store. */
  readonly bytes: number;
}

/** Writes consecutive batches, at least one. */
export async function putChunk(
  place: PartitionPlace,
  batches: readonly LogBatch[],
  untilMs: number,
  compress: Compress,
): Promise<LogChunk> {
  const content = Buffer.allocUnsafe(batches.reduce((sum, { body }) => sum + BATCH_HEADER_BYTES + body.length, 0));
  let at = 0;
  for (const { term, firstPosition, lastPosition, body } of batches) {
    writeUint53(content, term, at);
    content.writeUInt32LE(lastPosition - firstPosition + 1, at + 8);
    content.writeUInt32LE(body.length, at + 12);
    content.set(body, at + BATCH_HEADER_BYTES);
    at += BATCH_HEADER_BYTES + body.length;
  }
  const [firstPosition, lastPosition] = [batches[0]?.firstPosition ?? 0, batches.at(-1)?.lastPosition ?? 0];
  const key = `${keyStart(place, firstPosition)}-${sortable(lastPosition)}-${untilMs}`;
  const { bytes } = await putCompressed(place.store, key, content, compress);
  return { key, firstPosition, lastPosition, untilMs, bytes };
}

/** Lists the chunks that begin at `fromPosition` or later, by their first position. */
export async function* listChunks(place: PartitionPlace, fromPosition = 0): AsyncIterable<LogChunk> {
  for await (const { key, bytes } of place.store.list(`${partitionFolder(place)}log/`, keyStart(place, fromPosition))) {
    const name = CHUNK_NAME.exec(key);
    if (name !== null) yield { key, bytes, firstPosition: Number(name[1]), lastPosition: Number(name[2]), untilMs: Number(name[3]) };
  }
}

/** Reads all batches of a chunk, also those that only Raft needs. Rejects if it is missing or damaged. */
export async function getChunk({ store }: Pick<PartitionPlace, 'store'>, chunk: LogChunk): Promise<readonly LogBatch[]> {
  const content = await getCompressed(store, chunk.key);
  const batches: LogBatch[] = [];
  for (let at = 0, firstPosition = chunk.firstPosition; at < content.length;) {
    const [term, recordCount, bodyBytes] = [readUint53(content, at), content.readUInt32LE(at + 8), content.readUInt32LE(at + 12)];
    const header = { term, recordCount, bodyBytes, firstPosition, lastPosition: firstPosition + recordCount - 1, ...NO_FRAME };
    batches.push(decodeBatch({ header, body: content.subarray(at + BATCH_HEADER_BYTES) }));
    at += BATCH_HEADER_BYTES + bodyBytes;
    firstPosition += recordCount;
  }
  return batches;
}

/**
 * Reads the batches of `chunks` from the one with `fromPosition` to the one with `toPosition`, or to the end. Each batch comes once, in
 * order. Rejects if a position in between is missing, or if the chunks contradict each other because a clone of a broker wrote some.
 */
export async function* readLog(
  place: PartitionPlace,
  chunks: readonly LogChunk[],
  fromPosition: number,
  toPosition = Number.MAX_SAFE_INTEGER,
): AsyncIterable<LogBatch> {
  const needed: NeededChunk[] = [];
  let next = fromPosition;
  for (const chunk of chunks) {
    if (chunk.lastPosition < fromPosition || chunk.firstPosition > toPosition) continue;
    if (chunk.firstPosition > next)
      throw new ArchiveError(
        `the archive ${place.store.location} lacks positions ${next} to ${chunk.firstPosition - 1} of partition ${place.partitionId}: restore a point that \`millrace backup list\` shows`,
      );
    needed.push({ chunk, isRepeat: chunk.lastPosition < next });
    next = Math.max(next, chunk.lastPosition + 1);
  }
  let recent: LogBatch[] = [];
  let term = 0;
  next = fromPosition;
  for await (const batches of fetchAhead(place, needed)) {
    recent = recent.filter(({ lastPosition }) => lastPosition >= (batches[0]?.firstPosition ?? 0));
    const earlier = new Map(recent.map((batch) => [batch.firstPosition, batch]));
    for (const batch of batches) {
      if (batch.lastPosition < fromPosition || batch.firstPosition > toPosition) continue;
      const isRepeat = next > fromPosition && batch.firstPosition < next;
      if (isRepeat ? !isSameBatch(earlier.get(batch.firstPosition), batch) : batch.term < term) throw twoPasts(place, batch);
      if (isRepeat) continue;
      [next, term] = [batch.lastPosition + 1, batch.term];
      recent.push(batch);
      yield batch;
    }
  }
}

export function isSameBatch(one: LogBatch | undefined, other: LogBatch): boolean {
  return one?.term === other.term && Buffer.compare(one.body, other.body) === 0;
}

interface NeededChunk {
  readonly chunk: LogChunk;
  /** Earlier chunks have all its positions. It is only compared, so its damage does no harm. */
  readonly isRepeat: boolean;
}

async function* fetchAhead(place: PartitionPlace, needed: readonly NeededChunk[]): AsyncIterable<readonly LogBatch[]> {
  const fetch = ({ chunk, isRepeat }: NeededChunk): Promise<readonly LogBatch[]> =>
    getChunk(place, chunk).catch((error: unknown) => {
      if (isRepeat && error instanceof DamagedObject) return [];
      throw error;
    });
  const fetched: Promise<readonly LogBatch[]>[] = [];
  for (let asked = 0; asked < needed.length || fetched.length > 0;) {
    for (; asked < needed.length && fetched.length < READ_AHEAD; asked++) {
      fetched.push(fetch(needed[asked] as NeededChunk));
      // Avoids an unhandled rejection. The error is thrown when the reader reaches this chunk.
      fetched.at(-1)?.catch(() => undefined);
    }
    yield (await fetched.shift()) ?? [];
  }
}

function twoPasts({ store, partitionId }: PartitionPlace, { firstPosition }: LogBatch): ArchiveError {
  return new ArchiveError(
    `the archive ${store.location} has two pasts of partition ${partitionId} from position ${firstPosition} on, because a copy of a broker has written to it: restore an earlier time with --to. If the cluster runs, stop the copy and choose a new --archive`,
  );
}

function keyStart(place: PartitionPlace, firstPosition: number): string {
  const first = sortable(firstPosition);
  return `${partitionFolder(place)}log/${first.slice(0, FOLDER_DIGITS)}/${first}`;
}
