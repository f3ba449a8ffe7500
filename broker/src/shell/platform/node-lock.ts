/**
 * Lock files. Node has no `flock`, so a lock file names its process. The lock is free when that
 * process no longer exists.
 */
import fs from 'node:fs';
import { type DiskLock, type DiskLockHeld, diskErrorCode } from './disk.ts';

/** Limit of attempts. An attempt fails when another process takes the free lock first. */
const LOCK_ATTEMPTS_MAX = 3;
/**
 * A removal takes less than a millisecond. After this time, its process must have died. In
 * milliseconds.
 */
const TAKE_OVER_MS_MAX = 10_000;

/**
 * Paths of the locks that this process has. The file alone is not enough: a process id may have
 * been used before a restart.
 */
const heldHere = new Set<string>();

/**
 * Takes the lock file at a path, or says who has it. The file has the process id, the start time of
 * the process, and the boot id. So a process id that was used before does not count as the owner
 * (in a container it is always 1). Containers that share a folder do not see each other's
 * processes. There the lock of the state store keeps a second broker out.
 */
export function takeLockFile(path: string): DiskLock | DiskLockHeld {
  if (heldHere.has(path)) return { held: false, by: `this process (${process.pid}, lock file ${path})` };
  const mine = holderOf(process.pid);
  let holder = '';
  for (let attempt = 0; attempt < LOCK_ATTEMPTS_MAX; attempt++) {
    if (createExclusively(path, mine)) return lockTaken(path);
    holder = readIfThere(path);
    if (isAlive(holder)) break;
    removeStale(path, holder);
  }
  return { held: false, by: `process ${holder.split(' ')[0] || 'unknown'} (lock file ${path})` };
}

/** Whether another process has the lock. It changes nothing. */
export function isLockedByOther(path: string): boolean {
  return isAlive(readIfThere(path));
}

function lockTaken(path: string): DiskLock {
  heldHere.add(path);
  return {
    held: true,
    release() {
      if (heldHere.delete(path)) fs.rmSync(path, { force: true });
    },
  };
}

/**
 * Removes the lock of a dead process. A second lock protects the removal: otherwise two processes
 * could remove each other's new lock.
 */
function removeStale(path: string, holder: string): void {
  const guard = `${path}.take-over`;
  const guardFile = fs.statSync(guard, { throwIfNoEntry: false });
  if (guardFile && Date.now() - guardFile.mtimeMs > TAKE_OVER_MS_MAX) fs.rmSync(guard, { force: true });
  if (!createExclusively(guard, '')) return;
  if (readIfThere(path) === holder) fs.rmSync(path, { force: true });
  fs.rmSync(guard, { force: true });
}

function createExclusively(path: string, text: string): boolean {
  try {
    fs.writeFileSync(path, text, { flag: 'wx' });
    return true;
  } catch (error) {
    if (diskErrorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

function isAlive(holder: string): boolean {
  const processId = Number(holder.split(' ')[0]);
  if (!Number.isInteger(processId) || processId <= 0) return false;
  if (processId === process.pid) return false;
  try {
    process.kill(processId, 0);
  } catch (error) {
    if (diskErrorCode(error) === 'ESRCH') return false;
  }
  return holderOf(processId) === holder;
}

/**
 * Returns process id, start time and boot id as one text. Without /proc the last two are empty, and
 * the process id alone decides.
 */
function holderOf(processId: number): string {
  const status = readIfThere(`/proc/${processId}/stat`);
  // The second field is the program's name in brackets and may hold blanks; start time is the 22nd
  // field.
  const fields = status.slice(status.lastIndexOf(')') + 2).split(' ');
  // A process that has ended and only waits to be counted by its parent holds no file any more.
  const startTime = fields[0] === 'Z' ? 'ended' : (fields[19] ?? '');
  const boot = readIfThere('/proc/sys/kernel/random/boot_id').trim();
  return `${processId} ${startTime} ${boot}`;
}

function readIfThere(path: string): string {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
