/**
 * A summary has what stays in memory of the paged-out rows of one block of keys. So a start reads one row for a whole block, and
 * decodes none of them. It is derived from the rows, and is no part of the state.
 */
import type { PagedRows } from '../../../../core/engine/state/paged-rows.ts';
import { rowBytes } from '../../../../core/engine/state/row-bytes.ts';
import type { RowChange } from '../../../../core/engine/state/table.ts';

/** Counters of a block: about 150 runs. A change of one row rewrites its whole summary, which has 22 bytes for an id. */
const BLOCK_KEYS = 1_024;
const OFFSET_BYTES = 2;

/** The number of one of `PagedRows.sets`, or a tenant. */
type ListName = number | string;

export interface Summary {
  /** No row of the block has been larger. */
  readonly rowBytesMax: number;
  /** Entries in the order of their keys: the offset in the block, and in a set then the rank. Little-endian. No list is empty. */
  readonly lists: readonly (readonly [name: ListName, entries: Uint8Array])[];
}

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

/** Returns the summary of a block after some of its rows have changed; null if none is left. Each row may come once. */
export function changeSummary(paged: PagedRows<number>, before: Summary | undefined, changes: readonly RowChange[]): Summary | null {
  const lists = new Map<ListName, { readonly old?: Uint8Array; readonly added: number[] }>();
  for (const [name, old] of before?.lists ?? []) lists.set(name, { old, added: [] });
  const changed = new Set<number>();
  let rowBytesMax = before?.rowBytesMax ?? 1;
  for (const { key, row } of changes.toSorted((one, other) => Number(one.key) - Number(other.key))) {
    const offset = Number(key) % BLOCK_KEYS;
    changed.add(offset);
    if (row === null) continue;
    rowBytesMax = Math.max(rowBytesMax, rowBytes(key, row));
    paged.describe(Number(key), row, (name, rank) => {
      if (lists.get(name)?.added.push(offset, rank) === undefined) lists.set(name, { added: [offset, rank] });
    });
  }
  const after = Array.from(lists, ([name, { old, added }]) => [name, merge(old, changed, added, rankBytesOf(paged, name))] as const).filter(
    ([, entries]) => entries.length > 0,
  );
  return after.length === 0 ? null : { rowBytesMax, lists: after };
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

/** `added`: offset and rank of each new entry, one after the other. */
function merge(old: Uint8Array = new Uint8Array(), changed: ReadonlySet<number>, added: readonly number[], rankBytes: number): Uint8Array {
  const entryBytes = OFFSET_BYTES + rankBytes;
  // The store decodes a buffer without a copy.
  const merged = Buffer.allocUnsafe(old.length + (added.length / 2) * entryBytes);
  const [from, to] = [viewOf(old), viewOf(merged)];
  let [length, next] = [0, 0];
  const write = (offset: number, rank: number): void => {
    to.setUint16(length, offset, true);
    writeRank(to, length + OFFSET_BYTES, rankBytes, rank);
    length += entryBytes;
  };
  const addBelow = (end: number): void => {
    for (; next < added.length && (added[next] as number) < end; next += 2) write(added[next] as number, added[next + 1] as number);
  };
  for (let at = 0; at < old.length; at += entryBytes) {
    const offset = from.getUint16(at, true);
    addBelow(offset);
    if (!changed.has(offset)) write(offset, readRank(from, at + OFFSET_BYTES, rankBytes));
  }
  addBelow(BLOCK_KEYS);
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

function writeRank(view: DataView, at: number, bytes: number, rank: number): void {
  if (bytes === 8) view.setFloat64(at, rank, true);
  else if (bytes === 4) view.setUint32(at, rank, true);
  else if (bytes === 2) view.setUint16(at, rank, true);
}

function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}
