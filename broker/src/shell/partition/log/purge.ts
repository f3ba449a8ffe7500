/**
 * Removes all bytes of the batches before a position from the files of a log, so that erased data is really gone. An ordinary deletion
 * leaves them in three places: in the segment file that contains that position, in spare files that wait to be reused, and after the last
 * batch ("frame") of segments whose files were reused.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { DiskFile } from '../../platform/disk.ts';
import { turn } from '../../platform/event-loop.ts';
import { findBatchEnd } from './batch-end.ts';
import { FRAME_HEADER_BYTES } from './frame.ts';
import type { Log } from './log.ts';
import { diskFailure, type LogProblem, refused } from './problem.ts';
import { emptySegment, encodeSegmentHeader, SEGMENT_HEADER_BYTES, type Segment } from './segment.ts';

/** The shortened first segment, until it is complete. */
const UNFINISHED_NAME = 'shortened.part';
/** Bytes that are read and written before other work gets a turn: about 1 ms. */
const PIECE_BYTES = 1024 * 1024;

/**
 * Whether the log is still open and has not been truncated. Only then are the "sealed" segments, those from before the purge, unchanged.
 */
type IsCurrent = () => boolean;

/**
 * Afterwards the log begins with the batch that has `position`, or later. That position must be durable. The log goes on
 * meanwhile. After a problem or a crash it has lost nothing after the position, and the call can be repeated.
 */
export async function purgeBefore(log: Log, position: number): Promise<LogProblem | undefined> {
  const { generation } = log;
  const isCurrent: IsCurrent = () => log.failure === undefined && log.generation === generation;
  const sealed = await log.seal();
  if (isProblem(sealed)) return sealed;
  const deleted = await log.deleteBefore(position);
  if (isProblem(deleted)) return deleted;
  try {
    if (isCurrent()) log.disk.remove(`${log.directory}/${UNFINISHED_NAME}`);
    for (const segment of sealed) {
      if (segment.isDeleted || !isCurrent()) continue;
      const problem = await (segment.firstPosition < position
        ? shorten(log, segment, position, isCurrent)
        : clearEnd(log, segment, isCurrent));
      if (problem !== undefined) return problem;
    }
  } catch (error) {
    return diskFailure(`purge the log in ${log.directory}`, error);
  }
  return isCurrent() ? undefined : refused('the log has changed meanwhile');
}

/** Overwrites what lies after the last frame with zeros. */
async function clearEnd(log: Log, segment: Segment, isCurrent: IsCurrent): Promise<undefined> {
  const file = log.disk.open(`${log.directory}/${segment.name}`, 'write');
  try {
    const zeros = Buffer.alloc(PIECE_BYTES);
    const sizeBytes = file.sizeBytes();
    for (let at = segment.endOffset; at < sizeBytes && isCurrent(); at += PIECE_BYTES) {
      file.writeAt(zeros.subarray(0, Math.min(PIECE_BYTES, sizeBytes - at)), at);
      await turn();
    }
    await file.sync();
  } finally {
    file.close();
  }
}

/** Replaces the first segment by a copy of its frames from the one with `position` on. A frame does not depend on its offset. */
async function shorten(log: Log, former: Segment, position: number, isCurrent: IsCurrent): Promise<LogProblem | undefined> {
  const { disk, directory } = log;
  const reader = log.readFrom(position);
  const read = reader.next(1);
  reader.close();
  if (isProblem(read)) return read;
  const firstPosition = read?.batches[0]?.firstPosition;
  if (firstPosition === undefined) return refused(`position ${position} is not durable yet`);
  const before = findBatchEnd(disk, directory, former, firstPosition - 1);
  if (isProblem(before)) return before;
  const cutBytes = before.offset - SEGMENT_HEADER_BYTES;
  const endOffset = former.endOffset - cutBytes;
  const header = { ...former, firstPosition, seedCrc: before.crc, previousTerm: before.term, epoch: log.epoch };
  const segment: Segment = {
    ...emptySegment({ ...header, segmentBytes: endOffset + FRAME_HEADER_BYTES }),
    lastPosition: former.lastPosition,
    endOffset,
    flushedOffset: endOffset,
    index: former.index.filter((place) => place.position >= firstPosition).map((place) => ({ ...place, offset: place.offset - cutBytes })),
  };
  const path = `${directory}/${UNFINISHED_NAME}`;
  const source = disk.open(`${directory}/${former.name}`, 'read');
  try {
    await writeCopy(disk.open(path, 'create'), segment, (piece, at) => source.readAt(piece, at + cutBytes));
    return await log.replaceFirst(segment, path, isCurrent);
  } finally {
    source.close();
    if (log.failure === undefined) disk.remove(path);
  }
}

async function writeCopy(file: DiskFile, segment: Segment, read: (piece: Uint8Array, at: number) => number): Promise<void> {
  try {
    file.writeAt(encodeSegmentHeader(segment), 0);
    const memory = Buffer.allocUnsafeSlow(PIECE_BYTES);
    for (let at = SEGMENT_HEADER_BYTES; at < segment.endOffset; at += PIECE_BYTES) {
      const piece = memory.subarray(0, Math.min(PIECE_BYTES, segment.endOffset - at));
      if (read(piece, at) < piece.length) throw new Error(`${segment.name} ends early`);
      file.writeAt(piece, at);
      await turn();
    }
    file.writeAt(Buffer.alloc(FRAME_HEADER_BYTES), segment.endOffset);
    await file.sync();
  } finally {
    file.close();
  }
}
