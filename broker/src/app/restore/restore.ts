/** Restores a cluster from an archive, or from copies of its data folders, while no broker runs. */
import { join, resolve } from 'node:path';
import { describeDisputes } from '../../shell/downstream/archive/format/disputes.ts';
import { openArchiveStore } from '../../shell/downstream/archive/stores/open-store.ts';
import { type ArchiveSource, archiveSource, type RestorePoint } from '../../shell/downstream/restore/archive-source.ts';
import { checkTimeline } from '../../shell/downstream/restore/check-archive.ts';
import { computeCut, type PartitionCut } from '../../shell/downstream/restore/cut.ts';
import { describeClock } from '../../shell/downstream/restore/jump.ts';
import { restoreHistory } from '../../shell/downstream/restore/restored-history.ts';
import { RestoreError, type RestoreSource } from '../../shell/downstream/restore/source.ts';
import { openRocksStore } from '../../shell/partition/store/rocksdb-store.ts';
import { systemPlatform } from '../../shell/platform/platform.ts';
import { engineVersion } from '../../shell/platform/version.ts';
import { historyFolder } from '../data-folder.ts';
import { folderSource, isDataFolder } from './folder-source.ts';
import { BEFORE_RESTORE, inPlaceFolder } from './in-place.ts';
import { type Progress, type RestoredFolder, writeRestoredFolder } from './restored-folder.ts';
import { checkEmpty, scratchFolder, stagingFolder, type WorkFolder } from './work-folder.ts';

export interface RestoreRequest extends RestorePoint {
  /** One archive, or copies of the data folders of one cluster. Without any, `dataDir` is such a copy. */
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
    const source = await openSource({ ...request, locations }, join(work.path, 'source'), {
      progress,
      onClose: (close) => closes.push(close),
    });
    const found = await computeCut(source, (partitionId) => progress('cut', partitionId));
    const warnings = [...source.warnings, ...describeClock({ nowMs: Date.now(), newestMs: source.newestMs })];
    if (mode === 'dryRun') return { source, cuts: found, folder: undefined, warnings };
    const target = { platform: systemPlatform, openStore: openRocksStore, path: work.path, version: engineVersion, progress };
    const folder = await writeRestoredFolder(source, found, target);
    for (const partition of folder.partitions) {
      const { partitionId } = partition.cut.source;
      if (await restoreHistory(historyFolder(work.path), partition, progress('history', partitionId))) continue;
      warnings.push(`there is no SQLite history of partition ${partitionId} for that time, so it begins with the instances that still run`);
    }
    const damage = mode === 'verify' && 'timeline' in source ? await checkTimeline(source.timeline, progress('check')) : [];
    if (damage.length > 0)
      throw new RestoreError(`this point can be restored, but other parts of the archive are damaged:\n${damage.join('\n')}`);
    for (const close of closes.splice(0)) await close();
    await work.publish();
    return { source, cuts: folder.partitions.map(({ cut }) => cut), folder, warnings };
  } finally {
    for (const close of closes) await close();
    await work.close();
  }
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

async function openSource(
  request: RestoreRequest,
  scratch: string,
  parts: Parameters<typeof folderSource>[2],
): Promise<RestoreSource | ArchiveSource> {
  const { locations, to, timeline } = request;
  const archive = locations.find((location) => !isDataFolder(location));
  if (archive === undefined) {
    if (typeof to !== 'number' && timeline === undefined) return folderSource(locations, scratch, parts);
    throw new RestoreError('a copy of a data folder has only the moment in which it was taken: leave out --to and --timeline');
  }
  if (locations.length > 1) throw new RestoreError(`${archive} is not a data folder: name one archive, or several copies of data folders`);
  const store = await openArchiveStore(archive);
  parts.onClose(async () => store.close());
  const source = await archiveSource(store, request);
  return { ...source, warnings: [...source.warnings, ...(await describeDisputes(store, source.identity))] };
}
