/** The programs of other engines. They are fetched once from package registries, in fixed versions, into the user's cache. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';

/** Returns the folder with that name. If there is none, `fetch` fills it first; a second call after a failure begins anew. */
export async function fetchedOnce(name: string, fetch: (folder: string) => Promise<unknown>): Promise<string> {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'millrace', 'peers');
  const folder = join(cache, name);
  if (existsSync(folder)) return folder;
  const unfinished = `${folder}.${process.pid}`;
  rmSync(unfinished, { recursive: true, force: true });
  mkdirSync(unfinished, { recursive: true });
  console.error(`fetching ${name} into ${cache} (once, some minutes)`);
  await fetch(unfinished);
  renameSync(unfinished, folder);
  return folder;
}

/** Throws if a command is not installed. `remedy`: how to get it. */
export function requireCommand(command: string, remedy: string): void {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  if (!folders.some((folder) => existsSync(join(folder, command))))
    throw new Error(`Expected the command ${command}, but it is not on the PATH: ${remedy}`);
}
