/** Lets the state stores of a simulated broker take space on its disk. As in RocksDB, deleted rows stay until a compaction copies the rest. */
import { MemoryStore } from '../../../broker/src/shell/partition/store/memory-store.ts';
import { encodeRow } from '../../../broker/src/shell/partition/store/row-codec.ts';
import type { StateStore, StoreProblem } from '../../../broker/src/shell/partition/store/state-store.ts';

const NO_SPACE: StoreProblem = { kind: 'repeat', problem: 'No space left on device' };

interface Files {
  tableBytes: number;
  /** Of the write-ahead log. */
  unflushedBytes: number;
}

export class StoreSpace {
  /** By folder: of the stores that are open, and of those that earlier processes have left. */
  #open = new Map<string, Files>();
  readonly #left = new Map<string, Files>();

  get bytes(): number {
    return [...this.#open.values()].reduce((sum, files) => sum + files.tableBytes + files.unflushedBytes, 0);
  }

  /** The promises of a killed process go on, and change nothing here. */
  crash(): void {
    for (const [folder, files] of this.#open) this.#left.set(folder, { ...files });
    this.#open = new Map();
  }

  /** From now on, each write of the store needs free space. */
  bind(store: StateStore, folder: string, freeBytes: () => number): void {
    if (!(store instanceof MemoryStore)) throw new TypeError('Expected a store in memory');
    const left = store.committedPosition > 0 ? this.#left.get(folder) : undefined;
    const files = { tableBytes: 0, unflushedBytes: 0, ...left, temporaryBytes: (): number => files.unflushedBytes };
    const open = this.#open.set(folder, files);
    const flushFiles = (): boolean => {
      if (files.unflushedBytes > freeBytes()) return false;
      [files.tableBytes, files.unflushedBytes] = [files.tableBytes + files.unflushedBytes, 0];
      return true;
    };
    // RocksDB flushes the write-ahead log of a killed process while it opens, so the first batch does not add to that log.
    flushFiles();
    const sound = MemoryStore.prototype;
    const bound: Pick<StateStore, 'files' | 'commit' | 'flush' | 'purge' | 'paste' | 'close'> = {
      files,
      async commit(batch) {
        const bytes = batch.changes.reduce((sum, { row }) => sum + (row ? encodeRow(row).length : 0), 0);
        if (bytes > freeBytes()) return NO_SPACE;
        files.unflushedBytes += bytes;
        return sound.commit.call(store, batch);
      },
      async flush() {
        return flushFiles() ? sound.flush.call(store) : NO_SPACE;
      },
      async purge() {
        const problem = await store.flush();
        const liveBytes = [...store.crash(0).rows.values()].reduce((sum, row) => sum + row.length, 0);
        if (problem !== undefined || liveBytes > freeBytes()) return problem ?? NO_SPACE;
        files.tableBytes = liveBytes;
        return undefined;
      },
      async paste(piece) {
        if (piece.length > freeBytes()) return NO_SPACE;
        files.tableBytes += piece.length;
        return sound.paste.call(store, piece);
      },
      // Simulated brokers are only killed, so one that closes a store replaces it.
      close() {
        open.delete(folder);
        return sound.close.call(store);
      },
    };
    Object.assign(store, bound);
  }
}
