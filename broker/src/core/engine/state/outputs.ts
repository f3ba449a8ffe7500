/**
 * Stores the output that handlers emit for readers, as a numbered stream of items for each process instance. An instance has a head row,
 * which lists the chunk rows with its items. Both kinds of rows can be paged out of memory to the store.
 */
import { ENVELOPE_MEMBER } from '../../feel/envelope.ts';
import { utf8Length } from '../../protocol/text-encoding.ts';
import { type LastProgress, type OutputHead, type OutputItem, outputHead } from '../../protocol/values/run-output.ts';
import { DueIndex } from './heap.ts';
import { PagedIndex, PagedRows, ROWS_AHEAD } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** Most output of one instance; beyond it the oldest chunks are dropped. It must fit into a move to another partition. */
export const OUTPUT_BYTES_MAX = 2 * 1024 * 1024;
/** Most output of all ended instances of a partition. Beyond it, the output that would expire next is dropped early. */
export const ENDED_OUTPUT_BYTES_MAX = 256 * 1024 * 1024;
/** A chunk takes items until it has so many bytes. */
const CHUNK_BYTES = 16 * 1024;
/** What an item and a head count besides their texts. */
const ITEM_OVERHEAD_BYTES = 16;
const HEAD_OVERHEAD_BYTES = 512;

const TOTALS = 'totals';

interface Chunk {
  readonly key: number;
  readonly count: number;
  readonly bytes: number;
  /**
   * It may refer to external objects of a payload codec. It must then be loaded before it is deleted, so that their release is recorded.
   */
  readonly hasEnvelopes: boolean;
}

export interface OutputRow {
  readonly head: OutputHead;
  readonly chunks: readonly Chunk[];
  /** Absent while the instance is open. Times are milliseconds since 1970. */
  readonly end?: { readonly state: 'COMPLETED' | 'FAILED' | 'CANCELED'; readonly atMs: number; readonly expiresAt: number };
}

interface Totals {
  readonly lastKey: number;
  readonly endedBytes: number;
}

export function itemBytes({ name, data, step }: OutputItem): number {
  return ITEM_OVERHEAD_BYTES + utf8Length(name) + utf8Length(data) + utf8Length(step);
}

export function outputBytes({ head, chunks }: OutputRow): number {
  return HEAD_OVERHEAD_BYTES + sum(chunks.map(({ bytes }) => bytes)) + sum(head.latest.map(itemBytes));
}

export class Outputs {
  /** By the key of the instance. */
  readonly heads: PagedRows<number, OutputRow>;
  readonly chunks: PagedRows<number, { readonly items: readonly OutputItem[] }>;
  readonly #totals: Table<string, Totals>;
  readonly #expiries: DueIndex<OutputRow>;
  readonly #byRoot: PagedIndex<number, OutputRow>;

  constructor(undoLog: UndoLog, residency: Residency) {
    const dateOf = ({ end }: OutputRow): number | undefined => end?.expiresAt;
    this.heads = new PagedRows(new Table<number, OutputRow>('output-heads', undoLog), residency, { dateOf });
    this.chunks = new PagedRows(new Table('output-chunks', undoLog), residency);
    this.#totals = new Table('output-totals', undoLog);
    this.#expiries = new DueIndex(this.heads.table, dateOf, this.heads.dates);
    this.#byRoot = new PagedIndex(this.heads, ({ head }) => (head.rootKey < 0 ? [] : [head.rootKey]));
  }

  get #sums(): Totals {
    return this.#totals.get(TOTALS) ?? { lastKey: 0, endedBytes: 0 };
  }

  get(key: number): OutputRow | undefined {
    return this.heads.table.size === 0 ? undefined : this.heads.table.get(key);
  }

  /** The lowest keys of instances with a head, in memory or not. */
  keysFrom(fromKey: number, max: number): readonly number[] {
    const keys = Float64Array.from(this.heads.allKeys().filter((key) => key >= fromKey));
    return Array.from(keys.sort().subarray(0, max));
  }

  /** When the next output goes. Milliseconds since 1970. */
  next(): number | undefined {
    if (this.heads.table.size === 0) return undefined;
    return this.#sums.endedBytes > ENDED_OUTPUT_BYTES_MAX ? 0 : this.#expiries.next();
  }

  /** The instance whose output must go now. */
  firstDue(nowMs: number): number | undefined {
    const untilMs = this.next() === 0 ? Number.MAX_SAFE_INTEGER : nowMs;
    const [key] = this.#expiries.due(untilMs, 1);
    if (key === undefined) this.heads.require(this.heads.dates.range(0, untilMs, ROWS_AHEAD / 10));
    return key;
  }

  /** The items behind number `after`, or from the oldest on. It ends with the one that reaches `bytesMax`. */
  read({ head, chunks }: OutputRow, after: number, bytesMax: number): { readonly first: number; readonly items: readonly OutputItem[] } {
    let before = head.last - sum(chunks.map(({ count }) => count));
    const first = Math.max(after, before) + 1;
    const wanted: { readonly key: number; readonly skipped: number }[] = [];
    let bytes = 0;
    for (const { key, count, bytes: own } of chunks) {
      const skipped = Math.max(0, after - before);
      before += count;
      if (skipped >= count || bytes >= bytesMax) continue;
      wanted.push({ key, skipped });
      bytes += own;
    }
    this.chunks.require(wanted.map(({ key }) => key).filter((key) => this.chunks.has(key)));
    return { first, items: wanted.flatMap(({ key, skipped }) => this.chunks.table.get(key)?.items.slice(skipped) ?? []) };
  }

  /** All output of an instance, for a move to another partition. */
  whole(key: number): { readonly key: number; readonly head: OutputHead; readonly items: readonly OutputItem[] } | undefined {
    const row = this.get(key);
    return row && { key, head: row.head, items: this.read(row, 0, Number.POSITIVE_INFINITY).items };
  }

  /** `head` replaces the present one, and does not count the items yet. */
  append(key: number, head: OutputHead, items: readonly OutputItem[]): void {
    const chunks = [...(this.get(key)?.chunks ?? [])];
    for (let from = 0; from < items.length;) {
      const isOpen = (chunks.at(-1)?.bytes ?? CHUNK_BYTES) < CHUNK_BYTES;
      const chunk = isOpen ? (chunks.pop() as Chunk) : { key: this.#nextKey(), count: 0, bytes: 0, hasEnvelopes: false };
      const own = isOpen ? [...(this.chunks.table.get(chunk.key)?.items ?? [])] : [];
      let { bytes, hasEnvelopes } = chunk;
      for (let item = items[from]; item !== undefined && bytes < CHUNK_BYTES; item = items[++from]) {
        own.push(item);
        bytes += itemBytes(item);
        hasEnvelopes ||= item.data.includes(ENVELOPE_MEMBER);
      }
      this.chunks.table.put(chunk.key, { items: own });
      chunks.push({ key: chunk.key, count: own.length, bytes, hasEnvelopes });
    }
    for (let bytes = sum(chunks.map((chunk) => chunk.bytes)); bytes > OUTPUT_BYTES_MAX;) {
      const oldest = chunks.splice(0, 1);
      bytes -= oldest[0]?.bytes ?? 0;
      this.#deleteChunks(oldest);
    }
    this.heads.table.put(key, { head: { ...head, last: head.last + items.length }, chunks });
  }

  noteProgress(key: number, progress: LastProgress): void {
    const { head, chunks } = this.get(key) ?? { head: outputHead.initial, chunks: [] };
    this.heads.table.put(key, { head: { ...head, progress }, chunks });
  }

  noteFailure(key: number): void {
    const row = this.get(key);
    if (row !== undefined) this.heads.table.put(key, { ...row, head: { ...row.head, hasFailed: true } });
  }

  /** Starts the expiry of an ended instance's output. A head with only progress is deleted at once, because the history has that. */
  ended(key: number, isTerminated: boolean, atMs: number): void {
    const row = this.get(key);
    if (row === undefined) return;
    const { last, hasFailed, keepCompletedMs, keepFailedMs } = row.head;
    if (last === 0) return this.delete(key);
    const state = isTerminated ? (hasFailed ? 'FAILED' : 'CANCELED') : 'COMPLETED';
    const keepMs = { COMPLETED: keepCompletedMs, FAILED: keepFailedMs, CANCELED: Math.max(keepCompletedMs, keepFailedMs) }[state];
    this.heads.table.put(key, { ...row, head: { ...row.head, writers: [] }, end: { state, atMs, expiresAt: atMs + keepMs } });
    this.#countEnded(outputBytes(row));
  }

  /** Deletes the output of an ended instance, and that of the ended ones that it has called. */
  deleteTree(rootKey: number): void {
    if (this.heads.table.size === 0) return;
    for (const key of [rootKey, ...this.#byRoot.keys(rootKey)]) if (this.get(key)?.end !== undefined) this.delete(key);
  }

  delete(key: number): void {
    const row = this.get(key);
    if (row === undefined) return;
    this.#deleteChunks(row.chunks);
    this.heads.table.delete(key);
    if (row.end !== undefined) this.#countEnded(-outputBytes(row));
  }

  #deleteChunks(chunks: readonly Chunk[]): void {
    this.chunks.require(chunks.filter(({ key, hasEnvelopes }) => hasEnvelopes && this.chunks.has(key)).map(({ key }) => key));
    for (const { key } of chunks) this.chunks.delete(key);
  }

  #nextKey(): number {
    const lastKey = this.#sums.lastKey + 1;
    this.#totals.put(TOTALS, { ...this.#sums, lastKey });
    return lastKey;
  }

  #countEnded(bytes: number): void {
    this.#totals.put(TOTALS, { ...this.#sums, endedBytes: this.#sums.endedBytes + bytes });
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
