/**
 * Pages single rows of the state out of memory and back in from the store on disk. It serves the tables that are not paged out together
 * with a process instance, such as messages and timers.
 */
import type { PagedRows } from '../../../../core/engine/state/paged-rows.ts';
import type { TableKeys } from '../../../../core/engine/state/residency.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import type { TableRow } from '../../../../core/engine/state/table.ts';
import { completeRow } from '../../../../core/engine/upgrade/stored-rows.ts';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import { turn } from '../../../platform/event-loop.ts';
import type { RowKey, StateStore } from '../../store/state-store.ts';
import type { MemoryAccount } from '../budgets/memory-account.ts';

/** Rows that leave the memory before other work gets a turn: some milliseconds. */
const ROWS_PER_TURN = 2_000;
const ROWS_PER_READ = 500;

/** Rows as they were at one moment. They must be closed. */
export interface RowScan {
  readonly rows: AsyncIterable<TableRow>;
  close(): Promise<void>;
}

export class RowStore {
  readonly #state: State;
  readonly #store: StateStore;
  readonly #memory: MemoryAccount | undefined;
  /** Calls of {@link whenLoaded} that wait. What they have loaded must stay, or they might never end. */
  #readers = 0;

  constructor(state: State, store: StateStore, memory: MemoryAccount | undefined) {
    this.#state = state;
    this.#store = store;
    this.#memory = memory;
  }

  /** Removes rows from memory if the budget asks for it, from the largest table first. The store must have all rows that were taken. */
  async evict(): Promise<void> {
    const { pagedTables } = this.#state;
    for (const { table } of pagedTables) table.written();
    let excessBytes = this.#memory?.budget.excessRowBytes ?? 0;
    if (excessBytes === 0) return;
    let seen = 0;
    for (const paged of pagedTables.filter(({ pageableBytes }) => pageableBytes > 0).sort((a, b) => b.pageableBytes - a.pageableBytes))
      for (const key of Array.from(paged.table.entries(), ([own]) => own)) {
        if (excessBytes <= 0 || this.#readers > 0) return;
        const { bytes } = paged.table;
        paged.pageOut(key);
        excessBytes -= bytes - paged.table.bytes;
        if (++seen % ROWS_PER_TURN === 0) await turn();
      }
  }

  /**
   * Brings rows into memory. If they are large, only the first ones come, and the caller asks again. Commands may be processed meanwhile.
   */
  async load(wanted: readonly TableKeys[]): Promise<Problem | undefined> {
    for (const { table, keys } of wanted) {
      const paged = this.#state.pagedTables.find((one) => one.table.id === table) as PagedRows;
      let bytesLeft = this.#memory?.stepBytes ?? Number.POSITIVE_INFINITY;
      const count = Math.max(1, Math.min(ROWS_PER_READ, Math.floor(bytesLeft / paged.rowBytesMax)));
      for (let start = 0; start < keys.length && bytesLeft > 0; start += count) {
        const bytes = await this.#read(paged, keys.slice(start, start + count));
        if (isProblem(bytes)) return bytes;
        this.#memory?.pagedIn(bytes);
        bytesLeft -= bytes;
      }
    }
    return undefined;
  }

  /**
   * Calls `read`, which throws if it meets a paged-out row, and repeats it after loading such rows. It is for reads outside of the
   * processing of a command. Rejects when the store cannot be read.
   */
  async whenLoaded<T>(read: () => T): Promise<T> {
    for (;;) {
      try {
        return read();
      } catch (error) {
        const rows = this.#state.residency.takeMissing()?.rows ?? [];
        if (rows.length === 0) throw error;
        this.#readers++;
        const problem = await this.load(rows).finally(() => this.#readers--);
        if (problem !== undefined) throw new Error(problem.problem, { cause: error });
      }
    }
  }

  /** Reads the rows of some tables that are paged out at the time of the call. */
  scan(tables: readonly PagedRows[] = this.#state.pagedTables): RowScan {
    const scans = tables
      .filter(({ size }) => size > 0)
      .map((paged) => ({ table: paged.table, isPagedOut: paged.frozen(), scan: this.#store.scan(paged.table.id) }));
    const rows = async function* (): AsyncIterable<TableRow> {
      for (const { table, isPagedOut, scan } of scans)
        for await (const [key, row] of scan) if (isPagedOut(key)) yield { table: table.id, key, row: completeRow(table.name, row) };
    };
    return { rows: rows(), close: async () => void (await Promise.all(scans.map(({ scan }) => scan.close()))) };
  }

  /** Returns the bytes that have come into memory. */
  async #read(paged: PagedRows, keys: readonly RowKey[]): Promise<number | Problem> {
    const { table } = paged;
    const departed = paged.noteDepartures();
    const rows = await this.#store.read(keys.map((key) => ({ table: table.id, key })));
    paged.endNote(departed);
    if (isProblem(rows)) return rows;
    const { bytes } = table;
    for (const [index, key] of keys.entries()) {
      const row = rows[index];
      // What has left the memory since may be newer than what was read.
      if (departed.has(key) || !paged.has(key)) continue;
      if (row === undefined)
        return { problem: `the state store lacks row ${key} of ${table.name}: restart the broker, and check the disk` };
      paged.pageIn(key, row);
    }
    return table.bytes - bytes;
  }
}
