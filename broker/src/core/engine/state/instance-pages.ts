/**
 * Pages process instances out of memory and back in. A page is all rows of one process instance, written to the store as one value. The
 * store keeps waiting instances as pages, and others row by row in their tables. Only an instance with an up-to-date page can leave the
 * memory.
 */

import { NO_KEY } from '../../protocol/key.ts';
import type { ElementInstanceRow, ElementInstances } from './element-instances.ts';
import { laneOf } from './job-lanes.ts';
import { backsOffInMemory, type JobRow, type Jobs, queueName, type UserTasks, waitingJobOf } from './jobs.ts';
import type { Journals } from './journals.ts';
import type { WaitingJob } from './paged-jobs.ts';
import { PagedMap } from './paged-map.ts';
import type { PlainRuns } from './plain-runs.ts';
import type { Residency } from './residency.ts';
import type { Table } from './table.ts';
import { TABLES } from './tables.ts';
import type { Variables } from './variables.ts';

/** Rows of the largest page. Larger instances stay in memory, and a change writes only the changed rows. */
const ROWS_MAX = 100;
/** Most journal entries (durable steps) in a page, beside its other rows. It can be high, because a sleeping job rarely changes. */
const ENTRY_ROWS_MAX = 10_000;

/** One row in a page, with the number of its table. */
export interface PageRow {
  readonly table: number;
  readonly key: number;
  readonly row: object;
}

/** What others must know of a page to find it. */
export interface PageIndex {
  readonly instance: number;
  readonly processDefinitionKey: number;
  /** Its element instances, but for the process instance itself, its jobs and its user tasks. */
  readonly keys: readonly number[];
  /** Its jobs that wait for a worker, with the names of their queues. */
  readonly jobs: readonly (WaitingJob & { readonly queue: string })[];
}

/** A process instance with all its rows. */
export interface InstancePage {
  readonly index: PageIndex;
  readonly rows: readonly PageRow[];
}

/** What the store must write of one instance. */
export interface PageChange {
  /** The page that the store has of it. */
  readonly before: PageIndex | undefined;
  /** The new page. Undefined: the instance has none any more. */
  readonly after: InstancePage | undefined;
  /** Rows of the new page that the store may still have in their tables. */
  readonly inTables: readonly PageRow[];
}

/** A job, an entry of its journal, or a user task. */
interface WorkRow {
  readonly value: { readonly processInstanceKey: number };
}

/** The tables whose rows are paged. */
interface PagedTables {
  readonly elements: ElementInstances;
  readonly variables: Variables;
  readonly jobs: Jobs;
  readonly plainRuns: PlainRuns;
  readonly journals: Journals;
  readonly userTasks: UserTasks;
}

/**
 * Moves process instances between the memory and the pages of the store, and knows which ones have
 * changed since they were stored.
 */
export class InstancePages {
  readonly #residency: Residency;
  readonly #of: PagedTables;
  readonly #tables: ReadonlyMap<number, Table<number, object>>;
  /** Pages of the store whose instance is in memory, or has ended since. */
  readonly #stored = new PagedMap<number, PageIndex>();
  /** Instances that have changed: those with a page in the store, and the others. */
  readonly #changedPages = new PagedMap<number, true>();
  readonly #changed = new PagedMap<number, true>();
  /** No instance in `#changed` has a lower key. Without this bound, each write to the store would scan all new instances, and take none. */
  #changedKeyMin = 0;
  #hasMore = false;
  #lastTouched = -1;
  /** True while rows are paged in or out, which the watchers must not take for changes. */
  #isMoving = false;

  constructor(residency: Residency, of: PagedTables) {
    const { elements, variables, jobs, journals, userTasks } = of;
    this.#residency = residency;
    this.#of = of;
    const tables = [elements.table, elements.flows, variables.table, jobs.table, journals.entries, userTasks.table] as unknown as Table<
      number,
      object
    >[];
    this.#tables = new Map(tables.map((table) => [table.id, table]));
    elements.table.watch((key, before, after) => {
      const instance = (after ?? before)?.processInstanceKey ?? NO_KEY;
      if (after === undefined) this.#deleted(key);
      if (after === undefined && instance === key) this.#ended(key);
      else this.#touch(instance);
    });
    const touchScope = (scopeKey = -1): void => this.#touch(elements.table.get(scopeKey)?.processInstanceKey ?? NO_KEY);
    elements.flows.watch((scopeKey) => touchScope(scopeKey));
    variables.table.watch((_key, before, after) => touchScope((after ?? before)?.scopeKey));
    const changed = (key: number, before: WorkRow | undefined, after: WorkRow | undefined): void => {
      if (after === undefined) this.#deleted(key);
      this.#touch((after ?? before)?.value.processInstanceKey ?? NO_KEY);
    };
    jobs.table.watch((key, before, after) => {
      if (after !== undefined || before?.input === undefined) return changed(key, before, after);
      this.#deleted(key);
      this.#deleted(before.value.processInstanceKey);
      this.#ended(before.value.processInstanceKey);
    });
    userTasks.table.watch(changed);
    journals.entries.watch((_key, before, after) => this.#touch((after ?? before)?.value.processInstanceKey ?? NO_KEY));
  }

  /** Number of instances that have changed, are alive and have no page in the store. */
  get withoutPage(): number {
    return this.#changed.size;
  }

  /** Whether the last {@link takeChanged} has left instances that it could have returned. */
  get hasMore(): boolean {
    return this.#hasMore;
  }

  /** Pages of the store whose instance is in memory. */
  get resident(): number {
    return this.#stored.size;
  }

  /** Estimated heap of the tables whose rows are in pages, without the rows that are paged out one by one. */
  get bytes(): number {
    let sum = 0;
    for (const { bytes } of this.#tables.values()) sum += bytes;
    return Math.max(0, sum - this.#of.journals.paged.pageableBytes);
  }

  /** Whether the store may have an outdated page of this instance: the memory is right. */
  isResident(instance: number): boolean {
    return this.#stored.get(instance) !== undefined;
  }

  /** The keys of the element instances, jobs and user tasks in the stored page of an instance that is in memory. */
  keysOf(instance: number): readonly number[] {
    return this.#stored.get(instance)?.keys ?? [];
  }

  /** All instances of {@link isResident}. */
  *residentInstances(): Iterable<number> {
    for (const [instance] of this.#stored.entries()) yield instance;
  }

  /** Whether an instance has changed since it was taken. */
  hasChanged(instance: number): boolean {
    return this.#changed.get(instance) !== undefined || this.#changedPages.get(instance) !== undefined;
  }

  /**
   * Returns the instances that have changed since the last call: all with a page in the store, and at
   * most `max` others with keys up to `lastKey`. The rest comes with a later call.
   */
  takeChanged(max: number, lastKey = Number.POSITIVE_INFINITY): number[] {
    return this.#take(max, lastKey, lastKey < this.#changedKeyMin ? [] : this.#changed.entries());
  }

  /** Like {@link takeChanged}, but the newest come first: they are needed last. `lastKey` is the highest key. */
  takeNewest(max: number, lastKey: number): number[] {
    return this.#take(max, lastKey, this.#changed.newestEntries(lastKey));
  }

  /**
   * Returns the page of an instance, to be stored instead of its rows. Undefined: the instance has ended, is too large, or has a job with a
   * lease or a backoff, whose deadline must stay in memory.
   */
  toPage(instance: number): PageChange | undefined {
    const before = this.#stored.get(instance);
    const rows = this.#rowsOf(instance, ROWS_MAX);
    const index = rows === undefined ? undefined : pageIndexOf(instance, rows);
    if (rows === undefined || index === undefined) return before && this.#leavePage(before);
    const inTables = rows.filter(({ table, key }) => this.#tables.get(table)?.moveToPage(key) === true);
    if (before !== undefined) this.#storeRest(before, new Set(index.keys));
    this.#stored.set(instance, index);
    return { before, after: { index, rows }, inTables };
  }

  /** Returns the page of an instance in memory that has not changed since it was taken or loaded. */
  unchangedPage(instance: number): InstancePage | undefined {
    const index = this.#stored.get(instance);
    if (index === undefined || this.hasChanged(instance)) return undefined;
    const rows = this.#rowsOf(instance, Number.POSITIVE_INFINITY);
    return rows && { index, rows };
  }

  /** Must be called when the store no longer has the page that an instance has left. */
  pageRemoved(instance: number): void {
    this.#stored.delete(instance);
  }

  /** Removes a stored instance from memory, unless it has changed since. */
  pageOut({ index, rows }: InstancePage): boolean {
    const { instance, processDefinitionKey, keys, jobs } = index;
    if (this.hasChanged(instance) || !this.isResident(instance)) return false;
    this.#isMoving = true;
    for (const { table, key } of rows) this.#tables.get(table)?.unload(key);
    this.#isMoving = false;
    this.#stored.delete(instance);
    this.#of.elements.countPagedOut(processDefinitionKey, 1);
    for (const { queue, ...job } of jobs) this.#of.jobs.queue.paged.pagedOut(queue, job);
    this.#residency.pagedOut(instance);
    for (const key of keys) this.#residency.pagedOut(key);
    return true;
  }

  /** Takes a page of the store into memory. */
  pageIn(instance: number, rows: readonly PageRow[]): PageIndex {
    const index = pageIndexOf(instance, rows);
    if (index === undefined) throw new Error(`Expected the page of process instance ${instance} to have the instance, but it does not`);
    this.#isMoving = true;
    for (const { table, key, row } of rows) this.#tables.get(table)?.load(key, row);
    this.#isMoving = false;
    this.#stored.set(instance, index);
    this.#lastTouched = -1;
    this.#of.elements.countPagedOut(index.processDefinitionKey, -1);
    for (const { queue, ...job } of index.jobs) this.#of.jobs.queue.paged.pagedIn(queue, job);
    this.#residency.know(instance);
    for (const key of index.keys) this.#residency.know(key);
    return index;
  }

  #take(max: number, lastKey: number, changed: Iterable<[number, true]>): number[] {
    const instances: number[] = [];
    for (const [instance] of this.#changedPages.entries()) instances.push(instance);
    const all = instances.length + max;
    this.#hasMore = false;
    for (const [instance] of changed) {
      if (instance > lastKey) continue;
      this.#hasMore = instances.length === all;
      if (this.#hasMore) break;
      instances.push(instance);
    }
    if (!this.#hasMore) this.#changedKeyMin = Math.max(this.#changedKeyMin, lastKey + 1);
    for (const instance of instances) {
      this.#changedPages.delete(instance);
      this.#changed.delete(instance);
    }
    this.#lastTouched = -1;
    return instances;
  }

  /** The instance is stored row by row again, or has ended. */
  #leavePage(before: PageIndex): PageChange {
    for (const { table, key } of this.#rowsOf(before.instance, Number.POSITIVE_INFINITY) ?? []) this.#tables.get(table)?.leavePage(key);
    this.#storeRest(before, new Set());
    return { before, after: undefined, inTables: [] };
  }

  /** What was in the page and is no longer, but still exists, gets rows of its own. */
  #storeRest({ keys }: PageIndex, paged: ReadonlySet<number>): void {
    const { elements, jobs, journals, userTasks } = this.#of;
    for (const key of keys) {
      if (paged.has(key)) continue;
      for (const { table } of [elements, jobs, userTasks]) if (table.has(key)) table.leavePage(key);
      for (const entryKey of journals.of(key).rowKeys()) journals.entries.leavePage(entryKey);
    }
  }

  /** All rows of an instance, a scope before what lies in it. Undefined: it has ended, or has more than `max`. */
  #rowsOf(instance: number, max: number): PageRow[] | undefined {
    const plainKey = this.#of.plainRuns.jobKeyOf(instance);
    if (plainKey >= 0) return this.#rowsOfPlainRun(instance, plainKey, max);
    const { elements, variables, jobs, journals, userTasks } = this.#of;
    const rows: PageRow[] = [];
    const mailbox = journals.mailboxOf(instance);
    let entries = mailbox.size === 0 ? [] : mailbox.keys();
    const add = (table: Table<number, never>, key: number, row: object | undefined): void => {
      if (row !== undefined) rows.push({ table: table.id, key, row });
    };
    const scopes = [instance];
    for (let next = 0; next < scopes.length; next++) {
      const key = scopes[next] as number;
      const element = elements.table.get(key);
      if (element === undefined) return undefined;
      rows.push({ table: elements.table.id, key, row: element });
      add(elements.flows as never, key, elements.flows.get(key));
      for (const variable of variables.of(key).values()) add(variables.table as never, variable.key, variable);
      add(jobs.table as never, element.jobKey, jobs.table.get(element.jobKey));
      const journal = journals.of(element.jobKey);
      if (Number.isFinite(max) && exceedsPage(journal, entries.length)) return undefined;
      if (journal.size > 0) entries = entries.concat(journal.rowKeys());
      add(userTasks.table as never, element.userTaskKey, userTasks.table.get(element.userTaskKey));
      for (const child of elements.children(key)) scopes.push(child);
      if (rows.length + scopes.length - next > max) return undefined;
    }
    for (const key of entries) add(journals.entries as never, key, journals.entries.get(key));
    return rows;
  }

  #rowsOfPlainRun(instance: number, jobKey: number, max: number): PageRow[] | undefined {
    const { jobs, journals } = this.#of;
    const rows: PageRow[] = [{ table: jobs.table.id, key: jobKey, row: jobs.table.known(jobKey) }];
    const [mailbox, journal] = [journals.mailboxOf(instance), journals.of(jobKey)];
    if (mailbox.size + journal.size === 0) return rows;
    if (Number.isFinite(max) && exceedsPage(journal, mailbox.size)) return undefined;
    for (const key of mailbox.keys().concat(journal.rowKeys()))
      rows.push({ table: journals.entries.id, key, row: journals.entries.get(key) as object });
    return rows;
  }

  #touch(instance: number): void {
    if (instance === this.#lastTouched || instance < 0 || this.#isMoving) return;
    this.#lastTouched = instance;
    if (instance < this.#changedKeyMin) this.#changedKeyMin = instance;
    (this.isResident(instance) ? this.#changedPages : this.#changed).set(instance, true);
  }

  /** Nobody needs to look into the store for a row that was deleted. */
  #deleted(key: number): void {
    if (!this.#isMoving) this.#residency.know(key);
  }

  #ended(instance: number): void {
    if (this.#isMoving) return;
    this.#lastTouched = -1;
    this.#changed.delete(instance);
    if (this.isResident(instance)) this.#changedPages.set(instance, true);
  }
}

function exceedsPage({ size, fanOuts }: ReturnType<Journals['of']>, otherRows: number): boolean {
  return otherRows + size + fanOuts.sums.rows > ENTRY_ROWS_MAX || fanOuts.isPagedByRow;
}

/** Returns the index of a page; undefined if the rows must stay in memory, or lack their process instance. */
export function pageIndexOf(instance: number, rows: readonly PageRow[]): PageIndex | undefined {
  const keys: number[] = [];
  const jobs: (WaitingJob & { readonly queue: string })[] = [];
  let processDefinitionKey = -1;
  for (const { table, key, row } of rows) {
    if (key === instance && table === TABLES['element-instances']) ({ processDefinitionKey } = row as ElementInstanceRow);
    else if (table === TABLES['element-instances'] || table === TABLES['user-tasks']) keys.push(key);
    else if (table === TABLES.jobs) {
      const { state, value, input } = row as JobRow;
      if (state === 'ACTIVATED' || backsOffInMemory(row as JobRow)) return undefined;
      if (input !== undefined) {
        ({ processDefinitionKey } = value);
        keys.push(value.elementInstanceKey);
      }
      keys.push(key);
      if (state === 'ACTIVATABLE')
        jobs.push({ ...waitingJobOf(key, row as JobRow), queue: laneOf(row as JobRow) ?? queueName(value.tenantId, value.type) });
    }
  }
  return processDefinitionKey < 0 ? undefined : { instance, processDefinitionKey, keys, jobs };
}
