/**
 * Reads copies of data folders as the source of a restore. Opening a log or a store changes its files, so the restore opens temporary
 * copies, and leaves the user's folders unchanged.
 */

import { copyFileSync, existsSync, mkdirSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Deletion } from '../../core/engine/state/partition-removal.ts';
import { partitionNumber } from '../../core/protocol/key.ts';
import { isProblem } from '../../core/protocol/problem.ts';
import { databasePath } from '../../shell/downstream/read-model/copy/database-files.ts';
import { orThrow } from '../../shell/downstream/restore/restored-state.ts';
import {
  EMPTY_HISTORY,
  type PartitionSource,
  RestoreError,
  type RestoreSource,
  type SourceHistory,
} from '../../shell/downstream/restore/source.ts';
import type { LogBatch } from '../../shell/partition/log/batch.ts';
import type { Log } from '../../shell/partition/log/log.ts';
import { openLog } from '../../shell/partition/log/open-log.ts';
import { scanLog } from '../../shell/partition/log/scan.ts';
import { beginsLog } from '../../shell/partition/replica/raft/raft-entries.ts';
import { folderOf, readRecord } from '../../shell/partition/replica/raft/raft-file.ts';
import { engineConfigOf } from '../../shell/partition/replica/state/log-and-state.ts';
import { StateMachine } from '../../shell/partition/replica/state/state-machine.ts';
import { openRocksStore } from '../../shell/partition/store/rocksdb-store.ts';
import type { StateStore } from '../../shell/partition/store/state-store.ts';
import { isLockedByOther } from '../../shell/platform/node-lock.ts';
import { systemPlatform } from '../../shell/platform/platform.ts';
import { type FolderFacts, historyFolder, LOCK, partitionFolder, readFolderFacts } from '../data-folder.ts';
import type { Progress } from './restored-folder.ts';

const UNCHECKED =
  'copies of a release without feature levels cannot be checked against each other: unless all brokers were stopped when they were taken, messages between partitions can be lost or doubled';

/** Bytes of the log that are read at once. */
const READ_BYTES = 1024 * 1024;

const { disk } = systemPlatform;

/** A replica in one of the copies. */
interface FoundReplica {
  readonly dataDir: string;
  readonly partitionId: number;
  readonly generation: number;
  readonly term: number;
  readonly lastPosition: number;
}

/** Whether a location is a data folder rather than an archive. */
export function isDataFolder(location: string): boolean {
  return existsSync(join(location, 'broker.json'));
}

/**
 * For each partition, takes the replica with the most recent log: the highest term, then the highest position. `scratch` is a folder for
 * the temporary copies. `onClose` registers functions that must be called before that folder is removed.
 */
export async function folderSource(
  locations: readonly string[],
  scratch: string,
  { progress, onClose }: { readonly progress: Progress; onClose(close: () => Promise<unknown>): void },
): Promise<RestoreSource> {
  const folders = locations.flatMap((location) => [location, ...processFolders(location)]).map(factsOf);
  const { clusterId, partitions: firstPartitionCount, identity, path } = folders[0] as FolderFacts;
  const foreign = folders.find((other) => other.identity !== identity || other.clusterId !== clusterId);
  if (foreign !== undefined)
    throw new RestoreError(`${path} and ${foreign.path} belong to different clusters, or to different restores of one`);
  const highest = Math.max(...folders.flatMap(({ partitionIds }) => partitionIds));
  let deletion: Deletion | undefined;
  const partitions: PartitionSource[] = [];
  const warnings = locations.length > 1 && folders.some(({ level }) => level === undefined) ? [UNCHECKED] : [];
  for (let id = 1; id <= Math.max(highest, deletion?.partitionCount ?? firstPartitionCount); id++) {
    const advance = progress('copy', id);
    const replica = await bestReplica(folders, id, warnings);
    const { log, store } = await openCopy(replica, partitionFolder(scratch, id), onClose);
    const config = engineConfigOf({ id, number: partitionNumber(clusterId, id), firstPartitionCount, clusterId });
    const { timeline, removal } = orThrow(await StateMachine.load(config, store)).engine.state;
    const { causes } = timeline;
    if (id === 1) deletion = removal.deletion;
    const { firstPosition, lastPosition } = log;
    const base = { position: store.committedPosition, timeMs: 0, causes, pieces: () => piecesOf(store) };
    const histories = [EMPTY_HISTORY, ...historyOf(replica)];
    partitions.push({
      partitionId: id,
      firstPosition,
      lastPosition,
      term: replica.term,
      bases: [base],
      histories,
      read: (from) => batchesOf(log, from),
    });
    advance(1);
  }
  const founder = identity ?? Buffer.from(systemPlatform.random.bytes(8)).toString('hex');
  return {
    identity: founder,
    clusterId,
    firstPartitionCount,
    partitions,
    deletion,
    toMs: undefined,
    newestMs: 0,
    earliestMs: 0,
    keepsUnprocessed: true,
    warnings,
  };
}

/** The data folders of processes 1 and up of a broker with `--processes`. Process 0 uses `dataDir` itself. */
export function processFolders(dataDir: string): readonly string[] {
  const folder = join(dataDir, 'processes');
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => /^\d+$/.test(name)) : [];
  return names.map((name) => join(folder, name)).filter(isDataFolder);
}

function factsOf(path: string): FolderFacts {
  if (isLockedByOther(join(path, LOCK)))
    throw new RestoreError(`a broker uses ${path}: stop it first. If this is a copy of a folder that is in use, delete its file ${LOCK}`);
  return orThrow(readFolderFacts(disk, path));
}

async function bestReplica(folders: readonly FolderFacts[], partitionId: number, warnings: string[]): Promise<FoundReplica> {
  const replicas: FoundReplica[] = [];
  const problems: string[] = [];
  for (const { path: dataDir } of folders.filter(({ partitionIds }) => partitionIds.includes(partitionId))) {
    const directory = partitionFolder(dataDir, partitionId);
    const generation = readRecord(disk, directory)?.origin.generation ?? 0;
    const log = await scanLog(disk, folderOf(directory, 'log', generation));
    if (isProblem(log)) problems.push(`the log in ${directory} is damaged: ${log.problem}`);
    // A replica that was just added has no position yet.
    else if (log !== undefined && log.lastPosition > 0)
      replicas.push({ dataDir, partitionId, generation, term: log.lastTerm, lastPosition: log.lastPosition });
  }
  const best = replicas.toSorted((left, right) => left.term - right.term || left.lastPosition - right.lastPosition).at(-1);
  warnings.push(...problems);
  if (best !== undefined) return best;
  throw new RestoreError(
    `${problems[0] ?? `partition ${partitionId} is missing`}: also name the copy of a data folder that has a replica of it, with another --archive`,
  );
}

async function openCopy(
  { dataDir, partitionId, generation }: FoundReplica,
  copy: string,
  onClose: (close: () => Promise<unknown>) => void,
): Promise<{ readonly log: Log; readonly store: StateStore }> {
  const directory = partitionFolder(dataDir, partitionId);
  for (const content of ['log', 'state'] as const) {
    const folder = folderOf(directory, content, generation);
    if (existsSync(folder)) copyContent(folder, join(copy, content));
  }
  const { log } = orThrow(await openLog(systemPlatform, { directory: join(copy, 'log') }));
  onClose(() => log.close());
  const { store } = orThrow(await openRocksStore(join(copy, 'state')));
  onClose(() => store.close());
  const { committedPosition } = store;
  if ((log.firstPosition <= committedPosition + 1 || beginsLog(log.firstPosition)) && committedPosition <= log.lastPosition)
    return { log, store };
  throw new RestoreError(
    `the log in ${directory} has positions ${log.firstPosition} to ${log.lastPosition}, and the state is at ${committedPosition}: use a copy that was taken while the broker was stopped`,
  );
}

/** Follows links at any depth, because a copied link would lead writes to the source. */
function copyContent(from: string, to: string): void {
  if (!existsSync(from)) throw new RestoreError(`the link ${from} leads nowhere: mount its target, or correct the link`);
  if (statSync(from).isDirectory()) {
    for (const name of readdirSync(from)) copyContent(join(from, name), join(to, name));
    return;
  }
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to);
}

async function* piecesOf(store: StateStore): AsyncIterable<Uint8Array> {
  const copy = await store.copy();
  try {
    yield* copy.chunks;
  } finally {
    await copy.close();
  }
}

function* batchesOf(log: Log, position: number): Iterable<LogBatch> {
  const reader = log.readFrom(position);
  try {
    for (let read = orThrow(reader.next(READ_BYTES)); read !== undefined; read = orThrow(reader.next(READ_BYTES))) yield* read.batches;
  } finally {
    reader.close();
  }
}

function historyOf({ dataDir, partitionId }: FoundReplica): readonly SourceHistory[] {
  const file = databasePath(historyFolder(dataDir), partitionId);
  const write = async (path: string): Promise<void> => {
    // SQLite keeps its write-ahead log beside the target of a link.
    const real = realpathSync(file);
    for (const suffix of ['', '-wal']) if (existsSync(real + suffix)) copyContent(real + suffix, path + suffix);
  };
  return existsSync(file) ? [{ position: undefined, write }] : [];
}
