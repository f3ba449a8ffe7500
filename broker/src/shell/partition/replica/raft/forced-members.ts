/**
 * Lets a replica work without the others after more than half of its group was lost for good. Raft has no safe
 * step for that (thesis 4.3 needs a majority), so it happens while no broker runs, and an operator decides.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type Configuration, EMPTY_CONFIGURATION } from '../../../../core/raft/configuration.ts';
import { termJump } from '../../../../core/raft/history.ts';
import { quorumVote } from '../../../../core/raft/quorum.ts';
import type { Disk } from '../../../platform/disk.ts';
import { systemPlatform } from '../../../platform/platform.ts';
import type { LogProblem } from '../../log/problem.ts';
import { scanLog } from '../../log/scan.ts';
import type { OpenPartitionProblem } from '../open-options.ts';
import { folderOf, RaftFile, readRecord } from './raft-file.ts';
import { nodeIdOf } from './replica-id.ts';

/** A replica in a data folder, and what is left of its group. */
export interface LeftReplica {
  /** Node ids of the brokers that are in its group, this one and the lost ones included. */
  readonly nodeIds: readonly number[];
  /** Whether those that are left are more than half, so that they need no help. */
  readonly isEnough: boolean;
  /** Whether the replica has data. One that was just added has none. */
  readonly hasData: boolean;
  /** Term and position of its newest entry. The replica with the highest pair has the most. */
  readonly term: number;
  readonly position: number;
}

/** Returns the node ids of the brokers that are in the group of a replica. Empty for one that was just added. */
export function groupNodeIds(disk: Disk, directory: string): readonly number[] {
  return nodeIdsOf(readRecord(disk, directory)?.members.configuration ?? EMPTY_CONFIGURATION);
}

function nodeIdsOf({ voters, outgoing }: Configuration): readonly number[] {
  return [...new Set([...voters, ...outgoing].map(nodeIdOf))].sort((left, right) => left - right);
}

/** Tells what is left of the group of a replica without the brokers that are `lost`. No broker may use the folder. */
export async function leftReplica(
  disk: Disk,
  directory: string,
  lost: ReadonlySet<number>,
): Promise<LeftReplica | LogProblem | OpenPartitionProblem> {
  const record = readRecord(disk, directory);
  if (record === undefined) return { kind: 'corrupt', problem: `the file ${directory}/raft cannot be read` };
  const { configuration } = record.members;
  const log = await scanLog(disk, folderOf(directory, 'log', record.origin.generation));
  if (isProblem(log)) return log;
  return {
    nodeIds: nodeIdsOf(configuration),
    isEnough: quorumVote(configuration, (id) => !lost.has(nodeIdOf(id))) === 'won',
    hasData: log !== undefined && configuration.voters.length > 0,
    term: log?.lastTerm ?? 0,
    position: log?.lastPosition ?? 0,
  };
}

/** Makes a replica the only member of its group. `position`: that of its newest entry. No broker may use the folder. */
export async function makeOnlyMember(disk: Disk, directory: string, position: number): Promise<OpenPartitionProblem | undefined> {
  const record = readRecord(disk, directory);
  if (record === undefined) return { kind: 'corrupt', problem: `the file ${directory}/raft cannot be read` };
  const file = await RaftFile.open(disk, directory, record);
  if (isProblem(file)) return file;
  const { identity } = record.members.configuration;
  const configuration = { ...EMPTY_CONFIGURATION, voters: [record.id], ...(identity !== undefined && { identity }) };
  // The lost replicas may have used the next terms for other entries, so jump far ahead.
  const term = record.hardState.term + termJump((below) => systemPlatform.random.integer(below));
  // With this index, no change of the members that is in the log takes effect any more.
  await file.store({ members: { index: position, configuration, isForced: true }, hardState: { ...record.hardState, term, vote: 0 } });
  file.close();
  return undefined;
}
