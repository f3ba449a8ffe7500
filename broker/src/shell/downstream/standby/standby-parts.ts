/**
 * What a standby needs of its process, and what it stores about itself. A standby keeps a copy of a cluster by following its archive, and
 * can be promoted to replace it. A timeline is one unbroken history of the cluster, and the promotion begins a new one.
 */

import type { OpenStore } from '../../partition/replica/state/log-and-state.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Platform } from '../../platform/platform.ts';
import type { SiteSettings } from '../archive/format/marks.ts';
import type { Promotion } from '../archive/format/promotions.ts';
import type { ArchiveStore } from '../archive/stores/archive-store.ts';
import type { Retention } from '../read-model/retention.ts';
import type { PartitionCut } from '../restore/cut.ts';
import type { TimelineStart } from '../restore/restored-partition.ts';

export interface StandbyParts {
  readonly platform: Platform;
  readonly log: Logger;
  readonly archive: ArchiveStore;
  /** In the data folder: has the {@link CopyRecord} and the mirrors of the logs. */
  readonly local: ArchiveStore;
  readonly openStore: OpenStore;
  partitionFolder(id: number): string;
  /** Undefined: it keeps no SQLite history. */
  readonly history: { readonly folder: string; readonly keep: Retention } | undefined;
  /** Where a new copy begins to look for the current timeline. It is needed only if several timelines have no successor. */
  readonly timeline?: string | undefined;
  /** The flags that it will have as a broker, to compare with the cluster's. */
  readonly flags?: SiteSettings['flags'] | undefined;
  /** Makes the data folder that of a broker. It is the last step of a promotion. */
  publish(promoted: Promoted): Promise<void>;
}

/** The range of log that a partition's base needs: the full backup from which its copy began. */
export interface Seed {
  readonly firstPosition: number;
  readonly lastPosition: number;
  readonly hasHistory: boolean;
}

export type CutPoint = Pick<PartitionCut, 'position' | 'timeMs' | 'term'>;

/** The decisions of a promotion. They are stored before the first partition is changed, so one that is killed ends in the same way. */
export interface PromotionPlan {
  readonly promotion: Promotion;
  readonly start: TimelineStart;
  /** The position at which each partition takes over, by partition id - 1. */
  readonly cuts: readonly CutPoint[];
}

export interface CopyRecord {
  readonly clusterId: number;
  readonly firstPartitionCount: number;
  /** The timeline that is followed, and the one that a promotion begins. */
  readonly timeline: string;
  readonly successor: string;
  /** The partitions whose base is loaded, by id. */
  readonly seeds: Readonly<Record<number, Seed>>;
  readonly plan?: PromotionPlan;
}

export interface Promoted extends Pick<CopyRecord, 'clusterId' | 'firstPartitionCount'> {
  readonly formerTimeline: string;
  readonly promotion: Promotion;
  readonly level: number;
  /** The promoted cluster has all work older than this. Milliseconds since 1970. */
  readonly untilMs: number;
  /** Whether it waits for `admin resume`, as the former cluster did. */
  readonly isPaused: boolean;
}
