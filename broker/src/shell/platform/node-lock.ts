/**
 * Lock files. A lock of the operating system keeps others out, also those in another container, and ends with its process.
 * The file names that process, too: for messages, for earlier releases that only look at the name, and for file systems
 * without locks.
 */
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { type DiskLock, type DiskLockHeld, diskErrorCode } from './disk.ts';

/** Limit of attempts. One fails when the holder removes the file just before it is locked here. */
const LOCK_ATTEMPTS_MAX = 3;
/** The locked bytes; a length of 0 means all. Windows lets nobody read them, and macOS locks only whole files. */
const [LOCKED_OFFSET, LOCKED_LENGTH] = process.platform === 'win32' ? [2 ** 30, 1] : [0, 0];

/** The part of fs-native-extensions that is used. */
interface FileLocks {
  readonly tryLock: (descriptor: number, offset: number, length: number, options: { readonly shared: boolean }) => boolean;
}

const require = createRequire(import.meta.url);

/**
 * Takes the lock file at a path, or says who has it. The file has the process id, the start time of
 * the process, and the boot id. So a process id that was used before does not count as the owner
 * (in a container it is always 1).
 */
export function takeLockFile(path: string): DiskLock | DiskLockHeld {
  for (let attempt = 0; attempt < LOCK_ATTEMPTS_MAX; attempt++) {
    const descriptor = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT);
    let lock: DiskLock | undefined;
    try {
      if (isInUse(path, descriptor, { shared: false })) break;
      if (!isFileAt(path, descriptor)) continue;
      fs.ftruncateSync(descriptor);
      fs.writeSync(descriptor, holderOf(process.pid));
      lock = lockTaken(path, descriptor);
      return lock;
    } finally {
      if (lock === undefined) fs.closeSync(descriptor);
    }
  }
  return { held: false, by: `${describeHolder(readIfThere(path))} (lock file ${path})` };
}

/** Whether a process has the lock. It changes nothing. */
export function isLockedByOther(path: string): boolean {
  let descriptor: number;
  try {
    descriptor = fs.openSync(path, 'r');
  } catch {
    return false;
  }
  try {
    return isInUse(path, descriptor, { shared: true });
  } finally {
    fs.closeSync(descriptor);
  }
}

/** If nobody else has the lock of the operating system, the descriptor has it afterwards. */
function isInUse(path: string, descriptor: number, options: { readonly shared: boolean }): boolean {
  try {
    // Loaded here, because it has no build for some systems on which tools and the broker for tests work.
    const { tryLock } = require('fs-native-extensions') as FileLocks;
    if (!tryLock(descriptor, LOCKED_OFFSET, LOCKED_LENGTH, options)) return true;
  } catch {
    // There are no such locks here, so the name in the file decides.
  }
  return isAlive(readIfThere(path));
}

function isFileAt(path: string, descriptor: number): boolean {
  return fs.statSync(path, { bigint: true, throwIfNoEntry: false })?.ino === fs.fstatSync(descriptor, { bigint: true }).ino;
}

function lockTaken(path: string, descriptor: number): DiskLock {
  let isHeld = true;
  return {
    held: true,
    release() {
      if (!isHeld) return;
      isHeld = false;
      try {
        // While it is still locked: afterwards it could be the file of the next holder.
        if (isFileAt(path, descriptor)) fs.rmSync(path, { force: true });
      } finally {
        fs.closeSync(descriptor);
      }
    },
  };
}

function describeHolder(holder: string): string {
  const [processId = ''] = holder.split(' ');
  if (holder === holderOf(process.pid)) return `this process, ${processId}`;
  if (processId === '') return 'another process';
  return isAlive(holder) ? `process ${processId}` : `process ${processId} of another container or machine`;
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
