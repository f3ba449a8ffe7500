/** File helpers with fsync, for the codec's key store and object store in local or mounted folders. */
import { open, stat } from 'node:fs/promises';
import { CodecError } from './errors.ts';

export function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}

export async function unlessMissing<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** A store does not create its folder: with a typo or a volume that is not mounted, it would write where nobody else reads. */
export async function expectFolder(folder: string): Promise<void> {
  if ((await unlessMissing(stat(folder)))?.isDirectory() !== true)
    throw new CodecError('unavailable', `Expected the folder ${folder} of the codec, but it does not exist. Create or mount it`);
}

export async function writeDurably(path: string, content: Uint8Array, mode: number): Promise<void> {
  const file = await open(path, 'w', mode);
  try {
    await file.writeFile(content);
    await file.sync();
  } finally {
    await file.close();
  }
}

export async function syncFolder(path: string): Promise<void> {
  // Windows cannot sync a folder.
  if (process.platform === 'win32') return;
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
