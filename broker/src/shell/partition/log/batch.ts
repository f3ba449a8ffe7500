/**
 * The units of the log: batches of entries. The log knows their positions, but not their content.
 */

export interface LogEntry {
  /** One more than the position of the entry before; at most 2^53 - 1. */
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** Entries that were appended with one call. A crash keeps all of them or none. */
export interface LogBatch {
  /** The Raft term of the leader that appended it. */
  readonly term: number;
  /** Position of the first entry of the batch, even if `entries` begins later. */
  readonly firstPosition: number;
  readonly lastPosition: number;
  /** All entries in the form of {@link PackedEntries}. */
  readonly body: Uint8Array;
  /** The entries from the position on that a reader has asked for. Only for batches whose entries take one position each. */
  readonly entries: readonly LogEntry[];
}

/** Entries in the binary form in which the log stores them. The partition appends this form, so it needs no object per entry. */
export interface PackedEntries {
  readonly firstPosition: number;
  /** How many log positions the entries take; at least 1. One entry may take several. */
  readonly count: number;
  /**
   * For each entry its length (unsigned 32 bits, little-endian) and its content. The append copies
   * it, so the caller may reuse the memory.
   */
  readonly body: Uint8Array;
}

/** Size of the length in front of each entry. */
export const ENTRY_LENGTH_BYTES = 4;

/** Returns the content of the last packed entry; undefined if there is none. */
export function lastEntryOf(body: Uint8Array): Uint8Array | undefined {
  const view = new DataView(body.buffer, body.byteOffset, body.length);
  let start = 0;
  for (let next = 0; next < body.length; next += ENTRY_LENGTH_BYTES + view.getUint32(next, true)) start = next;
  return body.length === 0 ? undefined : body.subarray(start + ENTRY_LENGTH_BYTES);
}

/** Packs entries. The caller has verified that their positions have no gap. */
export function packEntries(entries: readonly LogEntry[]): PackedEntries {
  const body = Buffer.allocUnsafe(entries.reduce((sum, { bytes }) => sum + ENTRY_LENGTH_BYTES + bytes.length, 0));
  let at = 0;
  for (const { bytes } of entries) {
    body.writeUInt32LE(bytes.length, at);
    body.set(bytes, at + ENTRY_LENGTH_BYTES);
    at += ENTRY_LENGTH_BYTES + bytes.length;
  }
  return { firstPosition: entries[0]?.position ?? 0, count: entries.length, body };
}
