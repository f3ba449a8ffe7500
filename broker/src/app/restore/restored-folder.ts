/**
 * Writes the data folder of a restored cluster: that of a single broker with all partitions, which other brokers can join. Each partition
 * is restored to its cut, the last log position that is kept: its base (a full backup) is loaded, and the log is replayed up to the cut.
 */
import { restoredIdentity } from '../../shell/downstream/archive/format/timelines.ts';
import type { PartitionCut } from '../../shell/downstream/restore/cut.ts';
import { type RestoredPartition, restorePartition } from '../../shell/downstream/restore/restored-partition.ts';
import { type Advance, EMPTY_BASE, emptyPartition, RestoreError, type RestoreSource } from '../../shell/downstream/restore/source.ts';
import type { OpenStore } from '../../shell/partition/replica/state/log-and-state.ts';
import type { Platform } from '../../shell/platform/platform.ts';
import { markRestoredFolder, partitionFolder } from '../data-folder.ts';

/** The steps of a restore, in their order. The first one is done for all partitions before the others. */
export type RestoreStep = 'copy' | 'cut' | 'base' | 'replay' | 'history' | 'check';

/** Is called when a step begins. */
export type Progress = (step: RestoreStep, partitionId?: number) => Advance;

export interface FolderTarget {
  readonly platform: Platform;
  readonly openStore: OpenStore;
  /** An empty folder. */
  readonly path: string;
  /** The release that writes the folder. */
  readonly version: string;
  readonly progress: Progress;
}

export interface RestoredFolder {
  /** The new cluster identity. Brokers of the cluster from before the restore have another one, so they cannot join. */
  readonly identity: string;
  /** The partitions that existed at the cut. */
  readonly partitions: readonly RestoredPartition[];
}

/** Restores the log and the state of each partition, and writes `broker.json`. The caller restores the history database. */
export async function writeRestoredFolder(
  source: RestoreSource,
  cuts: readonly PartitionCut[],
  target: FolderTarget,
): Promise<RestoredFolder> {
  const { platform, openStore, path, version, progress } = target;
  const identity = restoredIdentity(source.identity, platform.random);
  const partitions: RestoredPartition[] = [];
  // Partition 1 adds the others, so its state tells how many there were.
  for (let id = 1; id <= (partitions[0]?.partitionCount ?? 1); id++) {
    const cut = cuts[id - 1] ?? emptyCut(id, partitions[0]);
    const directory = partitionFolder(path, id);
    partitions.push(
      await restorePartition(source, cut, { platform, openStore, directory, identity, advanceOf: (step) => progress(step, id) }),
    );
  }
  const level = Math.max(...partitions.map((partition) => partition.level));
  const { clusterId, firstPartitionCount } = source;
  await markRestoredFolder(platform, path, { clusterId, partitions: firstPartitionCount, clusterIdentity: identity, version, level });
  return { identity, partitions };
}

/**
 * The cut of a partition that the source lacks. That is allowed only while it was being added: it begins empty, and partition 1 repeats the
 * steps of adding it.
 */
function emptyCut(partitionId: number, first: RestoredPartition | undefined): PartitionCut {
  if (first?.isAdding !== true)
    throw new RestoreError(`partition ${partitionId} is missing: also name the copy of a data folder that has a replica of it`);
  return { source: emptyPartition(partitionId), base: EMPTY_BASE, position: 0, keptPosition: 0, timeMs: first.cut.timeMs, term: 0 };
}
