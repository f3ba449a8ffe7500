/**
 * Maintains the summaries in the store. A summary is one row that holds the in-memory index entries for a block of a large table's rows, so
 * that a start can build the index without reading the table. Summaries are written in the same batch as their rows.
 */
import type { PagedRows } from '../../../../core/engine/state/paged-rows.ts';
import { rowBytes } from '../../../../core/engine/state/row-bytes.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import type { RowChange, TableRow } from '../../../../core/engine/state/table.ts';
import { completeRow } from '../../../../core/engine/upgrade/stored-rows.ts';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import { turn } from '../../../platform/event-loop.ts';
import type { StateBatch, StateStore } from '../../store/state-store.ts';
import { sortByRank } from './sort-by-rank.ts';
import { blockOf, type Columns, changeSummary, NO_SUMMARY, readSet, type Summaries, type Summary, sizesOf } from './summary.ts';

/** The summaries of a table are in the table with this number added, by block. */
const SUMMARIES = 2_000;
/** The stamp's row. Its table is free, because no table of the state has the number 0. */
const STAMP = { table: SUMMARIES, key: 0 };
/** Raise it when a summary would differ for the same rows: by its form, or by the tables, dates and indexes that it has. */
const VERSION = 2;
/** Rows, new or kept, whose summaries are changed before other work gets a turn: some milliseconds. */
const ROWS_PER_TURN = 2_000;
/** The work of rewriting one summary, in rows. It counts towards {@link ROWS_PER_TURN}. */
const ROWS_PER_SUMMARY = 20;

/**
 * Written with every batch. Summaries are trusted only if it has this build's version and the store's position, so those that another build
 * has written, or has left outdated, are never used.
 */
interface Stamp {
  readonly version: number;
  readonly position: number;
}

type ByBlock = Map<number, RowChange[]>;

export class SummaryStore {
  readonly #tables: readonly PagedRows<number>[];
  readonly #store: StateStore;
  /** Whether the summaries in the store are those of its rows. */
  #isCurrent: boolean;

  private constructor(state: State, store: StateStore, isCurrent: boolean) {
    this.#tables = state.summarizedTables;
    this.#store = store;
    this.#isCurrent = isCurrent;
  }

  static async open(state: State, store: StateStore): Promise<SummaryStore | Problem> {
    const found = await store.read([STAMP]);
    if (isProblem(found)) return found;
    const stamp = found[0] as Stamp | undefined;
    return new SummaryStore(state, store, stamp?.version === VERSION && stamp.position === store.committedPosition);
  }

  /** Lets each table of a new state that has more than `rowsMax` rows begin with all of them paged out. The others stay empty. */
  async pageOutAbove(rowsMax: number): Promise<Problem | undefined> {
    for (const paged of this.#isCurrent ? this.#tables : []) {
      const [summaries, table]: [Summaries[number][], number] = [[], SUMMARIES + paged.table.id];
      const problem = await this.#store.load((_table, block, row) => void summaries.push([Number(block), row as Summary]), table, table);
      if (problem !== undefined) return problem;
      await fill(paged, summaries, rowsMax);
    }
    return undefined;
  }

  /** Returns the batch with the summaries that it changes. The store must have all earlier batches, and must get this one next. */
  async addTo(batch: Required<StateBatch>): Promise<StateBatch> {
    const { position, changes } = batch;
    if (this.#isCurrent && changes.length === 0 && position === this.#store.committedPosition) return batch;
    const added: RowChange[] = [];
    const byTable = groupChanges(this.#tables, changes);
    for (const paged of this.#tables) {
      const summaries = this.#isCurrent ? new Map<number, Summary | null>() : await this.#summarize(paged);
      if (isProblem(summaries) || (await this.#change(paged, summaries, byTable.get(paged.table.id))) !== undefined) {
        // A store that cannot be read says so again when it gets the batch.
        this.#isCurrent = false;
        return { ...batch, changes: changes.concat({ ...STAMP, row: null }) };
      }
      for (const [key, row] of summaries) added.push({ table: SUMMARIES + paged.table.id, key, row });
    }
    this.#isCurrent = true;
    return { ...batch, changes: changes.concat(added, { ...STAMP, row: { version: VERSION, position } satisfies Stamp }) };
  }

  /** Reads all rows of a table, and returns their summaries by block. Null deletes the outdated summary of a block that is now empty. */
  async #summarize(paged: PagedRows<number>): Promise<Map<number, Summary | null> | Problem> {
    const { id, name } = paged.table;
    const summaries = new Map<number, Summary | null>();
    const problem = await this.#store.load((_table, block) => void summaries.set(Number(block), null), SUMMARIES + id, SUMMARIES + id);
    let [block, rows]: [number, TableRow[]] = [-1, []];
    const beginBlock = (next: number): void => {
      const rowBytesMax = Math.max(...rows.map(({ key, row }) => rowBytes(key, row)));
      if (rows.length > 0) summaries.set(block, changeSummary(paged, NO_SUMMARY, rows, rowBytesMax));
      [block, rows] = [next, []];
    };
    const visit = (table: number, key: number | string, row: object): void => {
      if (blockOf(Number(key)) !== block) beginBlock(blockOf(Number(key)));
      rows.push({ table, key, row: completeRow(name, row) });
    };
    const rowsProblem = problem ?? (await this.#store.load(visit, id, id));
    beginBlock(-1);
    return rowsProblem ?? summaries;
  }

  /** Brings `summaries` up to date with the changes. For a block that it lacks, the store has the last one. */
  async #change(paged: PagedRows<number>, summaries: Map<number, Summary | null>, byBlock?: ByBlock): Promise<Problem | undefined> {
    if (byBlock === undefined || byBlock.size === 0) return undefined;
    const stored = await this.#store.read(Array.from(byBlock.keys(), (key) => ({ table: SUMMARIES + paged.table.id, key })));
    if (isProblem(stored)) return stored;
    let [index, rows] = [0, 0];
    for (const [block, changes] of byBlock) {
      const before = summaries.has(block) ? summaries.get(block) : (stored[index] as Summary | undefined);
      summaries.set(block, changeSummary(paged, before ?? NO_SUMMARY, changes, paged.table.peakRowBytes));
      index++;
      rows += changes.length + ROWS_PER_SUMMARY;
      if (rows < ROWS_PER_TURN) continue;
      rows = 0;
      await turn();
    }
    return undefined;
  }
}

/** The changes of each of these tables, by its number. */
function groupChanges(tables: readonly PagedRows<number>[], all: readonly RowChange[]): Map<number, ByBlock> {
  const byTable = new Map(tables.map(({ table }): [number, ByBlock] => [table.id, new Map()]));
  all.forEach((change) => {
    const byBlock = byTable.get(change.table);
    if (byBlock === undefined) return;
    const block = blockOf(Number(change.key));
    if (byBlock.get(block)?.push(change) === undefined) byBlock.set(block, [change]);
  });
  return byTable;
}

async function fill(paged: PagedRows<number>, summaries: Summaries, rowsMax: number): Promise<void> {
  const sizes = sizesOf(paged, summaries);
  if ((sizes.get(0) ?? 0) <= rowsMax) return;
  const capacity = paged.sets.reduce((most, _set, index) => Math.max(most, sizes.get(index) ?? 0), 0);
  // All sets are sorted in the same memory.
  const memory = new Float64Array(4 * capacity);
  for (const [index, set] of paged.sets.entries()) {
    const size = sizes.get(index) ?? 0;
    const column = (at: number): Float64Array => memory.subarray(at * size, (at + 1) * size);
    const entries: Columns = { ranks: column(0), keys: column(1) };
    readSet(summaries, index, set.rankBytes, entries);
    const { ranks, keys } = await sortByRank(entries, { ranks: column(2), keys: column(3) });
    set.fill(ranks, keys);
  }
  paged.filled(
    summaries.reduce((most, [, { rowBytesMax }]) => Math.max(most, rowBytesMax), 1),
    new Map([...sizes].filter((entry): entry is [string, number] => typeof entry[0] === 'string')),
  );
}
