/** Reads and verifies a log folder for the command line. It changes nothing. */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Disk } from '../../platform/disk.ts';
import type { LogBatch } from './batch.ts';
import { decodeBatch } from './frame.ts';
import { type LogDamage, type LogProblem, refused } from './problem.ts';
import { scanLog } from './scan.ts';

/** One verified segment. */
export interface SegmentReport {
  readonly name: string;
  readonly firstPosition: number;
  readonly lastPosition: number;
  readonly frames: number;
  readonly records: number;
  readonly usedBytes: number;
}

/** The result of a verification. */
export interface LogReport {
  readonly segments: readonly SegmentReport[];
  /** Files that no longer belong to the log. The next start removes them. */
  readonly leftovers: readonly string[];
  readonly flushedPosition: number;
  /** Valid copies of the log's meta record: 2, or 1 after a crash during a write. */
  readonly soundSlots: number;
  /** An incomplete write at the end, which is normal after a crash. */
  readonly torn: LogDamage | null;
  /** Why a broker cannot open this log; undefined when it can. */
  readonly refusal: LogProblem | undefined;
}

/** Verifies every segment, frame and meta slot of a log folder. No broker may use the folder. */
export function verifyLog(disk: Disk, directory: string): Promise<LogReport> {
  return readLog(disk, directory, () => {});
}

/**
 * Calls `visit` with every valid batch from a position on, then reports like {@link verifyLog}. No
 * broker may use the folder.
 */
export async function readLog(disk: Disk, directory: string, visit: (batch: LogBatch) => void, fromPosition = 0): Promise<LogReport> {
  const segments = new Map<string, SegmentReport>();
  const found = await scanLog(disk, directory, (frame, segment) => {
    const { recordCount, lastPosition, frameBytes } = frame.header;
    const known = segments.get(segment.name) ?? { frames: 0, records: 0, usedBytes: 0 };
    segments.set(segment.name, {
      name: segment.name,
      firstPosition: segment.firstPosition,
      lastPosition,
      frames: known.frames + 1,
      records: known.records + recordCount,
      usedBytes: known.usedBytes + frameBytes,
    });
    if (lastPosition >= fromPosition) visit(decodeBatch(frame, fromPosition));
  });
  const report = { segments: [...segments.values()], leftovers: [], flushedPosition: 0, soundSlots: 0, torn: null, refusal: undefined };
  if (found === undefined) return { ...report, refusal: refused(`the folder ${directory} has no log`) };
  if (isProblem(found)) return { ...report, refusal: found };
  const { leftovers, flushedPosition, torn, slots } = found;
  return { ...report, leftovers, flushedPosition, torn, soundSlots: slots.soundSlots };
}
