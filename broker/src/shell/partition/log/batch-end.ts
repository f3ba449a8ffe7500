/**
 * Finds where a batch ends in a segment file of the log, because the log can be cut only between batches. Each batch is stored as one
 * "frame", which repeats the checksum of the frame before, so whoever continues at the cut needs that checksum too.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Disk } from '../../platform/disk.ts';
import { FrameCursor } from './frame-cursor.ts';
import { type LogProblem, refused } from './problem.ts';
import { placeBefore, SEGMENT_HEADER_BYTES, type Segment } from './segment.ts';

/**
 * The end of a batch: the offset and the `previousCrc` of the next frame, and the term of the
 * batch.
 */
export interface BatchEnd {
  readonly offset: number;
  readonly crc: number;
  readonly term: number;
}

/**
 * Finds the end of the batch whose last position is `position`. Throws when the disk fails or the
 * frames are damaged.
 */
export function findBatchEnd(disk: Disk, directory: string, segment: Segment, position: number): BatchEnd | LogProblem {
  if (position === segment.firstPosition - 1) return { offset: SEGMENT_HEADER_BYTES, crc: segment.seedCrc, term: segment.previousTerm };
  const start = placeBefore(segment, position);
  const file = disk.open(`${directory}/${segment.name}`, 'read');
  try {
    const cursor = new FrameCursor(file, start.offset);
    let { previousCrc, position: firstPosition } = start;
    for (;;) {
      const frame = cursor.next({ firstPosition, previousCrc, salt: segment.salt }, segment.endOffset);
      if (isProblem(frame)) throw new Error(`${segment.name} is damaged at byte ${cursor.offset}: ${frame.problem}`);
      const { lastPosition, crc, term } = frame.header;
      if (lastPosition === position) return { offset: cursor.offset, crc, term };
      if (lastPosition > position) return refused(`position ${position} does not end a batch: its batch ends at position ${lastPosition}`);
      firstPosition = lastPosition + 1;
      previousCrc = crc;
    }
  } finally {
    file.close();
  }
}
