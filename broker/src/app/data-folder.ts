/**
 * Opens the data folder of a broker. A lock keeps other brokers out. The file `broker.json` says which broker wrote the data, so that no
 * other broker and no older version uses it.
 *
 * A timeline is one unbroken history of a cluster: each restore, and each promotion of a standby, begins a new one with a new cluster
 * identity. The feature level says which records and formats the cluster may write.
 */

import { dirname, join } from 'node:path';
import { LEVELS, type LevelRange, rangeText } from '../core/protocol/levels.ts';
import { isProblem, type Problem } from '../core/protocol/problem.ts';
import { RECORD_FORMAT } from '../core/protocol/record-codec.ts';
import type { LogSamples, ProvenanceStore } from '../shell/cluster/peers/provenance.ts';
import type { LevelStore } from '../shell/cluster/upgrade/feature-level.ts';
import { READ_MODEL } from '../shell/downstream/exporters/exporter-spec.ts';
import type { PromotedFrom } from '../shell/downstream/standby/promotion-watch.ts';
import { sampleLog } from '../shell/partition/replica/raft/log-samples.ts';
import { hasOthers, hasVoted, readRecord } from '../shell/partition/replica/raft/raft-file.ts';
import { type Disk, type DiskLock, diskErrorCode } from '../shell/platform/disk.ts';
import type { Logger } from '../shell/platform/logger.ts';
import type { Platform } from '../shell/platform/platform.ts';
import type { Config } from './config/config.ts';
import { PARTITIONS_MAX } from './config/options/cluster.ts';

/**
 * Format of the folder. It increases when the layout changes. A broker refuses folders with a
 * higher format.
 */
export const DATA_FORMAT = 1;
const IDENTITY = 'broker.json';
/** Name of the lock file in a data folder. */
export const LOCK = 'lock';
/** Folder in which `millrace restore` writes until it is complete. */
export const UNFINISHED_RESTORE = 'restore.part';
/** Folder with the working files of a standby. While it exists without `broker.json`, no broker starts with the data folder. */
export const STANDBY = 'standby.part';
/** The folder of a removed partition is renamed to this before it is deleted, so that the removal is atomic. */
const REMOVED = 'removed-partition';
/** Folders of the replicas that were set aside, by the cause. Only an operator deletes them. */
const ASIDE = { damaged: 'damaged-partitions', outdated: 'set-aside' } as const;
/** Keeps what the data folder had before a restore in place. Only an operator deletes it. */
export const BEFORE_RESTORE = 'before-restore';
/** Keeps the data of replaced timelines, each in a folder with its name. Only an operator deletes them. */
export const FORMER_TIMELINES = 'former-timelines';
/** The folders with users' data that a broker leaves in its data folder. */
const CONTENT_FOLDERS = ['partitions', 'exporters', 'processes', ...Object.values(ASIDE), BEFORE_RESTORE, FORMER_TIMELINES, STANDBY];
/** Most partitions whose logs are sampled. The samples, about 1 KB for each partition, are sent in every handshake between members. */
const SAMPLED_PARTITIONS_MAX = 16;
/** Random bytes in the id of a folder. */
const ID_BYTES = 8;

/** The content of `broker.json`. */
interface Identity {
  readonly format: number;
  /** Newest form of the records in the logs. Missing in folders of earlier versions. */
  readonly recordFormat?: number;
  /** The feature level of the logs. Missing until a log names one. */
  readonly level?: number;
  /** The last version that has used the folder. */
  readonly version: string;
  readonly clusterId: number;
  readonly nodeId: number;
  /** Number of partitions that the cluster began with. */
  readonly partitions: number;
  /** A random id, chosen when the folder is first used. A new id shows that the broker has lost its data. */
  readonly folderId: string;
  /**
   * Whether all partitions of the cluster have existed. From then on, this broker does not begin new
   * ones. Missing in folders of earlier versions.
   */
  readonly isClusterFounded?: boolean;
  /**
   * The identity of the cluster that the data belongs to. In a cluster that was founded before identities existed, `logSamples` stands in
   * for it: checksums of some log batches, which differ between clusters.
   */
  readonly clusterIdentity?: string | undefined;
  readonly logSamples?: LogSamples | undefined;
  /** The timeline that this one has replaced, and the promotion that did so. Missing unless a standby has written the folder. */
  readonly promotedFrom?: PromotedFrom | undefined;
  /** Whether another timeline has replaced this one. No broker starts with such a folder. */
  readonly isSuperseded?: boolean | undefined;
}

/** Earlier versions wrote no id of the folder. */
type StoredIdentity = Omit<Identity, 'folderId'> & Partial<Identity>;

/** The release that opens a folder. */
interface Software {
  readonly version: string;
  readonly levels: LevelRange;
}

/** A data folder that this broker has locked. */
export interface DataFolder extends ProvenanceStore, LevelStore {
  readonly path: string;
  /** A random id. It changes when the data of the broker is lost. */
  readonly id: string;
  /** Returns the folder of a partition. */
  partition(id: number): string;
  /** Deletes the folder of a partition. After a crash, the whole folder or nothing of it is there. */
  removePartition(id: number): Promise<void>;
  /** Moves the folder of a partition to where no broker uses it, and resolves with its new path. */
  setPartitionAside(id: number, cause: keyof typeof ASIDE): Promise<string>;
  /** Whether all partitions of the cluster have existed. From then on, this broker never founds a partition with an empty log. */
  readonly isClusterFounded: boolean;
  setClusterFounded(): Promise<void>;
  /**
   * Set if a promoted standby has written the folder. `setSuperseded` marks the cluster as replaced: no broker starts with the folder
   * again.
   */
  readonly promotedFrom: PromotedFrom | undefined;
  setSuperseded(): Promise<void>;
  /** Whether an earlier release can still open the folder. Nothing in it may be written before {@link upgrade}. */
  readonly needsUpgrade: boolean;
  /** Marks the folder as one with the newest form of records. Resolves when that is durable. */
  upgrade(): Promise<void>;
  release(): void;
}

/**
 * Locks the folder, and checks or writes `broker.json`. Resolves with a problem when the folder
 * cannot be used.
 */
export async function openDataFolder(
  { disk, random, build }: Pick<Platform, 'disk' | 'random' | 'build'>,
  config: Config,
  version: string,
): Promise<DataFolder | Problem> {
  const path = config.dataDir;
  const levels = build?.levels ?? LEVELS;
  const newId = Buffer.from(random.bytes(ID_BYTES)).toString('hex');
  const unusable = makeDataFolder(disk, path);
  if (unusable !== undefined) return unusable;
  try {
    const lock = disk.lock(join(path, LOCK));
    if (!lock.held)
      return {
        problem: `data folder ${path} is in use by ${lock.by}: stop that broker, or start this one with another --data-dir and --port-offset`,
      };
    const checked = levelProblemOf(disk, path, levels) ?? (await checkIdentity(disk, path, config, { version, levels }, newId));
    const identity = isProblem(checked) ? checked : await withProvenance(disk, path, checked, config.clusterSize === 1, levels);
    if (isProblem(identity)) {
      lock.release();
      return identity;
    }
    // A broker that was killed while it deleted a partition has left the rest.
    disk.removeDirectory(join(path, REMOVED));
    return folderWith(disk, path, identity, lock, { version, levels });
  } catch (error) {
    return cannotBeUsed(path, error);
  }
}

/** Creates the data folder if it is missing. Returns the reason if that is not possible. */
export function makeDataFolder(disk: Disk, path: string): Problem | undefined {
  try {
    disk.makeDirectory(path);
    return undefined;
  } catch (error) {
    if (diskErrorCode(error) === 'EEXIST' || diskErrorCode(error) === 'ENOTDIR')
      return { problem: `--data-dir ${path} is a file, or lies in one: choose a folder` };
    return cannotBeUsed(path, error);
  }
}

/**
 * Closes the content of a data folder to other accounts. The folder itself keeps its mode, because it may be a volume that belongs
 * to root, or hold other things.
 */
export function makeContentPrivate(disk: Disk, dataDir: string, log: Logger): void {
  for (const folder of CONTENT_FOLDERS.map((name) => join(dataDir, name))) {
    try {
      disk.makePrivate(folder);
    } catch (error) {
      log.warn(
        { folder, error: String(error) },
        "the broker cannot close a folder to other accounts: run 'chmod o-rwx' on it as its owner",
      );
    }
  }
}

function cannotBeUsed(path: string, error: unknown): Problem {
  return { problem: `data folder ${path} cannot be used: ${error instanceof Error ? error.message : String(error)}` };
}

/** What a tool needs to know of a data folder that no broker uses. */
export interface LockedFolder {
  readonly clusterId: number;
  readonly nodeId: number;
  /** Ids of the partitions that have a replica in the folder. */
  readonly partitionIds: readonly number[];
  release(): void;
}

/** Locks the data folder of a broker that does not run, so that a tool can change it. */
export function lockDataFolder(disk: Disk, path: string): LockedFolder | Problem {
  const identity = disk.fileSize(join(path, IDENTITY)) === null ? undefined : readIdentity(disk, join(path, IDENTITY));
  if (identity === undefined) return { problem: `${path} is not the data folder of a broker` };
  const lock = disk.lock(join(path, LOCK));
  if (!lock.held) return { problem: `data folder ${path} is in use by ${lock.by}: stop that broker first` };
  return {
    clusterId: identity.clusterId,
    nodeId: identity.nodeId,
    partitionIds: partitionIdsIn(disk, path),
    release: () => lock.release(),
  };
}

/** Returns the number of partitions that the cluster of a data folder began with; undefined without data. */
export function firstPartitionCountOf(disk: Disk, dataDir: string): number | undefined {
  const file = join(dataDir, IDENTITY);
  return disk.fileSize(file) === null ? undefined : readIdentity(disk, file)?.partitions;
}

/** What a restore reads of the copy of a data folder. */
export interface FolderFacts extends Pick<Identity, 'clusterId' | 'partitions' | 'promotedFrom' | 'isSuperseded'> {
  readonly path: string;
  readonly level: number | undefined;
  readonly identity: string | undefined;
  readonly partitionIds: readonly number[];
}

export function readFolderFacts(disk: Disk, path: string): FolderFacts | Problem {
  const found = readIdentity(disk, join(path, IDENTITY));
  if (found === undefined) return { problem: `${join(path, IDENTITY)} cannot be read: use another copy` };
  const { format, recordFormat = 0, version, clusterId, partitions, clusterIdentity: identity, promotedFrom, isSuperseded, level } = found;
  if (format > DATA_FORMAT || recordFormat > RECORD_FORMAT || (level ?? 0) > LEVELS.max)
    return { problem: `the newer version ${version} has written ${path}: restore it with that version` };
  return { path, clusterId, partitions, identity, promotedFrom, isSuperseded, level, partitionIds: partitionIdsIn(disk, path) };
}

/** Writes `broker.json` of a restored folder, as broker 0 has it. */
export function markRestoredFolder(
  { disk, random }: Pick<Platform, 'disk' | 'random'>,
  path: string,
  facts: Pick<Identity, 'version' | 'clusterId' | 'partitions' | 'clusterIdentity' | 'level' | 'promotedFrom'>,
): Promise<void> {
  const folderId = Buffer.from(random.bytes(ID_BYTES)).toString('hex');
  return writeIdentity(disk, path, { format: DATA_FORMAT, recordFormat: RECORD_FORMAT, nodeId: 0, folderId, ...facts });
}

/** Returns the folder of the SQLite history inside a data folder. */
export function historyFolder(dataDir: string): string {
  return join(dataDir, 'exporters', READ_MODEL);
}

/** Returns the folder of a partition inside a data folder. */
export function partitionFolder(dataDir: string, id: number): string {
  return join(dataDir, 'partitions', String(id));
}

function partitionIdsIn(disk: Disk, path: string): readonly number[] {
  const ids = Array.from({ length: PARTITIONS_MAX }, (_, index) => index + 1);
  return ids.filter((id) => hasFiles(disk, partitionFolder(path, id)));
}

/** Whether there is anything in the folder of a replica. Earlier versions have left only the log. */
function hasFiles(disk: Disk, folder: string): boolean {
  return [folder, join(folder, 'log')].some((inner) => disk.list(inner).length > 0);
}

function folderWith(disk: Disk, path: string, found: Identity, lock: DiskLock, { version, levels }: Software): DataFolder {
  let identity = found;
  let written: Promise<void> = Promise.resolve();
  let stored = found;
  // Writes are serialized, because they share one file. If a write fails, the change in memory is rolled back.
  const change = (changes: Partial<Identity>): Promise<void> => {
    identity = { ...identity, ...changes };
    const write = async (): Promise<void> => {
      const next = { ...stored, ...changes };
      await writeIdentity(disk, path, next).catch((error: unknown) => {
        identity = stored;
        throw error;
      });
      stored = next;
      identity = { ...identity, ...changes };
    };
    written = written.then(write, write);
    return written;
  };
  const setClusterFounded = (): Promise<void> =>
    stored.isClusterFounded === true ? Promise.resolve() : change({ isClusterFounded: true });
  return {
    path,
    id: found.folderId,
    partition: (id) => partitionFolder(path, id),
    async removePartition(id) {
      const removed = join(path, REMOVED);
      disk.removeDirectory(removed);
      disk.rename(partitionFolder(path, id), removed);
      await disk.syncDirectory(path);
      disk.removeDirectory(removed);
    },
    async setPartitionAside(id, cause) {
      // Recorded first, or this broker would take the missing data for a new cluster and found the partition again, empty.
      await setClusterFounded();
      return moveAside(disk, partitionFolder(path, id), join(path, ASIDE[cause], String(id)));
    },
    get provenance() {
      return { identity: identity.clusterIdentity, samples: identity.logSamples };
    },
    setProvenance: ({ identity: clusterIdentity, samples: logSamples }) => change({ clusterIdentity, logSamples }),
    get isClusterFounded() {
      return identity.isClusterFounded === true;
    },
    setClusterFounded,
    promotedFrom: found.promotedFrom,
    setSuperseded: () => change({ isSuperseded: true }),
    get level() {
      return identity.level ?? 0;
    },
    setLevel: (level) => change({ level }),
    get needsUpgrade() {
      return needsUpgrade(stored, levels);
    },
    upgrade: () => change({ recordFormat: RECORD_FORMAT, version }),
    release: () => lock.release(),
  };
}

/** A folder without a feature level needs no upgrade if it has the newest record format: it is simply unused so far. */
function needsUpgrade({ recordFormat = 0, level }: StoredIdentity, { min }: LevelRange): boolean {
  return recordFormat < RECORD_FORMAT || (level ?? min) < min;
}

/** Moves a folder to `name`, or to `name-2` and so on if earlier ones are there. */
async function moveAside(disk: Disk, folder: string, name: string): Promise<string> {
  let aside = name;
  for (let number = 2; hasFiles(disk, aside); number++) aside = `${name}-${number}`;
  disk.makeDirectory(dirname(aside));
  disk.rename(folder, aside);
  for (const changed of [dirname(dirname(aside)), dirname(aside), dirname(folder)]) await disk.syncDirectory(changed);
  return aside;
}

/** Fills in the cluster identity or the log samples if `broker.json` lacks them, and refuses replicas of another cluster. */
async function withProvenance(
  disk: Disk,
  path: string,
  found: Identity,
  isSingle: boolean,
  levels: LevelRange,
): Promise<Identity | Problem> {
  const replicas = partitionIdsIn(disk, path).map((id) => {
    const folder = partitionFolder(path, id);
    return { id, folder, identity: readRecord(disk, folder)?.members.configuration.identity };
  });
  // After a crash, the identity may be recorded only in a replica. A single broker needs no agreement, and uses its folder id.
  const isAlone = isSingle && !replicas.some(({ folder }) => hasOthers(disk, folder) === true);
  const logged = replicas.find(({ identity }) => identity !== undefined)?.identity;
  const clusterIdentity = found.clusterIdentity ?? logged ?? (isAlone ? found.folderId : undefined);
  const foreign = replicas.find(({ identity }) => identity !== undefined && identity !== clusterIdentity);
  if (foreign !== undefined)
    return {
      problem: `${foreign.folder} belongs to another cluster: it has the cluster identity ${foreign.identity}, and the data folder has ${clusterIdentity}. Move it out of the data folder`,
    };
  // Replicas in use: those that have voted, and those of early releases, which have a log but no file with Raft's state.
  const used = replicas.filter(({ folder }) => hasVoted(disk, folder) || readRecord(disk, folder) === undefined);
  const needsSamples = clusterIdentity === undefined && found.logSamples === undefined && used.length > 0;
  if (clusterIdentity === found.clusterIdentity && !needsSamples) return found;
  const samples = {};
  for (const { id, folder } of needsSamples ? used.slice(0, SAMPLED_PARTITIONS_MAX) : [])
    Object.assign(samples, await sampleLog(disk, folder, id));
  const completed = { ...found, clusterIdentity, logSamples: needsSamples ? samples : found.logSamples };
  // A folder that needs an upgrade must not be written yet. `upgrade` writes these values later.
  if (!needsUpgrade(found, levels)) await writeIdentity(disk, path, completed);
  return completed;
}

async function checkIdentity(
  disk: Disk,
  path: string,
  config: Config,
  { version, levels }: Software,
  folderId: string,
): Promise<Identity | Problem> {
  const mark: Identity = {
    format: DATA_FORMAT,
    recordFormat: RECORD_FORMAT,
    version,
    clusterId: config.clusterId,
    nodeId: config.nodeId,
    partitions: config.partitions,
    folderId,
  };
  const file = join(path, IDENTITY);
  const found = disk.fileSize(file) === null ? null : readIdentity(disk, file);
  const unusable = restoreProblemOf(disk, path, found);
  if (unusable !== undefined) return unusable;
  // A broker that the others have refused has left no data, and may come back with other options.
  if (found === null || (found !== undefined && found.isClusterFounded !== true && partitionIdsIn(disk, path).length === 0)) {
    // Keep the folder id: broker 0's becomes the identity of a new cluster, and other brokers may have adopted it already.
    const renewed = { ...mark, folderId: found?.folderId ?? folderId };
    await writeIdentity(disk, path, renewed);
    return renewed;
  }
  if (found === undefined) return { problem: `${file} cannot be read: restore it from a backup, or use another data folder` };
  const { recordFormat = 0 } = found;
  if (found.format > DATA_FORMAT) return newerFormat(path, `format ${found.format}`, found.version, DATA_FORMAT);
  if (recordFormat > RECORD_FORMAT) return newerFormat(path, `records of format ${recordFormat}`, found.version, RECORD_FORMAT);
  if (found.isClusterFounded === true && config.clusterSize === 1)
    return {
      problem: `data folder ${path} belongs to a broker of a cluster: start it with --cluster-size and --contact-points, or with --processes as before`,
    };
  if (found.partitions !== mark.partitions)
    return {
      problem: `data folder ${path} was made with --partitions ${found.partitions}: leave it so, and add partitions with \`millrace admin add-partitions\``,
    };
  for (const [key, flag] of [
    ['clusterId', '--cluster-id'],
    ['nodeId', '--node-id'],
  ] as const) {
    if (found[key] !== mark[key])
      return {
        problem: `data folder ${path} was made with ${flag} ${found[key]}, but the broker is started with ${flag} ${mark[key]}: use ${flag} ${found[key]}, or another --data-dir`,
      };
  }
  const renewed = { ...found, folderId: found.folderId ?? folderId, version: needsUpgrade(found, levels) ? found.version : version };
  if (found.folderId === undefined || found.version !== renewed.version) await writeIdentity(disk, path, renewed);
  return renewed;
}

/** Refuses a folder whose cluster was replaced, one with an unfinished restore, and that of a standby that is not promoted. */
function restoreProblemOf(disk: Disk, path: string, found: StoredIdentity | null | undefined): Problem | undefined {
  if (found !== null) return found?.isSuperseded === true ? supersededProblem(path) : undefined;
  if (disk.fileSize(join(path, UNFINISHED_RESTORE)) !== null)
    return { problem: `data folder ${path} has a restore that did not end: run \`millrace restore\` again, or empty the folder` };
  if (disk.fileSize(join(path, STANDBY)) === null) return undefined;
  return {
    problem: `data folder ${path} belongs to a standby: start it with 'millrace restore --follow', and run 'millrace admin promote'`,
  };
}

export function supersededProblem(path: string): Problem {
  return {
    problem: `a promoted standby or a restored copy has replaced this cluster, so no broker may run with the data folder ${path} again: make this site the standby with 'millrace restore --follow'. After a forced promotion, 'millrace log lost' lists what was lost`,
  };
}

/** Refuses a folder whose feature level is above those of this build, before anything in it is written. */
function levelProblemOf(disk: Disk, path: string, levels: LevelRange): Problem | undefined {
  const file = join(path, IDENTITY);
  const found = disk.fileSize(file) === null ? undefined : readIdentity(disk, file);
  if (found === undefined || (found.level ?? 0) <= levels.max) return undefined;
  return {
    problem: `data folder ${path} is at feature level ${found.level}, and this version supports ${rangeText(levels)}: start version ${found.version} or a later one. Only a restore from before the upgrade leads back`,
  };
}

function newerFormat(path: string, format: string, writer: string, known: number): Problem {
  return {
    problem: `data folder ${path} has ${format}, written by version ${writer}, and this version reads formats up to ${known}: start that version again, or use another --data-dir`,
  };
}

async function writeIdentity(disk: Disk, path: string, mark: Identity): Promise<void> {
  const part = join(path, `${IDENTITY}.part`);
  // A broker that was killed here has left one behind.
  disk.remove(part);
  const file = disk.open(part, 'create');
  try {
    const bytes = Buffer.from(`${JSON.stringify(mark)}\n`);
    file.writeAt(bytes, 0);
    file.truncate(bytes.length);
    await file.sync();
  } finally {
    file.close();
  }
  disk.rename(part, join(path, IDENTITY));
  await disk.syncDirectory(path);
}

function readIdentity(disk: Disk, path: string): StoredIdentity | undefined {
  const file = disk.open(path, 'read');
  try {
    const bytes = Buffer.alloc(file.sizeBytes());
    file.readAt(bytes, 0);
    const parsed: unknown = JSON.parse(bytes.toString('utf8'));
    return typeof parsed === 'object' && parsed !== null && 'format' in parsed ? (parsed as StoredIdentity) : undefined;
  } catch {
    return undefined;
  } finally {
    file.close();
  }
}
