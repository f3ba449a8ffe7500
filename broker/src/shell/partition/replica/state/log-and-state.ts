/** Opens the log and the stored state of a partition's replica, checks that they fit together, and configures its engine. */
import type { EngineConfig } from '../../../../core/engine/processing/processing.ts';
import { partitionNumber } from '../../../../core/protocol/key.ts';
import { LEVELS } from '../../../../core/protocol/levels.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { measureSpace } from '../../../platform/disk.ts';
import { SEGMENT_BYTES_DEFAULT, segmentBytesFor } from '../../log/disk-budget.ts';
import type { Log } from '../../log/log.ts';
import { openLog } from '../../log/open-log.ts';
import type { LogScan } from '../../log/scan.ts';
import type { OpenedStore, StateStore } from '../../store/state-store.ts';
import type { Replication } from '../leader/replication.ts';
import type { OpenPartitionOptions, OpenPartitionProblem, ReplicaOptions } from '../open-options.ts';
import { folderOf, type Origin, type RaftFile } from '../raft/raft-file.ts';
import { StateMachine } from './state-machine.ts';

/**
 * Limit of follow-up commands that the engine processes in one step, together with the command that caused them. Further ones are appended
 * after the commands of other instances. Zeebe 8.6 processes 100 commands in one step, the first one included, so the order of records is
 * the same.
 */
const FOLLOW_UPS_MAX = 99;
/** Limit of nested call activities. The next one creates an incident. */
const CALL_DEPTH_MAX = 20_000;
/** Usual limit of a gRPC message, in bytes. */
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
/** Opens the store of a partition. Tests pass one in memory. */
export type OpenStore = (directory: string) => Promise<OpenedStore>;

/** Wraps the replication of batches. Tests use it to inject bugs, and so to prove that their checks find them. */
export type Replicate = (sound: Replication) => Replication;

/** Log and state of a replica. A snapshot of another replica takes the place of both. */
export interface LogAndState {
  readonly log: Log;
  readonly terms: LogScan['terms'];
  readonly store: StateStore;
  readonly machine: StateMachine;
}

/** What a replica gets when it is opened. */
export interface ReplicaParts {
  readonly group: ReplicaOptions;
  readonly file: RaftFile;
  readonly data: LogAndState;
  readonly engineConfig: EngineConfig;
  readonly openStore: OpenStore;
  readonly replicate: Replicate;
}

/** Opens the log and the store, and loads the state. `origin` names their folders, and the snapshot after which a new log begins. */
export async function openLogAndState(
  options: OpenPartitionOptions,
  origin: Origin,
  openStore: OpenStore,
): Promise<LogAndState | OpenPartitionProblem> {
  const { platform, directory, firstPartitionCount, id } = options;
  const { generation, index, term } = origin;
  const space = measureSpace(platform.disk, directory);
  const segmentBytes =
    options.segmentBytes ?? (isProblem(space) ? SEGMENT_BYTES_DEFAULT : segmentBytesFor(space, Math.max(firstPartitionCount, id)));
  const folder = folderOf(directory, 'log', generation);
  const opened = await openLog(platform, {
    directory: folder,
    segmentBytes,
    firstPosition: index + 1,
    previousTerm: term,
    sync: 'adaptive',
    isOnlyPartition: options.isOnlyPartition,
  });
  if (isProblem(opened)) return opened;
  const { log, torn, terms } = opened;
  if (torn !== null) options.log.warn({ partition: id, torn }, 'removed an incomplete batch that was never acknowledged');
  const stored = await openStore(folderOf(directory, 'state', generation));
  if (isProblem(stored)) {
    await log.close();
    return stored;
  }
  const { store } = stored;
  const machine =
    gapProblem(options, log, store, origin) ??
    (await StateMachine.load(engineConfigOf(options), store, options.waitingInMemoryMax, options));
  if (!isProblem(machine)) return { log, terms, store, machine };
  await store.close();
  await log.close();
  return machine;
}

/** The log must have everything after the state. */
function gapProblem(
  { replica }: OpenPartitionOptions,
  log: Log,
  { committedPosition }: StateStore,
  { index, generation }: Origin,
): OpenPartitionProblem | undefined {
  if (log.firstPosition > Math.max(committedPosition, index) + 1) {
    return {
      kind: 'corrupt',
      problem: `the log begins at position ${log.firstPosition}, but the state needs it from ${committedPosition + 1}: restore the data folder from a backup`,
    };
  }
  // A snapshot that was copied from another replica may be ahead of this replica's log.
  if (committedPosition <= log.lastPosition || (replica !== undefined && generation > 0)) return undefined;
  return {
    kind: 'corrupt',
    problem: `the log ends at position ${log.lastPosition}, but the state is at ${committedPosition}: restore the data folder from a backup`,
  };
}

export function engineConfigOf({
  id,
  number,
  firstPartitionCount,
  clusterId,
  levels = LEVELS,
  failedRunKeepMs,
}: Pick<OpenPartitionOptions, 'id' | 'number' | 'firstPartitionCount' | 'clusterId' | 'levels' | 'failedRunKeepMs'>): EngineConfig {
  return {
    partitionId: id,
    partition: number,
    firstPartitionCount,
    deploymentPartition: partitionNumber(clusterId, 1),
    followUpsMax: FOLLOW_UPS_MAX,
    messageBytesMax: MESSAGE_BYTES_MAX,
    callDepthMax: CALL_DEPTH_MAX,
    hasPlainRuns: true,
    failedRunKeepMs,
    levels,
  };
}
