/** The disk of the machine, with Node's `fs`. */

import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Disk, DiskError, type DiskFile, diskErrorCode, type FileAccess } from './disk.ts';
import { takeLockFile } from './node-lock.ts';
import { FOLDER_MODE } from './private-modes.ts';
import { closeDescriptor, openDescriptor } from './spare-descriptors.ts';

/**
 * Bytes that one call writes when a file is allocated. Linux keeps them in the page cache as one piece, and ext4 goes
 * through the whole piece for each later write and sync. With 1 MiB, a small write with its sync took a fifth longer.
 */
const ALLOCATE_CHUNK_BYTES = 128 * 1024;
/** Such calls at the same time: enough to be fast while the thread is busy, and few enough to leave the thread pool to others. */
const ALLOCATE_CALLS_MAX = 8;
/** Zeros that are synced at once, in bytes. A sync of the log waits behind them: behind 64 MiB, for up to 18 ms. */
const ALLOCATE_SYNC_BYTES = 4 * ALLOCATE_CALLS_MAX * ALLOCATE_CHUNK_BYTES;

/** The permission bits of accounts that are neither the owner nor in the group. */
const OTHERS = 0o007;

const OPEN_FLAGS: Readonly<Record<FileAccess, string>> = { read: 'r', write: 'r+', create: 'wx+' };

const writeAsync = promisify(fs.write);
const fsyncAsync = promisify(fs.fsync);
const rmAsync = promisify(fs.rm);
const fdatasyncAsync = promisify(fs.fdatasync);

/** The disk of this machine. */
export const nodeDisk: Disk = {
  open: (path, access) => openNodeFile(path, openDescriptor(path, OPEN_FLAGS[access])),
  allocate: allocateInBackground,
  allocateNow,
  fileSize,
  list: listFiles,
  rename: (from, to) => fs.renameSync(from, to),
  remove: (path) => fs.rmSync(path, { force: true }),
  removeInBackground: (path) => rmAsync(path, { force: true }),
  removeDirectory: (path) => fs.rmSync(path, { recursive: true, force: true }),
  makeDirectory,
  makePrivate,
  syncDirectory,
  space(directory) {
    const found = fs.statfsSync(directory);
    return { freeBytes: found.bavail * found.bsize, totalBytes: found.blocks * found.bsize };
  },
  lock: takeLockFile,
};

/**
 * Makes a folder, after its missing parents. Node's own `recursive` does not return on file systems
 * that have no place for new folders.
 */
function makeDirectory(path: string): void {
  if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory()) return;
  const parent = dirname(path);
  if (parent !== path) makeDirectory(parent);
  try {
    fs.mkdirSync(path, FOLDER_MODE);
  } catch (error) {
    const code = diskErrorCode(error);
    // Another process may have made it meanwhile.
    if (code === 'EEXIST' && fs.statSync(path).isDirectory()) return;
    if (code === 'ENOENT') throw new DiskError(code, `no folder can be made in ${parent}`);
    throw error;
  }
}

function makePrivate(path: string): void {
  const mode = fs.statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
  if ((mode & OTHERS) !== 0) fs.chmodSync(path, mode & ~OTHERS);
}

function fileSize(path: string): number | null {
  try {
    return fs.statSync(path).size;
  } catch (error) {
    // ENOTDIR: the path leads through a file.
    if (diskErrorCode(error) === 'ENOENT' || diskErrorCode(error) === 'ENOTDIR') return null;
    throw error;
  }
}

function listFiles(directory: string): readonly string[] {
  if (!fs.existsSync(directory)) return [];
  const entries = fs.readdirSync(directory, { withFileTypes: true });
  const files = entries.filter((entry) => (entry.isSymbolicLink() ? isLinkToFile(join(directory, entry.name)) : entry.isFile()));
  return files.map((file) => file.name).sort();
}

/**
 * A broken link counts as a file, so that reading it fails clearly. If a log's segment were silently left out, the log would seem damaged.
 */
function isLinkToFile(link: string): boolean {
  return !fs.existsSync(link) || fs.statSync(link).isFile();
}

function openNodeFile(path: string, descriptor: number): DiskFile {
  return {
    path,
    sizeBytes: () => fs.fstatSync(descriptor).size,
    readAt(target, offset) {
      let done = 0;
      while (done < target.length) {
        const got = fs.readSync(descriptor, target, done, target.length - done, offset + done);
        if (got === 0) break;
        done += got;
      }
      return done;
    },
    writeAt(bytes, offset) {
      // One call may write less than asked (signals, a disk that fills up): go on until all is
      // written or the system says why not.
      for (let done = 0; done < bytes.length;) done += fs.writeSync(descriptor, bytes, done, bytes.length - done, offset + done);
    },
    truncate: (sizeBytes) => fs.ftruncateSync(descriptor, sizeBytes),
    sync: () => fdatasyncAsync(descriptor),
    syncNow: () => fs.fdatasyncSync(descriptor),
    close: () => closeDescriptor(descriptor),
  };
}

async function allocateInBackground(path: string, sizeBytes: number): Promise<void> {
  const descriptor = openDescriptor(path, 'w');
  try {
    const zeros = Buffer.alloc(Math.min(ALLOCATE_CHUNK_BYTES, sizeBytes));
    const fill = async (from: number): Promise<void> => {
      const end = Math.min(from + zeros.length, sizeBytes);
      for (let at = from; at < end;) at += (await writeAsync(descriptor, zeros, 0, end - at, at)).bytesWritten;
    };
    for (let start = 0; start < sizeBytes; start += ALLOCATE_CALLS_MAX * zeros.length) {
      if (start > 0 && start % ALLOCATE_SYNC_BYTES === 0) await fdatasyncAsync(descriptor);
      // The file must stay open until all calls have ended, also after a failure.
      const calls = await Promise.allSettled(Array.from({ length: ALLOCATE_CALLS_MAX }, (_, call) => fill(start + call * zeros.length)));
      for (const call of calls) if (call.status === 'rejected') throw call.reason;
    }
    await fsyncAsync(descriptor);
  } finally {
    closeDescriptor(descriptor);
  }
}

function allocateNow(path: string, sizeBytes: number): void {
  const descriptor = openDescriptor(path, 'w');
  try {
    const zeros = Buffer.alloc(Math.min(ALLOCATE_CHUNK_BYTES, sizeBytes));
    for (let done = 0; done < sizeBytes;) done += fs.writeSync(descriptor, zeros, 0, Math.min(zeros.length, sizeBytes - done), done);
    fs.fsyncSync(descriptor);
  } finally {
    closeDescriptor(descriptor);
  }
}

async function syncDirectory(directory: string): Promise<void> {
  // Windows cannot open a folder as a file; its names are durable with the file's own sync.
  if (process.platform === 'win32') return;
  const descriptor = openDescriptor(directory, 'r');
  try {
    await fsyncAsync(descriptor);
  } finally {
    closeDescriptor(descriptor);
  }
}
