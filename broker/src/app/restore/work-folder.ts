/** Where a restore writes until it is complete. A data folder gets all of the result or nothing. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { RestoreError } from '../../shell/downstream/restore/source.ts';
import type { DiskLock } from '../../shell/platform/disk.ts';
import { systemPlatform } from '../../shell/platform/platform.ts';
import { FOLDER_MODE } from '../../shell/platform/private-modes.ts';
import { LOCK, UNFINISHED_RESTORE } from '../data-folder.ts';

/** What a restore moves into a data folder, in this order. `broker.json` goes last, because it marks the restore as complete. */
const CONTENTS = ['exporters', 'partitions', 'broker.json'];
/** A new volume may have these. */
const HARMLESS = ['lost+found', LOCK];

const { disk } = systemPlatform;

export interface WorkFolder {
  /** It exists and is empty. */
  readonly path: string;
  /** Makes the content of {@link path} that of the data folder. */
  publish(): Promise<void>;
  /** Removes all that was not published. */
  close(): Promise<void> | void;
}

/** A folder whose content is never published. */
export function scratchFolder(): WorkFolder {
  const path = mkdtempSync(join(tmpdir(), 'millrace-restore-'));
  return { path, publish: () => Promise.resolve(), close: () => rmSync(path, { recursive: true, force: true }) };
}

/** Throws unless a restore may write to a data folder. What a killed restore has left does not count. */
export function checkEmpty(dataDir: string): void {
  if (!existsSync(dataDir)) return;
  if (!statSync(dataDir).isDirectory()) throw new RestoreError(`--data-dir ${dataDir} is a file: choose an empty folder`);
  const names = readdirSync(dataDir);
  const isUnfinished = names.includes(UNFINISHED_RESTORE) && !names.includes('broker.json');
  const [found] = names.filter((name) => !HARMLESS.includes(name) && !(isUnfinished && [UNFINISHED_RESTORE, ...CONTENTS].includes(name)));
  if (found !== undefined)
    throw new RestoreError(
      `--data-dir ${dataDir} is not empty (it has ${found}), and a restore overwrites nothing: choose an empty folder`,
    );
}

/**
 * Locks a data folder, and creates the work folder inside it: the data folder may be a volume of its own, and renames cannot cross volumes.
 */
export function stagingFolder(dataDir: string): WorkFolder {
  checkEmpty(dataDir);
  const firstCreated = mkdirSync(resolve(dataDir), { recursive: true, mode: FOLDER_MODE });
  const lock = lockFolder(dataDir);
  const path = join(dataDir, UNFINISHED_RESTORE);
  const clear = (): void => {
    // The work folder is removed last: while it exists, no broker starts with the data folder, even if this is killed in between.
    for (const name of [...CONTENTS.toReversed(), UNFINISHED_RESTORE]) rmSync(join(dataDir, name), { recursive: true, force: true });
  };
  try {
    // A broker may have used the folder before the lock was taken.
    checkEmpty(dataDir);
    clear();
    disk.makeDirectory(path);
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
    close() {
      if (isPublished) rmSync(path, { recursive: true, force: true });
      else clear();
      lock.release();
      if (!isPublished && firstCreated !== undefined && readdirSync(dataDir).length === 0) rmdirSync(dataDir);
    },
  };
}

export function lockFolder(dataDir: string): DiskLock {
  const lock = disk.lock(join(dataDir, LOCK));
  if (lock.held) return lock;
  throw new RestoreError(`data folder ${dataDir} is in use by ${lock.by}: stop that process, or choose another --data-dir`);
}

/** Moves a complete result into the data folder. It is durable when this resolves. */
export async function publish(path: string, dataDir: string): Promise<void> {
  await syncFolders(path);
  for (const name of CONTENTS.filter((content) => existsSync(join(path, content)))) {
    disk.rename(join(path, name), join(dataDir, name));
    await disk.syncDirectory(dataDir);
  }
  await disk.syncDirectory(dirname(resolve(dataDir)));
}

/** Makes the entries of a folder durable, at any depth. */
export async function syncFolders(path: string): Promise<void> {
  for (const entry of readdirSync(path, { withFileTypes: true })) if (entry.isDirectory()) await syncFolders(join(path, entry.name));
  await disk.syncDirectory(path);
}
