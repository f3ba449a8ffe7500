/** The space that a RocksDB store takes on its disk. */
import { readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type RocksDB from 'rocksdb-native';
import { isProblem } from '../../../core/protocol/problem.ts';
import { measureSpace } from '../../platform/disk.ts';
import { nodeDisk } from '../../platform/node-disk.ts';
import type { StoreFiles } from './state-store.ts';

/** Size of the memtable, in bytes: RocksDB writes a file when it is full. There are up to two of them. */
const WRITE_BUFFER_BYTES = { min: 1024 * 1024, max: 16 * 1024 * 1024 };
/** Each write-ahead log takes the size of a memtable at once, so that must be small beside the reserve of a small disk. */
const WRITE_BUFFER_SHARE = 1 / 128;
/** The unit of `Stats.blocks`. Unlike the size, they include what RocksDB has allocated in advance. */
const BLOCK_BYTES = 512;

export function writeBufferBytes(directory: string): number {
  const { min, max } = WRITE_BUFFER_BYTES;
  const space = measureSpace(nodeDisk, dirname(directory));
  return isProblem(space) ? max : Math.max(min, Math.min(max, Math.floor(WRITE_BUFFER_SHARE * space.totalBytes)));
}

export class RocksFiles implements StoreFiles {
  readonly #directory: string;
  #tableBytes = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  get tableBytes(): number {
    return this.#tableBytes;
  }

  /** A database that is closed meanwhile keeps its last size. */
  async measure(database: RocksDB): Promise<void> {
    this.#tableBytes = await database.getProperty('rocksdb.live-sst-files-size').then(Number, () => this.#tableBytes);
  }

  temporaryBytes(): number {
    try {
      let blocks = 0;
      for (const name of readdirSync(this.#directory))
        if (/\.(sst|log)$/.test(name)) blocks += statSync(join(this.#directory, name), { throwIfNoEntry: false })?.blocks ?? 0;
      return Math.max(0, blocks * BLOCK_BYTES - this.#tableBytes);
    } catch {
      // With 0, the caller assumes that a compaction has yet to take all the space that it needs, which is the safe side.
      return 0;
    }
  }
}
