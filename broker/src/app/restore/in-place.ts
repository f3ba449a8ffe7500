/**
 * Restores a data folder in place, as is needed after the restore of a volume snapshot. The content is moved into a subfolder, which
 * becomes the source of the restore. If the restore is killed at any point, no broker starts, and the next restore continues.
 */
import { existsSync, lstatSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { RestoreError } from '../../shell/downstream/restore/source.ts';
import { systemPlatform } from '../../shell/platform/platform.ts';
import { BEFORE_RESTORE, UNFINISHED_RESTORE } from '../data-folder.ts';
import { ORIGINAL } from '../parts/folder-copy.ts';
import { isDataFolder } from './folder-source.ts';
import { lockFolder, publish, type WorkFolder } from './work-folder.ts';

/**
 * The entries that are moved, in order. Once `broker.json` is gone no broker starts, and once `partitions` has moved the move is complete.
 */
const MOVED = ['broker.json', ORIGINAL, 'exporters', 'processes', 'partitions'];

const { disk } = systemPlatform;

/** Moves the content of a data folder to {@link BEFORE_RESTORE}. `close` moves it back unless the restored data was published. */
export async function inPlaceFolder(dataDir: string): Promise<WorkFolder> {
  const [path, before] = [join(dataDir, UNFINISHED_RESTORE), join(dataDir, BEFORE_RESTORE)];
  const isUnfinished = !isDataFolder(dataDir) && existsSync(path) && isDataFolder(before);
  if (!isUnfinished && !isDataFolder(dataDir))
    throw new RestoreError(`${dataDir} is not the copy of a data folder: name an archive to restore into it with --archive`);
  if (!isUnfinished && existsSync(before) && readdirSync(before).length > 0)
    throw new RestoreError(`${before} is left from an earlier restore: delete it, or move it away`);
  const lock = lockFolder(dataDir);
  const move = async (names: readonly string[], from: string, to: string): Promise<void> => {
    for (const name of names.filter((one) => hasEntry(from, one))) {
      disk.rename(join(from, name), join(to, name));
      for (const folder of [from, to]) await disk.syncDirectory(folder);
    }
  };
  const removeResult = (): void => {
    if (hasEntry(before, 'partitions')) for (const name of MOVED) rmSync(join(dataDir, name), { recursive: true, force: true });
  };
  try {
    removeResult();
    for (const folder of [path, before]) disk.makeDirectory(folder);
    await move(MOVED, dataDir, before);
    for (const name of readdirSync(path)) rmSync(join(path, name), { recursive: true });
  } catch (error) {
    lock.release();
    throw error;
  }
  let isPublished = false;
  return {
    path,
    async publish() {
      await publish(path, dataDir);
      isPublished = true;
    },
    async close() {
      if (!isPublished) {
        removeResult();
        await move(MOVED.toReversed(), before, dataDir);
        rmdirSync(before);
      }
      rmSync(path, { recursive: true, force: true });
      lock.release();
    },
  };
}

/** Unlike `existsSync`, this also finds a relative symbolic link that dangles since it was moved. */
function hasEntry(folder: string, name: string): boolean {
  return lstatSync(join(folder, name), { throwIfNoEntry: false }) !== undefined;
}
