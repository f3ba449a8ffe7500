/**
 * The files of the broker. The interface is small, so that a simulated disk can replace the real
 * one and cause every fault.
 */
import type { Problem } from '../../core/protocol/problem.ts';

/**
 * A disk. Most calls are synchronous: they use the page cache and take microseconds, while the
 * promises of `fs` add about 0.1 ms to each. A failure is thrown as an Error with a `code` of errno
 * (ENOENT, EIO, ENOSPC). Paths use `/`. Nothing is durable before a sync: bytes need `sync` of the
 * file, and names need `syncDirectory` of the folder.
 */
export interface Disk {
  /**
   * Opens a file. `read` and `write` need an existing file. `create` creates an empty one and fails
   * with EEXIST if it exists.
   */
  open(path: string, access: FileAccess): DiskFile;
  /**
   * Creates a file of zeros in the background, or replaces the existing one, and syncs its bytes.
   * The name still needs `syncDirectory`.
   */
  allocate(path: string, sizeBytes: number): Promise<void>;
  /** Like {@link allocate}, but blocks until the file is written. */
  allocateNow(path: string, sizeBytes: number): void;
  /** Returns the size of a file in bytes; null if there is none. */
  fileSize(path: string): number | null;
  /** Returns the sorted names of the files in a folder; none if the folder does not exist. Links to files and broken links count. */
  list(directory: string): readonly string[];
  /** Renames a file. An existing target is replaced atomically. */
  rename(from: string, to: string): void;
  /** Removes a file if it exists. */
  remove(path: string): void;
  /** Like {@link remove}, but does not block the thread. A file of 64 MiB takes up to 50 ms. */
  removeInBackground(path: string): Promise<void>;
  /** Removes a folder with everything in it, if it exists. */
  removeDirectory(path: string): void;
  /** Creates a folder and its parents if they do not exist. Only their owner and group can enter them. */
  makeDirectory(path: string): void;
  /** Takes all permissions on a folder away from other accounts, if it exists. Throws if that is not allowed. */
  makePrivate(path: string): void;
  /** Makes created, renamed and removed names of a folder durable. */
  syncDirectory(directory: string): Promise<void>;
  /** Returns the free and total bytes of the disk with this folder. */
  space(directory: string): DiskSpace;
  /**
   * Takes a lock file, so that no second process uses the same folder. The result says who has the
   * lock.
   */
  lock(path: string): DiskLock | DiskLockHeld;
}

export type FileAccess = 'read' | 'write' | 'create';

/** An open file. */
export interface DiskFile {
  readonly path: string;
  sizeBytes(): number;
  /**
   * Reads up to `target.length` bytes from an offset. Returns their number, which is smaller only
   * at the end of the file.
   */
  readAt(target: Uint8Array, offset: number): number;
  /** Writes all bytes at an offset. The file grows if needed. */
  writeAt(bytes: Uint8Array, offset: number): void;
  truncate(sizeBytes: number): void;
  /**
   * Resolves when all bytes written before the call are durable. After a rejection, the content of
   * the file is unknown.
   */
  sync(): Promise<void>;
  /** Like {@link sync}, but blocks the thread. */
  syncNow(): void;
  close(): void;
}

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** A lock that this process has. */
export interface DiskLock {
  readonly held: true;
  release(): void;
}

/** A lock that another process has. `by` names it for the operator. */
export interface DiskLockHeld {
  readonly held: false;
  readonly by: string;
}

/** A failure of a disk. `code` is the one of errno. */
export class DiskError extends Error {
  readonly code: string;

  constructor(code: string, action: string) {
    super(`${code}: ${action}`);
    this.name = 'DiskError';
    this.code = code;
  }
}

/** Returns the errno code of an error of a disk; `EUNKNOWN` if it has none. */
export function diskErrorCode(error: unknown): string {
  if (typeof error === 'object' && error !== null && 'code' in error && typeof error.code === 'string') return error.code;
  return 'EUNKNOWN';
}

/** Calls {@link Disk.space}, and returns its error as a problem. Some file systems fail at this, and work otherwise. */
export function measureSpace(disk: Pick<Disk, 'space'>, directory: string): DiskSpace | Problem {
  try {
    return disk.space(directory);
  } catch (error) {
    return { problem: `the free space of the disk cannot be measured: ${String(error)}` };
  }
}
