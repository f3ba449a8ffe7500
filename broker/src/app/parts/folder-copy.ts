/** A start-up step that warns when a broker runs on a plain copy of a data folder, which may lack work that the original has done. */
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemPlatform } from '../../shell/platform/platform.ts';
import type { Assembly } from '../assembly.ts';

/**
 * A marker file that holds the folder id and its own inode number. A copy of the file has another inode, which reveals the copy. A volume
 * snapshot keeps the inodes, and is not detected.
 */
export const ORIGINAL = 'original';

const COPIED =
  "the data folder has been copied since its last start. If it was only moved, all is well. If the original has run since, its later work is missing, and is done again with the same keys: stop the brokers, and run 'millrace restore --data-dir FOLDER'. A copy for tests must not reach the brokers, archive or fleet of production";

/** Warns once, and does not refuse to start: a folder that was moved to another disk looks the same as an outdated copy. */
export async function folderCopy(assembly: Assembly): Promise<void> {
  const { platform, log } = assembly.environment;
  if (platform.disk !== systemPlatform.disk) return;
  const folder = assembly.get('folder');
  const path = join(folder.path, ORIGINAL);
  const inode = async (): Promise<string> => String((await stat(path, { bigint: true })).ino);
  try {
    const [id, noted] = (await readFile(path, { encoding: 'utf8', flag: 'a+' })).split(' ');
    // A restore gives the folder a new id.
    if (id === folder.id && noted === (await inode())) return;
    if (id === folder.id) log.warn({ data: folder.path }, COPIED);
    await writeFile(path, `${folder.id} ${await inode()}`);
  } catch {
    // The check is optional, and a broker must also start on a full disk.
  }
}
