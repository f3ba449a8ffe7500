/**
 * `millrace recover`: revives partitions that have lost their Raft quorum for good. It runs offline on one surviving data folder, and makes
 * the replica there the only member of its group.
 */

import { type LockedFolder, lockDataFolder, partitionFolder } from '../app/data-folder.ts';
import { partitionNumber } from '../core/protocol/key.ts';
import { isProblem, type Problem } from '../core/protocol/problem.ts';
import { groupNodeIds, type LeftReplica, leftReplica, makeOnlyMember } from '../shell/partition/replica/raft/forced-members.ts';
import { systemPlatform } from '../shell/platform/platform.ts';
import { UsageError } from './exit.ts';
import { printError } from './output.ts';

/** Which brokers will never come back, and whether to say only what would happen. */
export interface RecoverOptions {
  readonly lost: readonly number[];
  /** Only this partition. Undefined: all. */
  readonly partition: number | undefined;
  readonly dryRun: boolean;
}

/**
 * Prints one line for each partition of the folder, and what to do next. Resolves with false when one cannot be
 * recovered.
 */
export async function recover(dataDir: string, options: RecoverOptions): Promise<boolean> {
  const { lost, partition } = options;
  const folder = lockDataFolder(systemPlatform.disk, dataDir);
  if (isProblem(folder)) throw new UsageError(folder.problem);
  try {
    checkLost(dataDir, folder, lost);
    const ids = folder.partitionIds.filter(
      (id) => partition === undefined || id === partition || partitionNumber(folder.clusterId, id) === partition,
    );
    if (ids.length === 0) throw new UsageError(`${dataDir} holds no partition${partition === undefined ? '' : ` ${partition}`}`);
    const replicas: (number | undefined)[] = [];
    for (const id of ids) replicas.push(await recoverPartition(id, partitionFolder(dataDir, id), folder.nodeId, options));
    const most = Math.max(...replicas.map((count) => count ?? 0));
    if (most > 0)
      process.stdout.write(
        `Next, start all brokers, the lost ones with empty data folders. Then give them replicas again: millrace admin balance --replicas ${most}\n`,
      );
    return !replicas.includes(undefined);
  } finally {
    folder.release();
  }
}

/**
 * Makes one replica the only member of its group, unless a majority is left. Resolves with the number of replicas that the partition had,
 * with 0 if nothing has changed, or with undefined if it cannot be recovered.
 */
async function recoverPartition(
  id: number,
  directory: string,
  ownId: number,
  { lost, dryRun }: RecoverOptions,
): Promise<number | undefined> {
  const { disk } = systemPlatform;
  const left = await leftReplica(disk, directory, new Set(lost));
  if (isProblem(left)) return failed(id, left);
  const isForced = left.hasData && !left.isEnough && !dryRun;
  const problem = isForced ? await makeOnlyMember(disk, directory, left.position) : undefined;
  if (problem !== undefined) return failed(id, problem);
  const others = left.nodeIds.filter((nodeId) => nodeId !== ownId && !lost.includes(nodeId));
  process.stdout.write(`partition ${id}: ${describe(left, others, dryRun)}\n`);
  return isForced ? left.nodeIds.length : 0;
}

function failed(id: number, { problem }: Problem): undefined {
  printError(`partition ${id}: ${problem}`);
  return undefined;
}

/** Refuses unknown node ids in `--lost`, because a typo would make it look as if a majority were left. */
function checkLost(dataDir: string, { nodeId, partitionIds }: LockedFolder, lost: readonly number[]): void {
  if (lost.includes(nodeId)) throw new UsageError(`--lost names broker ${nodeId}, but ${dataDir} is its data folder`);
  const known = new Set(partitionIds.flatMap((id) => groupNodeIds(systemPlatform.disk, partitionFolder(dataDir, id))));
  const unknown = lost.filter((id) => !known.has(id));
  if (known.size > 0 && unknown.length > 0)
    throw new UsageError(
      `--lost names ${unknown.join(', ')}, but the partitions in ${dataDir} have replicas only on these brokers: ${[...known].join(', ')}`,
    );
}

function describe({ isEnough, hasData, term, position }: LeftReplica, others: readonly number[], dryRun: boolean): string {
  if (!hasData) return 'nothing to do: this replica has no data yet';
  if (isEnough) return 'nothing to do: more than half of its brokers are left';
  const place = `its newest entry is at position ${position} of term ${term}`;
  const choice =
    others.length === 0
      ? ''
      : `. Brokers that have it, too: ${others.join(', ')}. Recover it from only one of them: the one with the highest term, and then the highest position`;
  return `this replica ${dryRun ? 'would work' : 'works'} alone from the next start on; ${place}${choice}`;
}
