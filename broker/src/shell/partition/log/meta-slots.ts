/**
 * Stores a small record that survives every crash: one file has two slots with checksums. A write
 * goes to one slot and leaves the durable one untouched.
 */
import { crc32 } from 'node:zlib';
import type { Disk, DiskFile } from '../../platform/disk.ts';
import { readUint53, writeUint53 } from './bytes.ts';

/** One sector. Disks write a sector completely or not at all. */
const SLOT_BYTES = 512;
/** Distance between the slots: two pages, so one damaged page never affects both. */
const SLOT_STEP_BYTES = 4096;
const SLOT_HEADER_BYTES = 24;
const SLOT_MAGIC = 0x544d524d;

/** Largest record, in bytes. */
export const META_PAYLOAD_BYTES_MAX = SLOT_BYTES - SLOT_HEADER_BYTES;

/** The content of a file with slots. */
export interface MetaSlotsFound {
  /** The newest valid record; undefined when neither slot is valid. */
  readonly payload: Buffer | undefined;
  readonly version: number;
  readonly slot: 0 | 1;
  /** Number of valid slots, 0 to 2. */
  readonly soundSlots: number;
}

/** A file with slots that has a valid record. */
export type SoundMetaSlots = MetaSlotsFound & { readonly payload: Buffer };

/** Reads the slots of a file and changes nothing. */
export function readMetaSlots(disk: Disk, path: string): MetaSlotsFound {
  const file = disk.open(path, 'read');
  try {
    const first = readSlot(file, 0);
    const second = readSlot(file, 1);
    const newest = second && (!first || second.version > first.version) ? second : first;
    const soundSlots = Number(first !== undefined) + Number(second !== undefined);
    return newest ? { ...newest, soundSlots } : { payload: undefined, version: 0, slot: 0, soundSlots };
  } finally {
    file.close();
  }
}

/**
 * Creates the file with one record in both slots. After a crash the file is complete, or it does
 * not exist.
 */
export async function createMetaSlots(disk: Disk, directory: string, name: string, payload: Buffer): Promise<void> {
  const path = `${directory}/${name}.new`;
  disk.remove(path);
  const file = disk.open(path, 'create');
  try {
    file.writeAt(Buffer.alloc(SLOT_STEP_BYTES * 2), 0);
    for (const slot of [0, 1] as const) file.writeAt(encodeSlot(payload, 1 + slot), slot * SLOT_STEP_BYTES);
    await file.sync();
  } finally {
    file.close();
  }
  disk.rename(path, `${directory}/${name}`);
  await disk.syncDirectory(directory);
}

/**
 * Opens slots with a valid record. It syncs first: a killed process may have left writes in the
 * page cache only.
 */
export async function openMetaSlots(disk: Disk, path: string, found: SoundMetaSlots): Promise<MetaSlots> {
  const file = disk.open(path, 'write');
  await file.sync();
  return new MetaSlots(file, found);
}

/** Open slots. Each write replaces the whole record. */
export class MetaSlots {
  readonly #file: DiskFile;
  #payload: Buffer;
  #version: number;
  /** The slot with the durable record. Writes go to the other slot until that one is durable. */
  #durableSlot: 0 | 1;
  #isDirty = false;
  #isSyncing = false;
  /** Whether a write waits for the end of the sync. */
  #isWriteDeferred = false;
  #queue: Promise<void> = Promise.resolve();

  constructor(file: DiskFile, { payload, version, slot }: SoundMetaSlots) {
    this.#file = file;
    this.#payload = payload;
    this.#version = version;
    this.#durableSlot = slot;
  }

  /** The newest record. A restart after `kill -9` finds it. */
  get payload(): Buffer {
    return this.#payload;
  }

  /**
   * Writes a record and does not sync. A restart after a power failure finds the last synced record
   * or a later one.
   */
  write(payload: Buffer): void {
    this.#payload = payload;
    // During a sync the written slot becomes the durable one, so it must not change.
    if (this.#isSyncing) this.#isWriteDeferred = true;
    else this.#writeSlot();
  }

  /** Resolves when all earlier writes are durable. */
  sync(): Promise<void> {
    this.#queue = this.#queue.then(() => this.#syncOnce());
    return this.#queue;
  }

  /**
   * Writes a record into both slots and syncs. Damage of one slot then never brings an older record
   * back.
   */
  async writeBoth(payload: Buffer): Promise<void> {
    for (let slots = 0; slots < 2; slots++) {
      this.write(payload);
      await this.sync();
    }
  }

  close(): void {
    this.#file.close();
  }

  #writeSlot(): void {
    this.#version++;
    this.#file.writeAt(encodeSlot(this.#payload, this.#version), otherSlot(this.#durableSlot) * SLOT_STEP_BYTES);
    this.#isDirty = true;
  }

  async #syncOnce(): Promise<void> {
    if (!this.#isDirty) return;
    this.#isSyncing = true;
    await this.#file.sync();
    this.#isSyncing = false;
    this.#isDirty = false;
    this.#durableSlot = otherSlot(this.#durableSlot);
    if (!this.#isWriteDeferred) return;
    this.#isWriteDeferred = false;
    this.#writeSlot();
  }
}

function otherSlot(slot: 0 | 1): 0 | 1 {
  return slot === 0 ? 1 : 0;
}

/** One buffer for encoding all slots, because a slot is written after each sync of the log. It has zeros after the last payload. */
const encoded = Buffer.alloc(SLOT_BYTES);
const checkedPart = encoded.subarray(8);

/** The result is valid until the next call. */
function encodeSlot(payload: Buffer, version: number): Buffer {
  if (encoded.readUInt32LE(16) > payload.length) encoded.fill(0);
  encoded.set(payload, SLOT_HEADER_BYTES);
  encoded.writeUInt32LE(SLOT_MAGIC, 0);
  writeUint53(encoded, version, 8);
  encoded.writeUInt32LE(payload.length, 16);
  encoded.writeUInt32LE(crc32(checkedPart), 4);
  return encoded;
}

function readSlot(file: DiskFile, slot: 0 | 1): { payload: Buffer; version: number; slot: 0 | 1 } | undefined {
  const bytes = Buffer.alloc(SLOT_BYTES);
  if (file.readAt(bytes, slot * SLOT_STEP_BYTES) < SLOT_BYTES) return undefined;
  if (bytes.readUInt32LE(0) !== SLOT_MAGIC || bytes.readUInt32LE(4) !== crc32(bytes.subarray(8))) return undefined;
  const length = Math.min(bytes.readUInt32LE(16), META_PAYLOAD_BYTES_MAX);
  return { payload: bytes.subarray(SLOT_HEADER_BYTES, SLOT_HEADER_BYTES + length), version: readUint53(bytes, 8), slot };
}
