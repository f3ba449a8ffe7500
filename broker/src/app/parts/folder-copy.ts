/** The part that notices a broker on a plain copy of a data folder. */
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemPlatform } from '../../shell/platform/platform.ts';
import type { Assembly } from '../assembly.ts';

/** This file names its own inode, which no copy of it has. A snapshot of a whole volume keeps the inodes, and is not noticed. */
export const ORIGINAL = 'original';

const COPIED =
  "the data folder has been copied since its last start. If it was only moved, all is well. If the original has run since, its later work is missing, and is done again with the same keys: stop the brokers, and run 'millrace restore --data-dir FOLDER'. A copy for tests must not reach the brokers, archive or fleet of production";

/** It only warns, once: nothing in a folder tells a move to another disk from an old copy. */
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
    // A broker must also start on a full disk.
  }
}
