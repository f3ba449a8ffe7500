/** Prepares the data folders for `--processes`, which runs one broker as a cluster of processes, each with a data folder of its own. */
import { dirname } from 'node:path';
import { isProblem, type Problem } from '../../core/protocol/problem.ts';
import { hasReplica } from '../../shell/partition/replica/raft/raft-file.ts';
import type { Disk } from '../../shell/platform/disk.ts';
import type { Platform } from '../../shell/platform/platform.ts';
import { engineVersion } from '../../shell/platform/version.ts';
import type { Config } from '../config/config.ts';
import { NODES_MAX, PARTITIONS_MAX } from '../config/options/cluster.ts';
import { firstPartitionCountOf, openDataFolder, partitionFolder } from '../data-folder.ts';
import { folderOfProcess } from './process-options.ts';

/**
 * Creates the folders of processes that are new. `configs`: of all processes, the first one first.
 * Resolves with a problem when a folder cannot be used, or when partitions would be left out.
 *
 * A process that is added to existing data must not begin partitions that another one has already. So its
 * folder says that the cluster exists. The folder of the first process is made last, by that process: while
 * it is missing, the cluster is new.
 */
export async function prepareFolders(
  { disk, random }: Pick<Platform, 'disk' | 'random'>,
  dataDir: string,
  configs: readonly Config[],
): Promise<Problem | undefined> {
  const problem = leftOutProblem(disk, dataDir, configs.length);
  if (problem !== undefined) return problem;
  const exists = firstPartitionCountOf(disk, dataDir) !== undefined;
  for (const config of configs.slice(1).reverse()) {
    if (firstPartitionCountOf(disk, config.dataDir) !== undefined) continue;
    const part = `${config.dataDir}.part`;
    disk.removeDirectory(part);
    const folder = await openDataFolder({ disk, random }, { ...config, dataDir: part }, engineVersion);
    if (isProblem(folder)) return folder;
    if (exists) await folder.setClusterFounded();
    folder.release();
    disk.rename(part, config.dataDir);
    await disk.syncDirectory(dirname(config.dataDir));
  }
  return undefined;
}

/** Returns a problem when a data folder has partitions of more than `processes` processes. */
export function leftOutProblem(disk: Disk, dataDir: string, processes: number): Problem | undefined {
  const last = highestUsedProcess(disk, dataDir);
  if (last < processes) return undefined;
  return {
    problem:
      `data folder ${dataDir} has partitions of ${last + 1} processes, and the broker is started with ${processes}: use --processes ${last + 1}. ` +
      `To go on with fewer, but at least 2, start it so, give the partitions of the last ones to others with \`millrace admin balance --without ${last}\`, and start it again`,
  };
}

/** Returns the highest number of a process that has a partition; 0 without any. */
function highestUsedProcess(disk: Disk, dataDir: string): number {
  const hasPartition = (folder: string): boolean =>
    Array.from({ length: PARTITIONS_MAX }, (_, index) => index + 1).some((id) => hasReplica(disk, partitionFolder(folder, id)));
  for (let number = NODES_MAX - 1; number > 0; number--) {
    const folder = folderOfProcess(dataDir, number);
    if (firstPartitionCountOf(disk, folder) !== undefined && hasPartition(folder)) return number;
  }
  return 0;
}
