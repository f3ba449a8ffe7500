/**
 * The format of summaries, which let a broker start without reading its large tables.
 *
 * For paged-out rows, memory keeps only sorted sets of keys, each ordered by a number called the rank, such as a due date or the hash of an
 * id. A summary holds those entries for one block of consecutive keys, so a start reads one row per block. Summaries are derived from the
 * rows, and are no part of the state.
 */
import type { PagedRows } from '../../../../core/engine/state/paged-rows.ts';
import type { RowChange } from '../../../../core/engine/state/table.ts';

/**
 * Keys in a block: about 150 runs (enqueued jobs). A change of one row rewrites its block's whole summary, which takes 22 bytes for each
 * run id.
 */
const BLOCK_KEYS = 1_024;
const OFFSET_BYTES = 2;
const NO_BYTES = Buffer.alloc(0);

/** The index of one of the table's sorted sets, or a tenant id. A tenant's list has no ranks, and only serves to count its rows. */
type ListName = number | string;

export interface Summary {
  /** No row of the block has been larger. */
  readonly rowBytesMax: number;
  /** Entries in the order of their keys: the offset in the block, and in a set then the rank. Little-endian. No list is empty. */
  readonly lists: readonly (readonly [name: ListName, entries: Uint8Array])[];
}

/** The summary of a block without rows. */
export const NO_SUMMARY: Summary = { rowBytesMax: 1, lists: [] };

/** The summaries of a table, the lowest block first. */
export type Summaries = readonly (readonly [block: number, summary: Summary])[];

/** The entries of a set. */
export interface Columns {
  readonly ranks: Float64Array;
  readonly keys: Float64Array;
}

export function blockOf(key: number): number {
  return Math.floor(key / BLOCK_KEYS);
}

/**
 * Returns the summary of a block after some of its rows have changed; null if none is left. Each row may come once, and none is larger
 * than `rowBytesMax`.
 */
export function changeSummary(
  paged: PagedRows<number>,
  before: Summary,
  changes: readonly RowChange[],
  rowBytesMax: number,
): Summary | null {
  const old = new Map(before.lists);
  const added = entriesOf(paged, changes.toSorted(byKey));
  const changed = new Set(changes.map(offsetOf));
  const lists: [ListName, Uint8Array][] = [];
  new Set([...old.keys(), ...added.keys()]).forEach((name) => {
    const entries = merge(old.get(name) ?? NO_BYTES, changed, added.get(name) ?? [], rankBytesOf(paged, name));
    if (entries.length > 0) lists.push([name, entries]);
  });
  return lists.length === 0 ? null : { rowBytesMax: Math.max(before.rowBytesMax, rowBytesMax), lists };
}

/** Returns the number of entries in each list. */
export function sizesOf(paged: PagedRows<number>, summaries: Summaries): Map<ListName, number> {
  const sizes = new Map<ListName, number>();
  for (const [, { lists }] of summaries) for (const [name, entries] of lists) sizes.set(name, (sizes.get(name) ?? 0) + entries.length);
  for (const [name, bytes] of sizes) sizes.set(name, bytes / (OFFSET_BYTES + rankBytesOf(paged, name)));
  return sizes;
}

/** Puts the entries of a set into columns of their size, the lowest key first. */
export function readSet(summaries: Summaries, set: number, rankBytes: number, { ranks, keys }: Columns): void {
  let count = 0;
  for (const [block, { lists }] of summaries) {
    const entries = lists.find(([name]) => name === set)?.[1];
    if (entries === undefined) continue;
    const view = viewOf(entries);
    for (let at = 0; at < entries.length; at += OFFSET_BYTES + rankBytes) {
      keys[count] = block * BLOCK_KEYS + view.getUint16(at, true);
      ranks[count++] = readRank(view, at + OFFSET_BYTES, rankBytes);
    }
  }
}

function byKey(one: RowChange, other: RowChange): number {
  return Number(one.key) - Number(other.key);
}

function offsetOf({ key }: RowChange): number {
  return Number(key) % BLOCK_KEYS;
}

/** For each list, offset and rank of each new entry, one after the other. */
function entriesOf(paged: PagedRows<number>, changes: readonly RowChange[]): Map<ListName, number[]> {
  const lists = new Map<ListName, number[]>();
  let offset = 0;
  const add = (name: ListName, rank: number): void => {
    if (lists.get(name)?.push(offset, rank) === undefined) lists.set(name, [offset, rank]);
  };
  changes.forEach((change) => {
    offset = offsetOf(change);
    if (change.row !== null) paged.describe(Number(change.key), change.row, add);
  });
  return lists;
}

/** `added`: a list of {@link entriesOf}. */
function merge(old: Uint8Array, changed: ReadonlySet<number>, added: readonly number[], rankBytes: number): Uint8Array {
  const entryBytes = OFFSET_BYTES + rankBytes;
  // The store decodes a buffer without a copy.
  const merged = Buffer.allocUnsafe(old.length + (added.length / 2) * entryBytes);
  const from = viewOf(old);
  const to = viewOf(merged);
  let length = 0;
  for (let at = 0, next = 0; at < old.length || next < added.length;) {
    const offset = at < old.length ? from.getUint16(at, true) : BLOCK_KEYS;
    if (next < added.length && (added[next] as number) < offset) {
      length = writeEntry(to, length, added[next] as number, rankBytes, added[next + 1] as number);
      next += 2;
    } else {
      if (!changed.has(offset)) length = writeEntry(to, length, offset, rankBytes, readRank(from, at + OFFSET_BYTES, rankBytes));
      at += entryBytes;
    }
  }
  return merged.subarray(0, length);
}

function rankBytesOf(paged: PagedRows<number>, name: ListName): number {
  return typeof name === 'string' ? 0 : (paged.sets[name]?.rankBytes ?? 0);
}

function readRank(view: DataView, at: number, bytes: number): number {
  if (bytes === 8) return view.getFloat64(at, true);
  if (bytes === 4) return view.getUint32(at, true);
  return bytes === 2 ? view.getUint16(at, true) : 0;
}

/** Returns the end of the entry. */
function writeEntry(view: DataView, at: number, offset: number, rankBytes: number, rank: number): number {
  view.setUint16(at, offset, true);
  if (rankBytes === 8) view.setFloat64(at + OFFSET_BYTES, rank, true);
  else if (rankBytes === 4) view.setUint32(at + OFFSET_BYTES, rank, true);
  else if (rankBytes === 2) view.setUint16(at + OFFSET_BYTES, rank, true);
  return at + OFFSET_BYTES + rankBytes;
}

function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}
