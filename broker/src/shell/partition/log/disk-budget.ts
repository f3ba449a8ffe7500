/**
 * How much of a disk the logs of a broker use. A log needs about three segment files: the current one, the preallocated next one, and an
 * older one that cannot be deleted until its effects are in the stored state. On a large disk a segment has 16 MiB. On a small disk all
 * logs together need about a tenth of it, however many partitions there are.
 */
import type { DiskSpace } from '../../platform/disk.ts';

/** Size of a segment on a large disk, in bytes. Commits wait while the next file is filled with zeros, and an idle log has two. */
export const SEGMENT_BYTES_DEFAULT = 16 * 1024 * 1024;
/**
 * Size of a segment on a very small disk, in bytes. Smaller ones would cost a sync of the folder
 * too often.
 */
const SMALL_SEGMENT_BYTES = 1024 * 1024;
/** One segment of each partition, as a share of the disk. */
const SEGMENTS_SHARE = 1 / 32;

/** Largest reserve of a disk, in bytes. */
const RESERVE_BYTES_MAX = 64 * 1024 * 1024;
/** The reserve of a small disk, as a share of its size. */
const RESERVE_SHARE = 1 / 16;

/** Returns the size of a new segment, in bytes, when `partitions` logs share the disk. */
export function segmentBytesFor({ totalBytes }: Pick<DiskSpace, 'totalBytes'>, partitions: number): number {
  const shareBytes = Math.floor((totalBytes * SEGMENTS_SHARE) / partitions);
  return Math.min(SEGMENT_BYTES_DEFAULT, Math.max(SMALL_SEGMENT_BYTES, shareBytes));
}

/**
 * Returns how many free bytes the logs leave on a disk. All partitions on the disk share this
 * reserve. It is for their states: only the part of a log that is in the stored state can be
 * deleted, so a log that took the whole disk could never become smaller again.
 */
export function reserveBytesFor({ totalBytes }: Pick<DiskSpace, 'totalBytes'>): number {
  return Math.min(RESERVE_BYTES_MAX, Math.floor(totalBytes * RESERVE_SHARE));
}
