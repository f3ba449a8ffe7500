/**
 * A simulated file: its current content, its durable content, and the writes in between. A crash
 * may lose, reorder or tear these writes.
 */
import type { Random } from '../random.ts';

/** Disks write a sector completely or not at all. Size in bytes. */
export const SIM_SECTOR_BYTES = 512;

/** A write since the last sync. */
export interface PendingWrite {
  /** Number of the operation on the disk. */
  readonly order: number;
  /** Offset of the bytes, or the new size of the file when `bytes` is null. */
  readonly offset: number;
  readonly bytes: Uint8Array | null;
}

/** Which unsynced writes a crash keeps. */
export type CrashKeeps =
  /** Nothing. */
  | { readonly kind: 'none' }
  /** All of them. That is the kill of a process, because the page cache survives. */
  | { readonly kind: 'all' }
  /**
   * The first writes of each file. Their number is random, and the last one is torn at a random
   * byte.
   */
  | { readonly kind: 'prefix'; readonly random: Random }
  /** A random subset of the sectors of all writes. */
  | { readonly kind: 'sectors'; readonly random: Random }
  /** All of them, but only the first bytes of the newest write. */
  | { readonly kind: 'torn'; readonly bytes: number };

/** Contents of one file. */
export interface SimContents {
  sizeBytes(): number;
  read(target: Uint8Array, offset: number): number;
  write(order: number, offset: number, bytes: Uint8Array): void;
  truncate(order: number, sizeBytes: number): void;
  /** Returns the unsynced writes in order. */
  pending(): readonly PendingWrite[];
  /** Makes the first `count` unsynced writes durable. */
  makeDurable(count: number): void;
  /**
   * Simulates a failed sync. The pages count as clean, so readers still see the writes, but no
   * later sync stores them.
   */
  forgetPending(): void;
  /** Changes bits of the stored content, as a failing disk does. */
  garble(offset: number, mask: number): void;
  /** Returns the content after a crash. */
  afterCrash(keeps: CrashKeeps, newestOrder: number): SimContents;
}

/** Creates a file with this durable content. */
export function createSimContents(initial: Uint8Array = new Uint8Array(0)): SimContents {
  const current = new GrowingBytes(initial);
  const durable = new GrowingBytes(initial);
  let pending: PendingWrite[] = [];
  function add(write: PendingWrite): void {
    current.apply(write);
    pending.push(write);
  }
  return {
    sizeBytes: () => current.size,
    read(target, offset) {
      const found = current.view().subarray(offset, offset + target.length);
      target.set(found);
      return found.length;
    },
    // A small Buffer is a part of Node's pool, which is much cheaper than memory of its own.
    write: (order, offset, bytes) => add({ order, offset, bytes: Buffer.from(bytes) }),
    truncate: (order, sizeBytes) => add({ order, offset: sizeBytes, bytes: null }),
    pending: () => pending,
    makeDurable(count) {
      for (const write of pending.slice(0, count)) durable.apply(write);
      pending = pending.slice(count);
    },
    forgetPending() {
      pending = [];
    },
    garble(offset, mask) {
      for (const bytes of [current.view(), durable.view()]) {
        const old = bytes[offset];
        if (old !== undefined) bytes[offset] = old ^ mask;
      }
    },
    afterCrash(keeps, newestOrder) {
      const found = new GrowingBytes(durable.view());
      for (const write of survivors(pending, keeps, newestOrder)) found.apply(write);
      return createSimContents(found.view());
    },
  };
}

function survivors(pending: readonly PendingWrite[], keeps: CrashKeeps, newestOrder: number): readonly PendingWrite[] {
  switch (keeps.kind) {
    case 'none':
      return [];
    case 'all':
      return pending;
    case 'torn':
      return pending.map((write) => (write.order === newestOrder ? tearAt(write, keeps.bytes) : write));
    case 'prefix': {
      const kept = pending.slice(0, keeps.random.integer(pending.length + 1));
      const last = kept.pop();
      return last === undefined ? kept : [...kept, tearAt(last, keeps.random.integer((last.bytes?.length ?? 0) + 1))];
    }
    case 'sectors':
      return pending.flatMap((write) => sectorsOf(write).filter(() => keeps.random.integer(2) === 0));
  }
}

function tearAt(write: PendingWrite, bytes: number): PendingWrite {
  return write.bytes === null ? write : { ...write, bytes: write.bytes.subarray(0, bytes) };
}

/** Splits a write at the borders of sectors. */
function sectorsOf(write: PendingWrite): readonly PendingWrite[] {
  if (write.bytes === null) return [write];
  const parts: PendingWrite[] = [];
  for (let done = 0; done < write.bytes.length;) {
    const offset = write.offset + done;
    const length = Math.min(SIM_SECTOR_BYTES - (offset % SIM_SECTOR_BYTES), write.bytes.length - done);
    parts.push({ order: write.order, offset, bytes: write.bytes.subarray(done, done + length) });
    done += length;
  }
  return parts;
}

class GrowingBytes {
  size: number;
  #bytes: Uint8Array;

  constructor(initial: Uint8Array) {
    this.#bytes = new Uint8Array(initial);
    this.size = initial.length;
  }

  view(): Uint8Array {
    return this.#bytes.subarray(0, this.size);
  }

  apply(write: PendingWrite): void {
    if (write.bytes === null) {
      this.#resize(write.offset);
      return;
    }
    if (write.bytes.length === 0) return;
    if (write.offset + write.bytes.length > this.size) this.#resize(write.offset + write.bytes.length);
    this.#bytes.set(write.bytes, write.offset);
  }

  #resize(size: number): void {
    if (size > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(size, this.#bytes.length * 2));
      larger.set(this.view());
      this.#bytes = larger;
    }
    if (size < this.size) this.#bytes.fill(0, size, this.size);
    this.size = size;
  }
}
