/**
 * A simulated disk. It can lose unsynced writes in a crash, fail, return wrong bytes, and become
 * full.
 */
import { type Disk, DiskError, type DiskFile } from '../disk.ts';
import { type CrashKeeps, createSimContents, type SimContents } from './sim-file.ts';
import type { SimScheduler } from './sim-scheduler.ts';

/** An operation of the disk. The fault plan receives it before it happens. */
export interface SimDiskOperation {
  readonly kind: 'read' | 'write' | 'truncate' | 'sync' | 'name' | 'sync-names';
  readonly path: string;
  /** Number of the operation, from 1. Reads do not count. */
  readonly order: number;
  readonly offset: number;
  readonly lengthBytes: number;
}

/**
 * Decides about each operation. Null lets it succeed, a code lets it fail, and `garble` lets a read
 * return a wrong bit.
 */
export type SimDiskFaultPlan = (operation: SimDiskOperation) => 'EIO' | 'ENOSPC' | 'garble' | null;

export interface SimDiskOptions {
  /** Size of the disk in bytes. Writes beyond it fail with ENOSPC. Default: no limit. */
  readonly capacityBytes?: number;
  /** Space that is taken by what has no files here. Default: none. */
  readonly otherBytes?: () => number;
  /** Gives the virtual time. Without it a sync takes no time. */
  readonly scheduler?: SimScheduler;
  /** Duration of a sync in milliseconds; default 0. */
  readonly syncMs?: () => number;
}

/** A disk with further functions for tests. */
export interface SimDisk extends Disk {
  /**
   * Called before every operation. Tests replace it to cause faults, or to crash the disk at an
   * exact point.
   */
  plan: SimDiskFaultPlan;
  /** Size of the disk in bytes. Tests change it while the disk is in use. */
  capacityBytes: number;
  /**
   * Returns the disk as a restarted machine finds it. This disk stays usable, so one run can be
   * crashed at every point.
   */
  crash(keeps: CrashKeeps): SimDisk;
  /** Changes bits of a stored byte, also in the durable content. */
  garble(path: string, offset: number, mask: number): void;
  /** Returns a copy of a file's content; null if there is none. */
  contents(path: string): Uint8Array | null;
  /** Returns the number of operations. */
  operations(): number;
}

interface NameChange {
  readonly directory: string;
  apply(names: Map<string, SimContents>): void;
}

/** Creates an empty simulated disk. */
export function createSimDisk(options: SimDiskOptions = {}): SimDisk {
  return new SimulatedDisk(options, new Map(), new Set());
}

/**
 * The public members are properties and no methods, so tests can copy a disk with `{ ...disk }` and
 * replace some.
 */
class SimulatedDisk implements SimDisk {
  plan: SimDiskFaultPlan = () => null;
  capacityBytes: number;
  readonly #options: SimDiskOptions;
  readonly #names: Map<string, SimContents>;
  readonly #durableNames: Map<string, SimContents>;
  readonly #directories: Set<string>;
  readonly #locks = new Set<string>();
  /** Changes that no sync of their directory has covered yet. */
  #nameChanges: NameChange[] = [];
  #order = 0;
  #newestWrite = 0;

  constructor(options: SimDiskOptions, names: ReadonlyMap<string, SimContents>, directories: Set<string>) {
    this.capacityBytes = options.capacityBytes ?? Number.MAX_SAFE_INTEGER;
    this.#options = options;
    this.#names = new Map(names);
    this.#durableNames = new Map(names);
    this.#directories = directories;
  }

  open: SimDisk['open'] = (path, access) => {
    if (access === 'create' && this.#names.has(path)) throw new DiskError('EEXIST', `create of ${path}`);
    return this.#openFile(path, access === 'create' ? this.#create(path) : this.#find(path));
  };

  allocate: SimDisk['allocate'] = async (path, sizeBytes) => {
    await this.#latency();
    this.allocateNow(path, sizeBytes);
  };

  allocateNow: SimDisk['allocateNow'] = (path, sizeBytes) => {
    const contents = this.#create(path);
    this.#write(path, contents, new Uint8Array(sizeBytes), 0);
    this.#sync(path, contents, contents.pending().length);
  };

  fileSize: SimDisk['fileSize'] = (path) => this.#names.get(path)?.sizeBytes() ?? null;

  list: SimDisk['list'] = (directory) =>
    [...this.#names.keys()]
      .filter((path) => directoryOf(path) === directory)
      .map((path) => path.slice(directory.length + 1))
      .sort();

  removeDirectory: SimDisk['removeDirectory'] = (path) => {
    for (const name of [...this.#names.keys()]) if (name.startsWith(`${path}/`)) this.remove(name);
  };

  rename: SimDisk['rename'] = (from, to) => {
    this.#begin('name', from);
    const isMoved = (name: string): boolean => name === from || name.startsWith(`${from}/`);
    if (![...this.#names.keys()].some(isMoved)) throw new DiskError('ENOENT', `open of ${from}`);
    this.#changeNames(directoryOf(to), (names) => {
      for (const [name, contents] of [...names].filter(([candidate]) => isMoved(candidate))) {
        names.delete(name);
        names.set(to + name.slice(from.length), contents);
      }
    });
  };

  remove: SimDisk['remove'] = (path) => {
    if (!this.#names.has(path)) return;
    this.#begin('name', path);
    this.#changeNames(directoryOf(path), (names) => names.delete(path));
  };

  removeInBackground: SimDisk['removeInBackground'] = async (path) => {
    await this.#latency();
    this.remove(path);
  };

  makeDirectory: SimDisk['makeDirectory'] = (path) => void this.#directories.add(path);

  /** A simulated machine has one account. */
  makePrivate: SimDisk['makePrivate'] = () => undefined;

  syncDirectory: SimDisk['syncDirectory'] = async (directory) => {
    const count = this.#nameChanges.length;
    await this.#latency();
    this.#begin('sync-names', directory);
    const covered = this.#nameChanges.slice(0, count).filter((change) => change.directory === directory);
    for (const change of covered) change.apply(this.#durableNames);
    this.#nameChanges = this.#nameChanges.filter((change) => !covered.includes(change));
  };

  space: SimDisk['space'] = () => ({
    freeBytes: Math.max(0, this.capacityBytes - this.#usedBytes()),
    totalBytes: this.capacityBytes,
  });

  lock: SimDisk['lock'] = (path) => {
    if (this.#locks.has(path)) return { held: false, by: `another owner (lock file ${path})` };
    this.#locks.add(path);
    return { held: true, release: () => void this.#locks.delete(path) };
  };

  crash: SimDisk['crash'] = (keeps) => {
    const found = new Map(this.#durableNames);
    for (const change of this.#nameChanges.slice(0, keptNameChanges(this.#nameChanges.length, keeps))) change.apply(found);
    for (const [path, contents] of found) found.set(path, contents.afterCrash(keeps, this.#newestWrite));
    return new SimulatedDisk({ ...this.#options, capacityBytes: this.capacityBytes }, found, new Set(this.#directories));
  };

  garble: SimDisk['garble'] = (path, offset, mask) => this.#find(path).garble(offset, mask);

  contents: SimDisk['contents'] = (path) => {
    const contents = this.#names.get(path);
    if (!contents) return null;
    const copy = new Uint8Array(contents.sizeBytes());
    contents.read(copy, 0);
    return copy;
  };

  operations: SimDisk['operations'] = () => this.#order;

  /** Counts an operation and asks the fault plan about it. Throws when the plan lets it fail. */
  #begin(kind: SimDiskOperation['kind'], path: string, offset = 0, lengthBytes = 0): 'garble' | null {
    if (kind !== 'read') this.#order++;
    const fault = this.plan({ kind, path, order: this.#order, offset, lengthBytes });
    if (fault === 'EIO' || fault === 'ENOSPC') throw new DiskError(fault, `${kind} of ${path}`);
    return fault;
  }

  #changeNames(directory: string, apply: NameChange['apply']): void {
    apply(this.#names);
    this.#nameChanges.push({ directory, apply });
  }

  #usedBytes(): number {
    let sum = this.#options.otherBytes?.() ?? 0;
    for (const contents of new Set(this.#names.values())) sum += contents.sizeBytes();
    return sum;
  }

  async #latency(): Promise<void> {
    const { scheduler, syncMs } = this.#options;
    const waitMs = syncMs?.() ?? 0;
    if (scheduler) await new Promise<void>((resolve) => void scheduler.at(scheduler.elapsedMs() + waitMs, resolve));
  }

  #find(path: string): SimContents {
    const contents = this.#names.get(path);
    if (!contents) throw new DiskError('ENOENT', `open of ${path}`);
    return contents;
  }

  #create(path: string): SimContents {
    this.#begin('name', path);
    if (!this.#directories.has(directoryOf(path))) throw new DiskError('ENOENT', `create of ${path}`);
    const contents = createSimContents();
    this.#changeNames(directoryOf(path), (names) => names.set(path, contents));
    return contents;
  }

  #openFile(path: string, contents: SimContents): DiskFile {
    return {
      path,
      sizeBytes: () => contents.sizeBytes(),
      readAt: (target, offset) => this.#read(path, contents, target, offset),
      writeAt: (bytes, offset) => this.#write(path, contents, bytes, offset),
      truncate: (sizeBytes) => {
        this.#begin('truncate', path, sizeBytes);
        contents.truncate(this.#order, sizeBytes);
      },
      sync: async () => {
        // The sync covers only the writes before the call. Later ones stay pending, even when it is
        // slow.
        const count = contents.pending().length;
        await this.#latency();
        this.#sync(path, contents, Math.min(count, contents.pending().length));
      },
      syncNow: () => this.#sync(path, contents, contents.pending().length),
      close: () => {},
    };
  }

  #read(path: string, contents: SimContents, target: Uint8Array, offset: number): number {
    const fault = this.#begin('read', path, offset, target.length);
    const count = contents.read(target, offset);
    const first = target[0];
    if (fault === 'garble' && count > 0 && first !== undefined) target[0] = first ^ 0x10;
    return count;
  }

  #write(path: string, contents: SimContents, bytes: Uint8Array, offset: number): void {
    this.#begin('write', path, offset, bytes.length);
    const growth = Math.max(0, offset + bytes.length - contents.sizeBytes());
    if (growth > 0 && this.#usedBytes() + growth > this.capacityBytes) throw new DiskError('ENOSPC', `write of ${path}`);
    this.#newestWrite = this.#order;
    contents.write(this.#order, offset, bytes);
  }

  /** Makes the first `count` pending writes durable. A failed sync loses all of them. */
  #sync(path: string, contents: SimContents, count: number): void {
    try {
      this.#begin('sync', path);
    } catch (error) {
      contents.forgetPending();
      throw error;
    }
    contents.makeDurable(count);
  }
}

/** File systems keep changes of names in order, so a crash keeps the first of them. */
function keptNameChanges(count: number, keeps: CrashKeeps): number {
  switch (keeps.kind) {
    case 'none':
      return 0;
    case 'all':
    case 'torn':
      return count;
    case 'prefix':
    case 'sectors':
      return keeps.random.integer(count + 1);
  }
}

function directoryOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}
