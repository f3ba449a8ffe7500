/**
 * An engine with a memory that is too small for anything: after each step, all process instances and other rows that
 * can leave it are paged out. It must behave like one that has everything in memory.
 */

import type { Engine } from '../../../broker/src/core/engine/engine.ts';
import type { Step } from '../../../broker/src/core/engine/processing/step.ts';
import { type PageRow, pageIndexOf } from '../../../broker/src/core/engine/state/instance-pages.ts';
import { compareJobs } from '../../../broker/src/core/engine/state/paged-jobs.ts';
import type { MissingRows } from '../../../broker/src/core/engine/state/residency.ts';
import type { RowChange } from '../../../broker/src/core/engine/state/table.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { decodeRow, encodeRow } from '../../../broker/src/shell/partition/store/row-codec.ts';

/** Loads of one step. A step that needs more does not come to an end. */
const LOADS_MAX = 1_000;

/** Pages out what it can. Without that, it only processes. */
export class PagedEngine {
  readonly engine: Engine;
  /** Rows by instance, as a store would have them. */
  readonly #pages = new Map<number, Uint8Array>();
  /** Instances by the keys of what is in their pages. */
  readonly #instances = new Map<number, number>();
  /** Instances by table and key of each row in their pages. */
  readonly #owners = new Map<string, number>();
  /** The rows that are in no page, by table and key. */
  readonly #rows = new Map<string, Uint8Array>();
  readonly #process: (command: AnyRecord) => Step;

  constructor(engine: Engine) {
    this.engine = engine;
    this.#process = engine.process.bind(engine);
    const due = engine.due.bind(engine);
    engine.due = (nowMs, max, ...rest) => {
      const missing = engine.missingAt(nowMs, max);
      if (missing !== undefined) this.#load(missing);
      return due(nowMs, max, ...rest);
    };
  }

  process(command: AnyRecord): Step {
    for (let loads = 0; loads < LOADS_MAX; loads++) {
      const step = this.#process(command);
      if (step.missing === undefined) return step;
      this.#load(step.missing);
    }
    throw new Error(`Expected ${command.valueType} ${command.intent} to need at most ${LOADS_MAX} loads, but it needs more`);
  }

  replay(record: AnyRecord): void {
    for (let loads = 0; loads < LOADS_MAX; loads++) {
      const missing = this.engine.replay(record);
      if (missing === undefined) return;
      this.#load(missing);
    }
    throw new Error(`Expected ${record.valueType} ${record.intent} to need at most ${LOADS_MAX} loads, but it needs more`);
  }

  /** Removes all instances from memory that may leave it. */
  pageOut(): void {
    const { pages } = this.engine.state;
    this.#pageOutRows();
    for (const instance of pages.takeChanged(Number.MAX_SAFE_INTEGER)) {
      const change = pages.toPage(instance);
      for (const key of change?.before?.keys ?? []) this.#instances.delete(key);
      if (change?.after === undefined) {
        this.#pages.delete(instance);
        pages.pageRemoved(instance);
        continue;
      }
      this.#pages.set(instance, encodeRow({ rows: change.after.rows }));
      for (const { table, key } of change.after.rows) this.#owners.set(`${table}/${key}`, instance);
      for (const key of [instance, ...change.after.index.keys]) this.#instances.set(key, instance);
      pages.pageOut(change.after);
    }
    // What was loaded and has not changed leaves again.
    for (const instance of [...pages.residentInstances()]) {
      const page = pages.toPage(instance)?.after;
      if (page !== undefined) pages.pageOut(page);
    }
  }

  /** A row, in memory or not. */
  row(table: number, key: number | string): object | undefined {
    const rows = this.engine.state.tables.get(table);
    const row = rows?.peek(key) ?? (rows?.has(key) === true ? this.#storedRow(table, key) : undefined);
    const instance = this.#owners.get(`${table}/${key}`);
    if (row !== undefined || instance === undefined || this.engine.state.pages.isResident(instance)) return row;
    return this.#rowsOf(instance).find((one) => one.table === table && one.key === key)?.row;
  }

  #pageOutRows(): void {
    for (const paged of this.engine.state.pagedTables) {
      const changes: RowChange[] = [];
      paged.table.takeDirty(changes);
      for (const { table, key, row } of changes)
        if (row === null) this.#rows.delete(`${table}/${key}`);
        else this.#rows.set(`${table}/${key}`, encodeRow(row));
      paged.table.written();
      for (const [key] of [...paged.table.entries()]) paged.pageOut(key);
    }
  }

  #storedRow(table: number, key: number | string): object {
    return decodeRow(this.#rows.get(`${table}/${key}`) as Uint8Array);
  }

  #load({ keys, queues, rows }: MissingRows): void {
    const { pages, residency, jobs, pagedTables } = this.engine.state;
    for (const { table, keys: wanted } of rows) {
      const paged = pagedTables.find((one) => one.table.id === table);
      for (const key of wanted) if (paged?.has(key) === true) paged.pageIn(key, this.#storedRow(table, key));
    }
    for (const key of keys) {
      const instance = this.#instances.get(key);
      if (instance === undefined || pages.isResident(instance)) residency.know(key);
      else pages.pageIn(instance, this.#rowsOf(instance));
    }
    for (const name of queues) {
      const waiting = [...this.#pages.keys()]
        .filter((instance) => !pages.isResident(instance))
        .flatMap((instance) => pageIndexOf(instance, this.#rowsOf(instance))?.jobs ?? [])
        .filter(({ queue }) => queue === name)
        .sort(compareJobs);
      const until = jobs.queue.paged.until(name);
      const next = waiting.filter((job) => until === undefined || compareJobs(job, until) > 0);
      jobs.queue.paged.extend(name, next, next.at(-1), true);
    }
  }

  #rowsOf(instance: number): readonly PageRow[] {
    const page = this.#pages.get(instance);
    return page === undefined ? [] : (decodeRow(page) as { readonly rows: readonly PageRow[] }).rows;
  }
}
