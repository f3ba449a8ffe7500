/**
 * Gives the space of deleted rows back to the disk. RocksDB does that only in the course of further writes, and a broker that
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

export class StoreShrinker {
  readonly #state: State;
  readonly #store: Pick<StateStore, 'files' | 'purge'>;
  readonly #disk: Pick<DiskMonitor, 'isFull' | 'freeBytes'>;
  /** The deleted bytes when the last compaction began. */
  #compactedBytes: number | undefined;
  #isRunning = false;

  constructor(state: State, store: Pick<StateStore, 'files' | 'purge'>, disk: Pick<DiskMonitor, 'isFull' | 'freeBytes'>) {
    this.#state = state;
    this.#store = store;
    this.#disk = disk;
  }

  /** Compacts the store in the background if that pays. Call it after a batch; `isIdle`: that had no changes. */
  look(isIdle: boolean): void {
    const { isFull, freeBytes } = this.#disk;
    const tableBytes = this.#store.files?.tableBytes ?? 0;
    if (this.#isRunning || !(isIdle || isFull) || tableBytes < TABLE_BYTES_MIN) return;
    let deletedBytes = 0;
    for (const table of this.#state.tables.values()) deletedBytes += table.deletedBytes;
    const freedBytes = deletedBytes - (this.#compactedBytes ?? 0);
    const ifFull = isIdle ? DELETED_SHARE.idleAndFull : DELETED_SHARE.full;
    // Nobody knows what was deleted before the start.
    const mayPay = (isFull && this.#compactedBytes === undefined) || freedBytes >= tableBytes * (isFull ? ifFull : DELETED_SHARE.idle);
    if (mayPay && freeBytes >= compactionBytes(tableBytes - freedBytes)) void this.#compact(deletedBytes);
  }

  /** After a problem, the next look tries again. A store that cannot write is reported with the next batch. */
  async #compact(deletedBytes: number): Promise<void> {
    this.#isRunning = true;
    if ((await this.#store.purge()) === undefined) this.#compactedBytes = deletedBytes;
    this.#isRunning = false;
  }
}
