/** The files and positions that opening a log folder has found, from which the open log continues. */
import type { DiskFile } from '../../platform/disk.ts';
import type { Platform } from '../../platform/platform.ts';
import type { LogMeta } from './log-meta.ts';
import type { MetaSlots } from './meta-slots.ts';
import type { Segment } from './segment.ts';
import type { SegmentFiles } from './segment-files.ts';
import type { SyncPlace } from './sync-place.ts';

/** What opening a log has found and prepared. */
export interface LogState {
  readonly platform: Platform;
  readonly directory: string;
  readonly segmentBytes: number;
  readonly syncs: SyncPlace;
  readonly files: SegmentFiles;
  readonly slots: MetaSlots;
  readonly meta: LogMeta;
  /** In order, at least one. The log appends to the last one. */
  readonly segments: Segment[];
  readonly activeFile: DiskFile;
  readonly lastCrc: number;
  readonly lastTerm: number;
  /** The number of the next segment file. No number is used twice. */
  readonly nextNumber: number;
}
