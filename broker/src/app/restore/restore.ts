/**
 * Restores a cluster from an archive (its continuous backup), or from copies of its data folders, while no broker runs. It first computes
 * the cut: a position in each partition's log, chosen so that the partitions are consistent with each other. Then it writes a data folder
 * with the state and the history at that cut.
 */
import { readdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { openArchiveStore } from '../../shell/downstream/archive/stores/open-store.ts';
import type { ArchiveSource, RestorePoint } from '../../shell/downstream/restore/archive-source.ts';
import { checkTimeline } from '../../shell/downstream/restore/check-archive.ts';
import { computeCut, type PartitionCut } from '../../shell/downstream/restore/cut.ts';
import { despiteDamage } from '../../shell/downstream/restore/damage.ts';
import { describeClock } from '../../shell/downstream/restore/jump.ts';
import { restoreHistory } from '../../shell/downstream/restore/restored-history.ts';
import { RestoreError, type RestoreSource } from '../../shell/downstream/restore/source.ts';
import { openRocksStore } from '../../shell/partition/store/rocksdb-store.ts';
import { systemPlatform } from '../../shell/platform/platform.ts';
import { engineVersion } from '../../shell/platform/version.ts';
import { BEFORE_RESTORE, historyFolder } from '../data-folder.ts';
import { folderSource, isDataFolder } from './folder-source.ts';
import { inPlaceFolder } from './in-place.ts';
import { type Progress, type RestoredFolder, writeRestoredFolder } from './restored-folder.ts';
import { checkEmpty, scratchFolder, stagingFolder, type WorkFolder } from './work-folder.ts';

export interface RestoreRequest extends RestorePoint {
  /** One archive, or copies of the data folders of one cluster. If this is empty, `dataDir` is itself a copy and is restored in place. */
  readonly locations: readonly string[];
  /** `dryRun` computes only the cut. `verify` restores into a temporary folder, and reads the rest of the archive, too. */
  readonly mode: 'restore' | 'dryRun' | 'verify';
  /** It must be empty or missing, unless it is one of the copies. Only a restore needs it. */
  readonly dataDir?: string | undefined;
  readonly progress?: Progress | undefined;
}

export interface RestoreResult {
  readonly source: RestoreSource;
  readonly cuts: readonly PartitionCut[];
  /** Undefined after a dry run. */
  readonly folder: RestoredFolder | undefined;
  readonly warnings: readonly string[];
}

/** Rejects with a {@link RestoreError} or an `ArchiveError`, or with an error of the disk. Then nothing was written. */
export async function restore(request: RestoreRequest): Promise<RestoreResult> {
  const { mode, progress = () => () => undefined } = request;
  const { work, locations } = await placesOf(request);
  const closes: (() => unknown)[] = [];
  try {
    const parts = { progress, onClose: (close: () => unknown) => closes.push(close) };
    const result = await withSource({ ...request, locations }, work.path, parts, (source) => write(source, mode, work.path, progress));
    if (mode === 'dryRun') return result;
    for (const close of closes.splice(0)) await close();
    await work.publish();
    return result;
  } finally {
    for (const close of closes) await close();
    await work.close();
  }
}

async function write(
  source: RestoreSource | ArchiveSource,
  mode: RestoreRequest['mode'],
  path: string,
  progress: Progress,
): Promise<RestoreResult> {
  const found = await computeCut(source, (partitionId) => progress('cut', partitionId));
  const warnings = [...source.warnings, ...describeClock({ nowMs: Date.now(), newestMs: source.newestMs })];
  if (mode === 'dryRun') return { source, cuts: found, folder: undefined, warnings };
  const target = { platform: systemPlatform, openStore: openRocksStore, path, version: engineVersion, progress };
  const folder = await writeRestoredFolder(source, found, target);
  for (const partition of folder.partitions) {
    const { partitionId } = partition.cut.source;
    if (await restoreHistory(historyFolder(path), partition, progress('history', partitionId))) continue;
    warnings.push(`there is no SQLite history of partition ${partitionId} for that time, so it begins with the instances that still run`);
  }
  const damage = mode === 'verify' && 'timeline' in source ? await checkTimeline(source.timeline, progress('check')) : [];
  if (damage.length > 0)
    throw new RestoreError(`this point can be restored, but other parts of the archive are damaged:\n${damage.join('\n')}`);
  return { source, cuts: folder.partitions.map(({ cut }) => cut), folder, warnings };
}

/** Whether the data folder is the source itself. */
export function isInPlace({ locations, dataDir }: RestoreRequest): boolean {
  return dataDir !== undefined && (locations.length === 0 || locations.some((location) => resolve(location) === resolve(dataDir)));
}

async function placesOf(request: RestoreRequest): Promise<{ readonly work: WorkFolder; readonly locations: readonly string[] }> {
  const { mode, dataDir, locations } = request;
  if (dataDir === undefined) {
    if (mode !== 'restore' && locations.length > 0) return { work: scratchFolder(), locations };
    throw new RestoreError('--data-dir is missing: name an empty folder for the restored data');
  }
  if (isInPlace(request)) {
    const others = locations.filter((location) => resolve(location) !== resolve(dataDir));
    if (mode !== 'restore') return { work: scratchFolder(), locations: [dataDir, ...others] };
    return { work: await inPlaceFolder(dataDir), locations: [join(dataDir, BEFORE_RESTORE), ...others] };
  }
  if (mode === 'dryRun') checkEmpty(dataDir);
  return { work: mode === 'restore' ? stagingFolder(dataDir) : scratchFolder(), locations };
}

/**
 * Opens the source and calls `use`, which writes to the empty folder `path`. If an object of the archive is damaged, `use` is called again
 * with a source that avoids the object.
 */
async function withSource(
  request: RestoreRequest,
  path: string,
  parts: Parameters<typeof folderSource>[2],
  use: (source: RestoreSource) => Promise<RestoreResult>,
): Promise<RestoreResult> {
  const { locations, to, timeline } = request;
  const archive = locations.find((location) => !isDataFolder(location));
  if (archive === undefined) {
    if (typeof to !== 'number' && timeline === undefined) return use(await folderSource(locations, join(path, 'source'), parts));
    throw new RestoreError('a copy of a data folder has only the moment in which it was taken: leave out --to and --timeline');
  }
  if (locations.length > 1) throw new RestoreError(`${archive} is not a data folder: name one archive, or several copies of data folders`);
  const store = await openArchiveStore(archive);
  parts.onClose(async () => store.close());
  return despiteDamage(store, request, (source) => {
    // An earlier attempt may have written a part.
    for (const name of readdirSync(path)) rmSync(join(path, name), { recursive: true });
    return use(source);
  });
}
