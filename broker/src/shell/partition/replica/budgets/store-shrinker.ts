/**
 * Gives the space of deleted and replaced rows back to the disk. RocksDB does that only in the course of further writes, and a broker that
 * is idle or full has none.
 */
import type { State } from '../../../../core/engine/state/state.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { DiskMonitor } from '../disk-monitor.ts';
import { compactionBytes } from './disk-claims.ts';

/** Smaller stores are not worth a compaction, in bytes. */
const TABLE_BYTES_MIN = 4 * 1024 * 1024;
/** The share of the store that must have been deleted. It limits how often the rest is copied. */
const DELETED_SHARE = { idle: 1 / 2, full: 1 / 4, idleAndFull: 1 / 32 };
/** The share by which the store may grow on a full disk. More could take the space that its compaction needs. */
const GROWN_SHARE = 1 / 8;
/** Text takes at most twice as much in UTF-8 as on the heap. */
const STORED_PER_HEAP_BYTE_MAX = 2;

type Disk = Pick<DiskMonitor, 'isFull' | 'freeBytes' | 'reserveBytes' | 'hasRoomFor'>;

export class StoreShrinker {
  readonly #state: State;
  readonly #store: Pick<StateStore, 'files' | 'purge'>;
  readonly #disk: Disk;
  /** Of the rows whose deletion a batch has. Later ones are still in the store, so a compaction does not free them. */
  #deletedBytes = 0;
  /** The deleted bytes when the last compaction began. */
  #compactedBytes: number | undefined;
  /** The size of the store when it was last compacted, or the disk had room. */
  #settledBytes = Number.POSITIVE_INFINITY;
  #running: Promise<void> | undefined;

  constructor(state: State, store: Pick<StateStore, 'files' | 'purge'>, disk: Disk) {
    this.#state = state;
    this.#store = store;
    this.#disk = disk;
  }

  /** Call it when the changed rows are taken for a batch. */
  taken(): void {
    this.#deletedBytes = 0;
    for (const table of this.#state.tables.values()) this.#deletedBytes += table.deletedBytes;
  }

  /**
   * Compacts the store in the background if that pays. Call it after a batch; `isIdle`: that had no changes.
   * Resolves when the next batch may be written.
   */
  async look(isIdle: boolean): Promise<void> {
    const { isFull, freeBytes, reserveBytes } = this.#disk;
    const tableBytes = this.#tableBytes;
    if (!isFull || tableBytes < this.#settledBytes) this.#settledBytes = tableBytes;
    // A busy broker leaves it to RocksDB, unless space is short: deleted rows must not be why new work is refused.
    if ((!isIdle && this.#disk.hasRoomFor(tableBytes)) || tableBytes < TABLE_BYTES_MIN) return;
    const deletedBytes = this.#deletedBytes;
    // A full disk takes little new data, so the store has grown by second copies of its rows.
    const replacedBytes = Math.min(tableBytes - this.#settledBytes, this.#settledBytes);
    if (replacedBytes > GROWN_SHARE * this.#settledBytes && freeBytes + reserveBytes >= compactionBytes(tableBytes - replacedBytes))
      return this.#compact(deletedBytes);
    const freedBytes = deletedBytes - (this.#compactedBytes ?? 0);
    const ifFull = isIdle ? DELETED_SHARE.idleAndFull : DELETED_SHARE.full;
    // Nobody knows what was deleted before the start.
    const mayPay = (isFull && this.#compactedBytes === undefined) || freedBytes >= tableBytes * (isFull ? ifFull : DELETED_SHARE.idle);
    if (mayPay && freeBytes >= compactionBytes(Math.min(tableBytes - freedBytes, this.#liveBytesMax))) void this.#compact(deletedBytes);
  }

  /** Without this bound, a store whose rows were deleted before the start would need room for a copy of all of them. */
  get #liveBytesMax(): number {
    let bytes = 0;
    for (const table of this.#state.tables.values()) bytes += table.hasAbsentRows ? Number.POSITIVE_INFINITY : table.bytes;
    return STORED_PER_HEAP_BYTE_MAX * bytes;
  }

  get #tableBytes(): number {
    return this.#store.files?.tableBytes ?? 0;
  }

  /** After a problem, the next look tries again for the deleted rows. A store that cannot write is reported with the next batch. */
  #compact(deletedBytes: number): Promise<void> {
    this.#running ??= this.#store.purge().then((problem) => {
      if (problem === undefined) this.#compactedBytes = deletedBytes;
      this.#settledBytes = this.#tableBytes;
      this.#running = undefined;
    });
    return this.#running;
  }
}
