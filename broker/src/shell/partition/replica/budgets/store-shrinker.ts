/**
 * Decides when to compact a replica's state store, which gives the space of deleted and replaced rows back to the disk. RocksDB does that
 * by itself only in the course of further writes, and a broker that is idle or full has none.
 */
import type { State } from '../../../../core/engine/state/state.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { DiskMonitor } from '../disk-monitor.ts';
import { compactionBytes } from './disk-claims.ts';

/** Smaller stores are not worth a compaction, in bytes. */
const TABLE_BYTES_MIN = 4 * 1024 * 1024;
/** The share of the store that must have been deleted, by the state of the disk. It limits how often the live rows are copied. */
const DELETED_SHARE = { withRoom: 1 / 2, full: 1 / 4, fullAndIdle: 1 / 32 };
/** The share by which the store may grow on a full disk. More could take the space that its compaction needs. */
const GROWN_SHARE = 1 / 8;
/** The disk is about to become full when it has no room for commands with this share of the store's size. */
const LAST_ROOM_SHARE = 1 / 8;
/** A string takes at most twice as much in UTF-8 as on the heap. */
const STORED_PER_HEAP_BYTE_MAX = 2;

type Disk = Pick<DiskMonitor, 'isFull' | 'freeBytes' | 'reserveBytes' | 'hasRoomFor'>;

export class StoreShrinker {
  readonly #state: State;
  readonly #store: Pick<StateStore, 'files' | 'purge'>;
  readonly #disk: Disk;
  /** Total size of the rows whose deletion has reached the store. Rows deleted later are still there, so a compaction cannot free them. */
  #deletedBytes = 0;
  /** The value of `#deletedBytes` when the last compaction began, and the size of the store after it. Undefined before the first. */
  #compacted: { readonly deletedBytes: number; readonly tableBytes: number } | undefined;
  /** The size of the store when it was last compacted, or when the disk last had room. */
  #settledBytes = Number.POSITIVE_INFINITY;
  #running: Promise<void> | undefined;

  constructor(state: State, store: Pick<StateStore, 'files' | 'purge'>, disk: Disk) {
    this.#state = state;
    this.#store = store;
    this.#disk = disk;
  }

  /** Call it when the changed rows have been collected for a batch of the store. */
  taken(): void {
    this.#deletedBytes = 0;
    for (const table of this.#state.tables.values()) this.#deletedBytes += table.deletedBytes;
  }

  /**
   * Compacts the store in the background if that pays. Call it after a batch; `isIdle`: that batch had no changes. Resolves when the next
   * batch may be written.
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
    const freedBytes = deletedBytes - (this.#compacted?.deletedBytes ?? 0);
    const ifFull = isIdle ? DELETED_SHARE.fullAndIdle : DELETED_SHARE.full;
    const mayPay = freedBytes >= tableBytes * (isFull ? ifFull : DELETED_SHARE.withRoom) || this.#mayHideDeadRows(tableBytes);
    if (mayPay && freeBytes >= compactionBytes(Math.min(tableBytes - freedBytes, this.#liveBytesMax))) void this.#compact(deletedBytes);
  }

  /**
   * Nobody counts the rows that were replaced, or deleted before the broker started. So before the disk becomes full, the store is
   * compacted on suspicion: once after a start, and again whenever it has doubled. That bounds the cost if its rows are all live.
   */
  #mayHideDeadRows(tableBytes: number): boolean {
    return !this.#disk.hasRoomFor(LAST_ROOM_SHARE * tableBytes) && tableBytes >= 2 * (this.#compacted?.tableBytes ?? 0);
  }

  /** The most that a compaction must copy. Without this bound, a store full of dead rows would seem to need room for all of them. */
  get #liveBytesMax(): number {
    let bytes = 0;
    for (const table of this.#state.tables.values()) bytes += table.hasAbsentRows ? Number.POSITIVE_INFINITY : table.bytes;
    return STORED_PER_HEAP_BYTE_MAX * bytes;
  }

  get #tableBytes(): number {
    return this.#store.files?.tableBytes ?? 0;
  }

  /** After a problem, the next call of {@link look} tries again. A store that cannot write is reported with the next batch. */
  #compact(deletedBytes: number): Promise<void> {
    this.#running ??= this.#store.purge().then((problem) => {
      if (problem === undefined) this.#compacted = { deletedBytes, tableBytes: this.#tableBytes };
      this.#settledBytes = this.#tableBytes;
      this.#running = undefined;
    });
    return this.#running;
  }
}
