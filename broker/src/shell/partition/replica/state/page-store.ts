/**
 * Pages process instances out of memory and back in. A "page" is one row of the store that holds all rows of one waiting instance. Further
 * tables lead from a key or a job queue to the page. An instance leaves the memory only when the store has its newest page, and returns
 * when the engine reports that it lacks one of its rows.
 */

import type { InstancePage, PageChange, PageIndex, PageRow } from '../../../../core/engine/state/instance-pages.ts';
import { isLane } from '../../../../core/engine/state/job-lanes.ts';
import type { WaitingJob } from '../../../../core/engine/state/paged-jobs.ts';
import type { MissingRows } from '../../../../core/engine/state/residency.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import type { RowChange, TableRow } from '../../../../core/engine/state/table.ts';
import { completeRow } from '../../../../core/engine/upgrade/stored-rows.ts';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import { turn } from '../../../platform/event-loop.ts';
import { PAGES } from '../../store/packed-values.ts';
import type { StateStore, TableScan } from '../../store/state-store.ts';
import type { MemoryAccount } from '../budgets/memory-account.ts';
import { RowStore } from './row-store.ts';
import { addDigests, digestOfRows, NO_ROWS } from './state-digest.ts';

/** The highest table of the state. After it are those of the pages and the summaries. */
export const STATE_TABLE_MAX = 999;
/** From the key of an element instance or a job to its process instance. */
const PAGE_KEYS = 1_001;
/** Jobs in pages that wait for a worker, in service order. */
const PAGE_JOBS = 1_002;
/** What all pages add up to. */
const PAGE_TOTALS = 1_003;

/** How many waiting instances stay in memory by default. Further ones leave it once their pages are stored. */
export const WAITING_IN_MEMORY_MAX = 10_000;
/**
 * Plain runs, which are a single job in a compact form, may take this much memory on top of that default. Paging one out and in again costs
 * about a third of its whole processing.
 */
const PLAIN_RUNS_BYTES_MAX = 64 * 1024 * 1024;
/**
 * New work is refused while the instances without a page exceed the number that may stay in memory by this factor. With more, a full
 * garbage collection would stop the broker for too long.
 */
const REFUSED_FACTOR = 3;
/** Pages that are written, or removed from memory, before other work gets a turn: about 10 ms. */
const PAGES_PER_TURN = 400;
/** The same for their rows: a page with a long journal has thousands. */
const ROWS_PER_TURN = 10_000;
/** Instances that are read together: some milliseconds of work. */
const KEYS_PER_READ = 500;
/** Jobs of a queue that are read together. */
const JOBS_PER_READ = 1_000;
const JOBS_REMEMBERED_MAX = 4 * JOBS_PER_READ;

/** When the engine lacks rows unexpectedly, those of this many following records are loaded along with them. */
export const RECORDS_AHEAD = 64;
/** Rounds of loading ahead. Loaded rows can lead to further ones: an incident to its page, that to its creation, and that to its run id. */
const ROUNDS_AHEAD_MAX = 4;

/** Names in the table of totals. */
const INSTANCES = 'instances ';
const JOBS = 'jobs ';

interface StoredPage {
  /** Table, key and row of each row, one after the other. */
  readonly rows: readonly (number | object)[];
}

interface StoredJob extends WaitingJob {
  readonly instance: number;
}

/** What may stay in memory. */
interface PageLimits {
  readonly waitingInMemoryMax: number | undefined;
  readonly memory: MemoryAccount | undefined;
}

/** The pages of one partition. */
export class PageStore {
  /** Undefined: only the number of instances is limited. */
  readonly memory: MemoryAccount | undefined;
  /** The paged-out rows that are in no page. */
  readonly rows: RowStore;
  readonly #state: State;
  readonly #store: StateStore;
  readonly #waitingInMemoryMax: number;
  readonly #plainRunsBytesMax: number;
  /** What the totals in the store are after the newest batch. */
  readonly #totals: Map<string, number>;
  /** The digest of what was paged out when it was first asked for, and of what has come and gone since. */
  #pagedOutSum: { readonly first: Promise<bigint>; change: bigint } | undefined;
  /** Counts page-outs. A read during which it has changed is repeated, because it may have returned an outdated page. */
  #pagedOut = 0;
  /** The instances of the jobs that were last read from their queues, which saves a lookup in {@link PAGE_KEYS}. */
  #instancesOfJobs = new Map<number, number>();

  private constructor(state: State, store: StateStore, limits: PageLimits, totals: Map<string, number>) {
    this.#state = state;
    this.#store = store;
    this.#waitingInMemoryMax = limits.waitingInMemoryMax ?? WAITING_IN_MEMORY_MAX;
    this.#plainRunsBytesMax = limits.waitingInMemoryMax === undefined ? PLAIN_RUNS_BYTES_MAX : 0;
    this.memory = limits.memory;
    this.rows = new RowStore(state, store, limits.memory);
    this.#totals = totals;
  }

  /** Reads what the store has, after the tables of the state. All its pages are paged out. */
  static async open(state: State, store: StateStore, limits: PageLimits): Promise<PageStore | Problem> {
    const totals = new Map<string, number>();
    const problem = await store.load(
      (_table, key, row) => {
        // Old releases have left a row without a count.
        const { count } = row as { readonly count?: number };
        if (count !== undefined) totals.set(String(key), count);
      },
      PAGE_TOTALS,
      PAGE_TOTALS,
    );
    if (problem !== undefined) return problem;
    for (const [name, count] of totals) {
      if (name.startsWith(INSTANCES)) state.elements.countPagedOut(Number(name.slice(INSTANCES.length)), count);
      else if (!isLane(name.slice(JOBS.length))) state.jobs.queue.paged.begin(name.slice(JOBS.length), count);
    }
    state.jobs.queue.beginLanes(state.jobs.lanes.rows());
    if (totals.size > 0) state.residency.pagedOut(state.partition.lastKey);
    return new PageStore(state, store, limits, totals);
  }

  /**
   * The digest of all rows that are paged out at the time of the call. The first call reads them.
   * Rejects when the store cannot be read.
   */
  async pagedOutDigest(): Promise<bigint> {
    this.#pagedOutSum ??= { first: this.#readDigest(), change: NO_ROWS };
    const { first, change } = this.#pagedOutSum;
    return addDigests(...(await Promise.all([first, this.#rowsDigest()])), change);
  }

  /** New instances beyond those that may stay in memory. */
  get excess(): number {
    return this.#state.pages.withoutPage - this.#uncounted - this.#waitingInMemoryMax;
  }

  /** How many plain runs do not count towards the limit of instances in memory. The memory budget still applies to them. */
  get #uncounted(): number {
    const { plainRuns, pages } = this.#state;
    if (plainRuns.size === 0) return 0;
    return Math.floor(plainRuns.size * Math.min(1, this.#plainRunsBytesMax / Math.max(1, pages.bytes)));
  }

  /** Whether new instances come faster than they end or leave the memory. Then the newest get pages first. */
  get hasTooManyNew(): boolean {
    return this.excess > 0 || this.memory?.budget.mustPage === true;
  }

  /** Returns why a command that begins work is refused at present; undefined if it is not. */
  refusal(): string | undefined {
    const { withoutPage } = this.#state.pages;
    // If no waiting instance may stay in memory, a multiple of that number is no useful limit.
    if (this.#waitingInMemoryMax === 0 || withoutPage - this.#uncounted < REFUSED_FACTOR * this.#waitingInMemoryMax) return undefined;
    return `${withoutPage} new process instances are in memory, and the broker writes them to the disk first; retry later`;
  }

  /**
   * Returns the pages for the next batch of the store: of all changed instances that already have one, and of at most `max` others. The
   * others are old ones with keys up to `lastKey`, or the newest if memory is short.
   */
  take(max: number, lastKey: number): PageChange[] {
    const { pages, partition } = this.#state;
    const taken = this.hasTooManyNew ? pages.takeNewest(max, partition.lastKey) : pages.takeChanged(max, lastKey);
    return taken.flatMap((instance) => pages.toPage(instance) ?? []);
  }

  /** Returns what the store must write for pages that were taken. Call it once, in the order of the batches. */
  async changesOf(pages: readonly PageChange[]): Promise<RowChange[]> {
    const changes: RowChange[] = [];
    const counted = new Set<string>();
    // The batch was collected in this turn. It may have thousands of rows, also without a page.
    await turn();
    const isTurnOver = turnCounter();
    for (const { before, after, inTables } of pages) {
      if (isTurnOver(after)) await turn();
      for (const { table, key } of inTables) changes.push({ table, key, row: null });
      for (const link of linksOf(before, after?.index)) changes.push(link);
      if (before !== undefined) this.#count(before, -1, counted);
      if (after === undefined) {
        if (before !== undefined) changes.push({ table: PAGES, key: before.instance, row: null });
        continue;
      }
      this.#count(after.index, 1, counted);
      changes.push({ table: PAGES, key: after.index.instance, row: this.#storedPage(after) });
    }
    if (pages.length === 0) return changes;
    for (const name of counted) {
      const count = this.#totals.get(name) ?? 0;
      if (count === 0) this.#totals.delete(name);
      changes.push({ table: PAGE_TOTALS, key: name, row: count === 0 ? null : { count } });
    }
    return changes;
  }

  /** The store has these pages. Removes instances from memory if there are too many. */
  async stored(pages: readonly PageChange[]): Promise<void> {
    const isTurnOver = turnCounter();
    for (const { before, after } of pages) {
      if (isTurnOver(after)) await turn();
      if (after !== undefined) {
        if (this.#state.pages.resident - this.#uncounted > this.#waitingInMemoryMax || this.hasTooManyNew) this.#pageOut(after);
      } else if (before !== undefined) {
        this.#state.pages.pageRemoved(before.instance);
      }
    }
  }

  /** Removes unchanged rows and instances from memory if the budget asks for it. The store must have all pages that were taken. */
  async evict(): Promise<void> {
    const { pages } = this.#state;
    this.memory?.report();
    await this.rows.evict();
    this.memory?.report();
    if (this.memory?.budget.mustPage !== true) return;
    const isTurnOver = turnCounter();
    for (const instance of [...pages.residentInstances()]) {
      const page = pages.unchangedPage(instance);
      if (page !== undefined) this.#pageOut(page);
      if (isTurnOver(page)) await turn();
    }
    this.memory.report();
  }

  /**
   * Loads the rows that the engine lacks. Nothing may be processed meanwhile. A key that the store lacks too is noted as nonexistent. If
   * pages are large, only the first ones are read, and the engine asks again for the others.
   */
  async load({ keys, queues, rows }: MissingRows): Promise<Problem | undefined> {
    const problem = rows.length === 0 ? undefined : await this.rows.load(rows);
    if (problem !== undefined) return problem;
    const count = Math.min(KEYS_PER_READ, this.memory?.pagesPerRead ?? KEYS_PER_READ);
    let bytesLeft = this.memory?.stepBytes ?? Number.POSITIVE_INFINITY;
    for (let start = 0; start < keys.length && bytesLeft > 0; start += count) {
      const bytes = await this.#loadPages(keys.slice(start, start + count));
      if (isProblem(bytes)) return bytes;
      this.memory?.pagedIn(bytes);
      bytesLeft -= bytes;
    }
    return this.#loadQueues(queues);
  }

  /** Like {@link load}, and then loads the further rows that `foresee` finds to be needed once the first ones are in memory. */
  loadAhead(first: MissingRows, foresee: () => MissingRows | undefined): Promise<Problem | undefined> {
    return this.#state.hasPagedRows ? this.#loadInRounds(first, foresee) : this.load(first);
  }

  async #loadInRounds(first: MissingRows, foresee: () => MissingRows | undefined): Promise<Problem | undefined> {
    let missing: MissingRows | undefined = first;
    for (let round = 0; round < ROUNDS_AHEAD_MAX && missing !== undefined; round++) {
      const problem = await this.load(missing);
      if (problem !== undefined || this.memory?.isBehind === true) return problem;
      missing = foresee();
      // Pages that were left out are too large to be read ahead.
      if (missing !== undefined && first.keys.length > 0) missing = missing.rows.length === 0 ? undefined : { ...missing, keys: [] };
    }
    return undefined;
  }

  /** Reads all that is paged out at the time of the call: the pages, and then each other row by itself. */
  scan(): { readonly pages: AsyncIterable<readonly TableRow[]>; close(): Promise<void> } {
    const [instances, others] = [this.scanInstances(), this.rows.scan()];
    const pages = async function* (): AsyncIterable<readonly TableRow[]> {
      yield* instances.pages;
      for await (const row of others.rows) yield [row];
    };
    return { pages: pages(), close: async () => void (await Promise.all([instances.close(), others.close()])) };
  }

  /** Reads the pages that are paged out at the time of the call. */
  scanInstances(): { readonly pages: AsyncIterable<readonly PageRow[]>; close(): Promise<void> } {
    const resident = new Set(this.#state.pages.residentInstances());
    const scan: TableScan = this.#store.scan(PAGES);
    const pages = async function* (): AsyncIterable<readonly PageRow[]> {
      for await (const [instance, page] of scan) if (!resident.has(instance as number)) yield rowsOf(page as StoredPage);
    };
    return { pages: pages(), close: () => scan.close() };
  }

  async #rowsDigest(): Promise<bigint> {
    const { rows, close } = this.rows.scan();
    let sum = NO_ROWS;
    try {
      for await (const row of rows) sum = addDigests(sum, digestOfRows([row]));
      return sum;
    } finally {
      await close();
    }
  }

  async #readDigest(): Promise<bigint> {
    const { pages, close } = this.scanInstances();
    const isTurnOver = turnCounter();
    let sum = NO_ROWS;
    try {
      for await (const rows of pages) {
        if (isTurnOver({ rows })) await turn();
        sum = addDigests(sum, this.#digestOfStored(rows));
      }
      return sum;
    } catch (error) {
      this.#pagedOutSum = undefined;
      throw error;
    } finally {
      await close();
    }
  }

  /** The digest that stored rows have in memory. */
  #digestOfStored(rows: readonly PageRow[]): bigint {
    const { tables } = this.#state;
    return digestOfRows(
      rows.map((stored) => {
        const name = tables.get(stored.table)?.name;
        return name === undefined ? stored : { ...stored, row: completeRow(name, stored.row) };
      }),
    );
  }

  #storedPage({ rows }: InstancePage): StoredPage {
    const flat: (number | object)[] = [];
    for (const { table, key, row } of rows) flat.push(table, key, row);
    return { rows: flat };
  }

  #count({ processDefinitionKey, jobs }: PageIndex, by: number, counted: Set<string>): void {
    const names = [`${INSTANCES}${processDefinitionKey}`];
    // A lane, the queue for one key of a job limit, counts its jobs itself. A total would cost one more row for each such key.
    for (const { queue } of jobs) if (!isLane(queue)) names.push(`${JOBS}${queue}`);
    for (const name of names) {
      this.#totals.set(name, (this.#totals.get(name) ?? 0) + by);
      counted.add(name);
    }
  }

  #pageOut(page: InstancePage): void {
    if (!this.#state.pages.pageOut(page)) return;
    this.#pagedOut++;
    const sum = this.#pagedOutSum;
    if (sum !== undefined) sum.change = addDigests(sum.change, digestOfRows(page.rows));
  }

  /** Returns the bytes that have come into memory. */
  async #loadPages(keys: readonly number[]): Promise<Problem | number> {
    const { pages, residency } = this.#state;
    const before = this.#pagedOut;
    const wanted = await this.#findPages(keys);
    if (isProblem(wanted)) return wanted;
    const linked = [...wanted].filter(([, page]) => page === undefined).map(([key]) => ({ table: PAGES, key }));
    const others = linked.length === 0 ? [] : await this.#store.read(linked);
    if (isProblem(others)) return others;
    // What left the memory since may be newer than what was read.
    if (this.#pagedOut !== before) return this.#loadPages(keys);
    for (const [index, { key }] of linked.entries()) wanted.set(key, others[index] as StoredPage);
    const { bytes } = pages;
    for (const [instance, page] of wanted) if (page !== undefined) this.#pageIn(instance, page);
    for (const key of keys) residency.know(key);
    return pages.bytes - bytes;
  }

  /** Returns the paged-out instances of some keys. One that was named by its own key comes with its page. */
  async #findPages(keys: readonly number[]): Promise<Map<number, StoredPage | undefined> | Problem> {
    const wanted = new Map<number, StoredPage | undefined>();
    const want = (instance: number | undefined, page?: StoredPage): void => {
      if (instance !== undefined && !this.#state.pages.isResident(instance)) wanted.set(instance, page ?? wanted.get(instance));
    };
    const instances = keys.map((key) => this.#instancesOfJobs.get(key));
    const others = keys.filter((_, index) => instances[index] === undefined);
    const addresses = others.flatMap((key) => [PAGES, PAGE_KEYS].map((table) => ({ table, key })));
    const found = addresses.length === 0 ? [] : await this.#store.read(addresses);
    if (isProblem(found)) return found;
    for (const instance of instances) want(instance);
    for (const [index, key] of others.entries()) {
      const page = found[2 * index] as StoredPage | undefined;
      want(page === undefined ? (found[2 * index + 1] as { readonly instance: number } | undefined)?.instance : key, page);
    }
    return wanted;
  }

  #pageIn(instance: number, page: StoredPage): void {
    const [rows, sum] = [rowsOf(page), this.#pagedOutSum];
    this.#state.pages.pageIn(instance, rows);
    if (sum !== undefined) sum.change = addDigests(sum.change, -this.#digestOfStored(rows));
  }

  async #loadQueues(names: readonly string[]): Promise<Problem | undefined> {
    const { pages, jobs } = this.#state;
    for (const name of names) {
      const before = this.#pagedOut;
      const until = jobs.queue.paged.until(name);
      const after = orderKey(name, until);
      const rows = await this.#store.readRange({ table: PAGE_JOBS, after, before: `${queuePrefix(name)}g`, max: JOBS_PER_READ });
      if (isProblem(rows)) return rows;
      if (this.#pagedOut !== before) continue;
      const found = rows.map(([, row]) => row as StoredJob);
      if (this.#instancesOfJobs.size >= JOBS_REMEMBERED_MAX) this.#instancesOfJobs = new Map();
      for (const { key, instance } of found) this.#instancesOfJobs.set(key, instance);
      const pagedOut = found.filter(({ instance }) => !pages.isResident(instance)).map(({ instance: _, ...job }) => job);
      jobs.queue.paged.extend(name, pagedOut, found.at(-1), rows.length < JOBS_PER_READ);
    }
    return undefined;
  }
}

/** Returns the function that is asked before each page whether other work gets a turn first. */
function turnCounter(): (page: Pick<InstancePage, 'rows'> | undefined) => boolean {
  let [pages, rows] = [0, 0];
  return (page) => {
    const isOver = pages >= PAGES_PER_TURN || rows >= ROWS_PER_TURN;
    if (isOver) [pages, rows] = [0, 0];
    pages++;
    rows += page?.rows.length ?? 0;
    return isOver;
  };
}

function rowsOf({ rows }: StoredPage): PageRow[] {
  const found: PageRow[] = [];
  for (let at = 0; at < rows.length; at += 3)
    found.push({ table: rows[at] as number, key: rows[at + 1] as number, row: rows[at + 2] as object });
  return found;
}

/** The changes of the index rows ("links") that lead from keys and job queues to a page. */
function linksOf(before: PageIndex | undefined, after: PageIndex | undefined): RowChange[] {
  if (before === undefined) return linkRowsOf(after);
  if (after === undefined) return linkRowsOf(before).map(({ table, key }) => ({ table, key, row: null }));
  const changes = new Map<number | string, RowChange>();
  for (const { table, key } of linkRowsOf(before)) changes.set(key, { table, key, row: null });
  for (const link of linkRowsOf(after)) if (!changes.delete(link.key)) changes.set(link.key, link);
  return [...changes.values()];
}

function linkRowsOf(page: PageIndex | undefined): RowChange[] {
  if (page === undefined) return [];
  const { instance, keys, jobs } = page;
  const links: RowChange[] = keys.map((key) => ({ table: PAGE_KEYS, key, row: { instance } }));
  for (const { queue, ...job } of jobs) links.push({ table: PAGE_JOBS, key: orderKey(queue, job), row: { ...job, instance } });
  return links;
}

/** No queue's prefix is the beginning of another one's. */
function queuePrefix(queue: string): string {
  return `${queue.length}:${queue}`;
}

function priorityDigits(priority: number): string {
  return (BigInt(Number.MAX_SAFE_INTEGER) - BigInt(priority)).toString(16).padStart(14, '0');
}

const USUAL_PRIORITY = priorityDigits(0);

/** The priority comes first, the highest before the others; it is any safe integer. */
function orderKey(queue: string, job: WaitingJob | undefined): string {
  if (job === undefined) return queuePrefix(queue);
  const priority = job.priority === 0 ? USUAL_PRIORITY : priorityDigits(job.priority);
  return `${queuePrefix(queue)}${priority}${(job.place ?? job.key).toString(16).padStart(14, '0')}`;
}
