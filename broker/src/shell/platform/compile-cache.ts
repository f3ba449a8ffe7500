/** Chooses the folder in which V8 keeps compiled code, so that the next start is faster. */
import { mkdirSync, realpathSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

const WRITABLE_BY_OTHERS = 0o022;
/** In such a folder, as in `/tmp`, only its owner can replace an entry. */
const STICKY = 0o1000;

/**
 * Creates `millrace/compiled` in the user's cache folder. Undefined if that fails, or if another user could put code there, as anybody
 * could in Node's default below `/tmp`.
 */
export function compileCacheFolder(environment: NodeJS.ProcessEnv = process.env): string | undefined {
  try {
    const wanted = join(environment['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'millrace', 'compiled');
    mkdirSync(wanted, { recursive: true, mode: 0o700 });
    const folder = realpathSync(wanted);
    // Windows has no such modes, and a profile belongs to its user.
    return process.platform === 'win32' || isProtected(folder) ? folder : undefined;
  } catch {
    return undefined;
  }
}

function isProtected(folder: string, isAncestor = false): boolean {
  const { uid, mode } = statSync(folder);
  if (uid !== 0 && uid !== process.geteuid?.()) return false;
  if ((mode & WRITABLE_BY_OTHERS) !== 0 && !(isAncestor && (mode & STICKY) !== 0)) return false;
  return dirname(folder) === folder || isProtected(dirname(folder), true);
}
