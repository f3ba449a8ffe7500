/** Keeps the SQLite files of the history within their disk, and gives the space of deleted rows back. */
import { isProblem } from '../../../core/protocol/problem.ts';
import { reserveBytesFor } from '../../partition/log/disk-budget.ts';
import { type Disk, type DiskSpace, measureSpace } from '../../platform/disk.ts';
import { SqlDatabase } from './database.ts';
import type { Retention } from './retention.ts';
import type { Database } from './statements.ts';

/** The share of the disk's reserve (space that the broker keeps free) that the history never uses. A restart and deletions need it. */
const UNTOUCHED_RESERVE_SHARE = 1 / 8;
/** So many bytes of records are written even on a full disk, because they may be those of a deletion. */
const OVERDRAFT_BYTES_MAX = 256 * 1024;
/** The share of the free space that records may take before a checkpoint. Until then they are on the disk three times. */
const UNSYNCED_SHARE = 1 / 64;
/** Unused pages stay for the next rows, up to these shares of their file and of the free space. */
const UNUSED_SHARE = { ofFile: 1 / 4, ofFree: 1 / 64 };
/** Fewer unused bytes are not worth a write. */
const UNUSED_BYTES_MIN = 256 * 1024;
/** Bytes that one transaction gives back: some milliseconds of work. */
const SLICE_BYTES = 4 * 1024 * 1024;
/** With less free space, write-ahead logs are cut off. Otherwise they keep their size, because growing slows the writes. */
const ROOMY_BYTES = 1024 ** 3;
/** The target for free space is at least this multiple of the reserve, so that the broker accepts work once the target is reached. */
const TARGET_RESERVES_MIN = 3;
/** `PRAGMA auto_vacuum` of a file that can shrink. */
const INCREMENTAL = 2;

const UNMEASURED: DiskSpace = { freeBytes: Number.POSITIVE_INFINITY, totalBytes: 0 };

export class HistorySpace {
  readonly #disk: Pick<Disk, 'space'>;
  readonly #folder: string;
  #overdraftBytes = 0;

  constructor(disk: Pick<Disk, 'space'>, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
  }

  /** Throws unless records of so many bytes fit. Returns how many bytes may be written between two checkpoints. */
  require(bytes: number): number {
    const space = this.#measure();
    const fits = space.freeBytes - bytes >= UNTOUCHED_RESERVE_SHARE * reserveBytesFor(space);
    this.#overdraftBytes = fits ? 0 : this.#overdraftBytes + bytes;
    if (this.#overdraftBytes > OVERDRAFT_BYTES_MAX)
      throw new Error('the disk is full: free space, or let the broker delete old history with --keep-free-percent');
    return UNSYNCED_SHARE * space.freeBytes;
  }

  /** Adds a size limit to `retention` if the disk has less than `freePercent` free. The history's unused pages count as free. */
  limit(retention: Retention, freePercent: number, databases: readonly Database[]): Retention {
    if (freePercent === 0) return retention;
    const space = this.#measure();
    const targetBytes = Math.max((space.totalBytes * freePercent) / 100, TARGET_RESERVES_MIN * reserveBytesFor(space));
    if (space.freeBytes >= targetBytes) return retention;
    const fileBytes = databases.reduce((sum, one) => sum + (one instanceof SqlDatabase ? sizeOf(one).fileBytes : 0), 0);
    return { ...retention, roomBytes: Math.max(0, fileBytes + space.freeBytes - targetBytes) };
  }

  /** Gives some unused pages back. `more`: call it again. `rewrite`: the file is of an earlier release, and only a copy is smaller. */
  shrink(database: Database): 'done' | 'more' | 'rewrite' {
    if (!(database instanceof SqlDatabase)) return 'done';
    const { freeBytes } = this.#measure();
    const isShort = freeBytes < ROOMY_BYTES;
    // While a reader holds the log, moving pages would only make that longer.
    if (isShort && !database.truncateLog()) return 'done';
    const { fileBytes, unusedBytes, pageBytes, canShrink } = sizeOf(database);
    const keptBytes = Math.min(UNUSED_SHARE.ofFile * fileBytes, UNUSED_SHARE.ofFree * freeBytes);
    if (unusedBytes <= Math.max(UNUSED_BYTES_MIN, keptBytes)) return 'done';
    if (!canShrink) return isShort ? 'rewrite' : 'done';
    database.exec(`PRAGMA incremental_vacuum(${1 + Math.floor(Math.min(SLICE_BYTES, freeBytes / 4) / pageBytes)})`);
    return database.truncateLog() ? 'more' : 'done';
  }

  /** A disk that does not tell its space is no reason to refuse or delete anything. */
  #measure(): DiskSpace {
    const space = measureSpace(this.#disk, this.#folder);
    return isProblem(space) ? UNMEASURED : space;
  }
}

function sizeOf(database: SqlDatabase): { fileBytes: number; unusedBytes: number; pageBytes: number; canShrink: boolean } {
  const read = (name: string): number => Number(database.get(`SELECT ${name} FROM pragma_${name}`)?.[name]);
  const pageBytes = read('page_size');
  return {
    fileBytes: read('page_count') * pageBytes,
    unusedBytes: read('freelist_count') * pageBytes,
    pageBytes,
    canShrink: read('auto_vacuum') === INCREMENTAL,
  };
}
