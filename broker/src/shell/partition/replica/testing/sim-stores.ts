/**
 * The state stores of a simulated machine, in memory. As with RocksDB, a folder that is open cannot be opened again, and
 * one that was removed is empty.
 */
import type { SimDisk } from '../../../platform/simulated/sim-disk.ts';
import { type MemoryImage, MemoryStore } from '../../store/memory-store.ts';
import type { OpenedStore } from '../../store/state-store.ts';

export class SimStores {
  /** What earlier processes have left, by folder. */
  readonly #images: Map<string, MemoryImage>;
  /** The stores that this process has opened, by folder. */
  readonly #stores = new Map<string, MemoryStore>();
  /** Stores whose folders were removed while they were open. */
  readonly #removed = new Set<MemoryStore>();

  /** `found`: see {@link crash}. */
  constructor(found: ReadonlyMap<string, MemoryImage> = new Map()) {
    this.#images = new Map(found);
  }

  open(folder: string): Promise<OpenedStore> {
    const earlier = this.#stores.get(folder);
    if (earlier !== undefined && isOpen(earlier))
      return Promise.resolve({ kind: 'locked', problem: `the state store in ${folder} is open in this process` });
    const found = earlier === undefined || this.#removed.has(earlier) ? this.#images.get(folder) : earlier.crash(0);
    const store = new MemoryStore(found);
    this.#stores.set(folder, store);
    return Promise.resolve({ store });
  }

  /** Returns the disk for the process. A folder that it removes loses its store, too. */
  withDisk(disk: SimDisk): SimDisk {
    return {
      ...disk,
      removeDirectory: (path) => {
        disk.removeDirectory(path);
        this.#remove(path);
      },
      // Nobody opens a store that was moved away.
      rename: (from, to) => {
        // A store has no files on this disk.
        if (!this.#stores.has(from)) disk.rename(from, to);
        this.#remove(from);
      },
    };
  }

  /**
   * Returns the stores as the next process finds them. `keptCommits` tells how many of the commits since the last flush
   * are left. Promises of the process that has ended may still use these ones.
   */
  crash(keptCommits: (unflushed: number) => number): SimStores {
    const left = new Map(this.#images);
    for (const [folder, store] of this.#stores)
      if (!this.#removed.has(store)) left.set(folder, store.crash(keptCommits(store.unflushedCommits)));
    return new SimStores(left);
  }

  #remove(path: string): void {
    const isInside = (folder: string): boolean => folder === path || folder.startsWith(`${path}/`);
    for (const folder of this.#images.keys()) if (isInside(folder)) this.#images.delete(folder);
    for (const [folder, store] of this.#stores) if (isInside(folder)) this.#removed.add(store);
  }
}

function isOpen(store: MemoryStore): boolean {
  return store.failure?.kind !== 'closed';
}
