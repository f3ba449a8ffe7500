/**
 * The entries of Raft as batches of the log, and back. An entry with records is a batch as it is.
 * The other two kinds take one position and hold no record:
 *
 * - The first entry of each leader is empty.
 * - A change of the members begins with a byte that no record begins with.
 */
import type { Entry } from '../../../../core/raft/types.ts';
import { ENTRY_LENGTH_BYTES, type LogBatch, type PackedEntries } from '../../log/batch.ts';

/**
 * A new log begins here. The position before stands for the empty state that all first replicas
 * begin with; see core/raft/README.md.
 */
export const FIRST_POSITION = 2;
/** A partition that is added after one was deleted begins a multiple of this higher, so no position is used twice. */
const LOG_DISTANCE = 2 ** 40;

/** Whether a log that has this position has all its records. */
export function beginsLog(position: number): boolean {
  return position <= FIRST_POSITION || position % LOG_DISTANCE === FIRST_POSITION;
}

/** The first position of a new log above one that has reached `position`. */
export function firstPositionAbove(position: number): number {
  return Math.ceil(position / LOG_DISTANCE) * LOG_DISTANCE + FIRST_POSITION;
}

/** First byte of a change of the members. Records begin with their version, which is 1 or more. */
const CHANGE_MARK = 0;

const NO_BYTES = new Uint8Array(0);
const EMPTY_BODY = new Uint8Array(ENTRY_LENGTH_BYTES);

/** Returns the batch for an entry. */
export function batchOf({ first, last, kind, bytes }: Entry): PackedEntries {
  if (kind === 'records' && bytes.length > 0) return { firstPosition: first, count: last - first + 1, body: bytes };
  if (kind === 'records') return { firstPosition: first, count: 1, body: EMPTY_BODY };
  const body = Buffer.alloc(ENTRY_LENGTH_BYTES + 1 + bytes.length);
  body.writeUInt32LE(1 + bytes.length, 0);
  body[ENTRY_LENGTH_BYTES] = CHANGE_MARK;
  body.set(bytes, ENTRY_LENGTH_BYTES + 1);
  return { firstPosition: first, count: 1, body };
}

/** Returns the entry in a batch of the log. */
export function entryOf({ term, firstPosition: first, lastPosition: last, body }: LogBatch): Entry {
  const content = body.subarray(ENTRY_LENGTH_BYTES);
  if (content.length === 0) return { first, last, term, kind: 'records', bytes: NO_BYTES };
  if (content[0] === CHANGE_MARK) return { first, last, term, kind: 'change', bytes: content.subarray(1) };
  return { first, last, term, kind: 'records', bytes: body };
}

/** Whether an entry of the log is a record, and not one of the entries that only Raft needs. */
export function isRecord(bytes: Uint8Array): boolean {
  return bytes.length > 0 && bytes[0] !== CHANGE_MARK;
}
