/**
 * The data folder of a standby: a copy of a cluster that follows its backup archive, and can be promoted to replace it. The folder has the
 * layout of a broker's, but gets `broker.json` only at the promotion. A timeline is one unbroken history of the cluster; each promotion
 * begins a new one.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isProblem } from '../../core/protocol/problem.ts';
import { getPromotion } from '../../shell/downstream/archive/format/promotions.ts';
import { openArchiveStore } from '../../shell/downstream/archive/stores/open-store.ts';
import { orThrow } from '../../shell/downstream/restore/restored-state.ts';
import { RestoreError } from '../../shell/downstream/restore/source.ts';
import type { Promoted } from '../../shell/downstream/standby/standby-parts.ts';
import type { DiskLock } from '../../shell/platform/disk.ts';
import type { Logger } from '../../shell/platform/logger.ts';
import { type Platform, systemPlatform } from '../../shell/platform/platform.ts';
import { engineVersion } from '../../shell/platform/version.ts';
import { FORMER_TIMELINES, type FolderFacts, makeContentPrivate, markRestoredFolder, readFolderFacts, STANDBY } from '../data-folder.ts';
import { isDataFolder } from './folder-source.ts';
import { checkEmpty, lockFolder } from './work-folder.ts';

/** The entries that are set aside, in order. `broker.json` goes last, so that the next start continues an interrupted move. */
const MOVED = ['exporters', 'processes', 'partitions', 'broker.json'];

const { disk } = systemPlatform;

/** The facts of a folder whose standby was promoted, and has not been replaced since. Otherwise undefined. */
export function promotedFolder(dataDir: string): FolderFacts | undefined {
  const facts = isDataFolder(dataDir) ? readFolderFacts(disk, dataDir) : undefined;
  return isProblem(facts) || facts?.promotedFrom === undefined || facts.isSuperseded === true ? undefined : facts;
}

/** Locks a folder that is empty, a standby's, or that of a replaced cluster, whose data it sets aside. Rejects for any other. */
export async function claimStandbyFolder(dataDir: string, archive: string, log: Logger): Promise<DiskLock> {
  if (![STANDBY, FORMER_TIMELINES, 'broker.json'].some((name) => existsSync(join(dataDir, name)))) checkEmpty(dataDir);
  disk.makeDirectory(dataDir);
  const lock = lockFolder(dataDir);
  try {
    if (isDataFolder(dataDir)) await setAside(orThrow(readFolderFacts(disk, dataDir)), archive, log);
    disk.makeDirectory(join(dataDir, STANDBY));
    makeContentPrivate(disk, dataDir, log);
    await disk.syncDirectory(dataDir);
    return lock;
  } catch (error) {
    lock.release();
    throw error;
  }
}

/** The last step of a promotion. */
export async function markPromoted(platform: Platform, dataDir: string, promoted: Promoted): Promise<void> {
  const { clusterId, firstPartitionCount: partitions, level, formerTimeline, promotion } = promoted;
  const facts = { clusterId, partitions, level, version: engineVersion, clusterIdentity: promotion.successor };
  await markRestoredFolder(platform, dataDir, { ...facts, promotedFrom: { formerTimeline, promotion } });
  platform.disk.removeDirectory(join(dataDir, STANDBY));
}

/** The folders with the data of replaced timelines inside a data folder. */
export function formerFolders(dataDir: string): readonly string[] {
  const folder = join(dataDir, FORMER_TIMELINES);
  return existsSync(folder)
    ? readdirSync(folder)
        .map((name) => join(folder, name))
        .filter(isDataFolder)
    : [];
}

async function setAside({ path, identity = 'unknown', isSuperseded }: FolderFacts, archive: string, log: Logger): Promise<void> {
  if (isSuperseded !== true && !(await isReplaced(archive, identity)))
    throw new RestoreError(
      `--data-dir ${path} has the data of a cluster that no standby has replaced: start it with 'millrace broker', or give the standby an empty folder`,
    );
  const aside = join(path, FORMER_TIMELINES, identity);
  disk.removeDirectory(join(path, STANDBY));
  disk.makeDirectory(aside);
  for (const name of MOVED.filter((one) => existsSync(join(path, one)))) {
    disk.rename(join(path, name), join(aside, name));
    for (const folder of [aside, join(path, FORMER_TIMELINES), path]) await disk.syncDirectory(folder);
  }
  log.warn(
    { aside },
    "the data of the replaced timeline was set aside: delete it when you do not need it. After a forced promotion, 'millrace log lost' reads it",
  );
}

async function isReplaced(archive: string, timeline: string): Promise<boolean> {
  const store = await openArchiveStore(archive);
  return (await getPromotion(store, timeline).finally(() => store.close()))?.state === 'promoted';
}
