/**
 * Reads runs (enqueued jobs) from the history for one call, limited to what its caller may see. Unless a method says otherwise, it first
 * waits until the history has all writes that were confirmed before.
 */
import { documentOfVariables } from '../../../../core/protocol/document.ts';
import { markOf } from '../../../../core/protocol/entry-values.ts';
import { RESULT_VARIABLE } from '../../../../core/protocol/job-definition.ts';
import { counterOfKey, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, Page, QueryOptions, QueryProblem, ReadModel, Search, Statistics } from '../../../downstream/read-model/queries.ts';
import { allItems } from '../../../downstream/read-model/whole-searches.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { allPositions, NO_HISTORY, positionOf, refusalOfQuery, scopeOf } from '../dispatch/queries.ts';
import type { Operation } from '../operations/operations.ts';
import { type Refusal } from '../requests/refusal.ts';

/** Longest wait until the history has what the partitions have processed, ms. Clients wait for 10 s by default. */
const WAIT_MS = 8_000;
/** Most variables, or entries of a journal, that are read of one run. No run has so many. */
const PARTS_MAX = 1_000_000;
/** What is read ahead at most: items of one collection and partition, and characters in all values. */
const READ_AHEAD_MAX = 5_000;
const READ_AHEAD_LENGTH_MAX = 8 * 1024 * 1024;
/** The collections that hold the data of a run. Jobs are read last: if one is still there, the run was not deleted during the reads. */
const PARTS = ['journalEntries', 'variables', 'jobs'] as const;

type Part = (typeof PARTS)[number];

/** What a run has in its variables, each as JSON text of an object. */
export interface RunVariables {
  readonly input: string;
  readonly result: string;
  readonly checkpoint: string;
  /** Key of the variable with the result. */
  readonly resultKey: bigint | undefined;
}

export class RunHistory {
  readonly #context: ServiceContext;
  readonly #scope: QueryOptions;
  /** By collection and the key of the run. */
  readonly #readAhead = new Map<string, readonly Item<Part>[]>();
  readonly #unread = new Map<string, number>();

  constructor(context: ServiceContext, operation: Operation, { caller }: Requester) {
    this.#context = context;
    this.#scope = scopeOf(operation, caller);
  }

  get partitionCount(): number {
    return this.#context.repairs.partitionNumbers().length;
  }

  /** Undefined if there is none, also if its partition is gone. */
  async byKey(key: bigint, timeoutMs = WAIT_MS): Promise<Item<'runs'> | Refusal | undefined> {
    const position = await positionOf(key, this.#context);
    if (isProblem<Refusal>(position)) return position.code === status.NOT_FOUND ? undefined : position;
    const found = await this.#ask({ after: [position], partitions: [position.partitionId], timeoutMs }, (model, options) =>
      model.get('runs', String(key), options),
    );
    return isProblem<Refusal>(found) ? found : found.item;
  }

  /** `catchesUp`: waits for the latest writes, which by default only a first page does. */
  async search(
    search: Search<'runs'>,
    catchesUp: boolean = search.page?.after === undefined,
    timeoutMs = WAIT_MS,
  ): Promise<Page<'runs'> | Refusal> {
    const after = catchesUp ? await allPositions(this.#context) : [];
    return isProblem<Refusal>(after)
      ? after
      : await this.#ask({ after, timeoutMs }, (model, options) =>
          model.search('runs', { ...search, mayShorten: true, skipsTotal: true }, options),
        );
  }

  /** A page of one partition. It does not wait for the latest writes. */
  searchIn(partition: number, search: Search<'runs'>): Promise<Page<'runs'> | Refusal> {
    return this.#ask({ partitions: [partition] }, (model, options) => model.search('runs', { ...search, mayShorten: true }, options));
  }

  /** By partition. `catchesUp`: waits for the latest writes. */
  async lastChanges(catchesUp: boolean): Promise<ReadonlyMap<number, Statistics['lastRunChange']['item']> | Refusal> {
    const after = catchesUp ? await allPositions(this.#context) : [];
    if (isProblem<Refusal>(after)) return after;
    const found = await this.#ask({ after }, (model, options) => model.statistics('lastRunChange', {}, options));
    return isProblem<Refusal>(found) ? found : new Map(found.items.map((item) => [item.partition, item]));
  }

  async removedIn(
    partition: number,
    about: Statistics['removedRuns']['about'],
  ): Promise<readonly Statistics['removedRuns']['item'][] | Refusal> {
    const found = await this.#ask({ partitions: [partition] }, (model, options) => model.statistics('removedRuns', about, options));
    return isProblem<Refusal>(found) ? found : found.items;
  }

  async hasOutputExpired(key: bigint): Promise<boolean | Refusal> {
    const position = await positionOf(key, this.#context);
    if (isProblem<Refusal>(position)) return position;
    const found = await this.#ask({ after: [position], partitions: [position.partitionId] }, (model, options) =>
      model.statistics('expiredOutput', { counter: counterOfKey(key) }, options),
    );
    return isProblem<Refusal>(found) ? found : found.items.length > 0;
  }

  /** At most `max` runs. It does not wait for the latest writes. */
  all(filter: Filter<'runs'>, max: number): Promise<readonly Item<'runs'>[] | Refusal> {
    return this.#ask({}, (model, options) => allItems(model, 'runs', { filter }, max, options));
  }

  /** At most `max` of the runs that a move has brought to their partition, and that may match the first filter. The lowest keys come first. */
  async arrivals(
    { tenantId, processDefinitionId, tags }: Filter<'runs'>,
    which: Filter<'processInstances'>,
    max: number,
  ): Promise<readonly Item<'processInstances'>[] | Refusal> {
    const after = await allPositions(this.#context);
    if (isProblem<Refusal>(after)) return after;
    const filter = { tenantId, processDefinitionId, tags, movedFromKey: { $exists: true }, ...which };
    const search = { filter, sort: [{ field: 'processInstanceKey' }], skipsTotal: true } as const;
    return await this.#ask({ after }, (model, options) => allItems(model, 'processInstances', search, max, options));
  }

  /** The key of the newest run of each partition. */
  async lastKeys(): Promise<readonly string[] | Refusal> {
    const positions = await allPositions(this.#context);
    if (isProblem<Refusal>(positions)) return positions;
    const search = { sort: [{ field: 'processInstanceKey', order: 'DESC' }], page: { limit: 1 } } as const;
    const keys: string[] = [];
    for (const position of positions) {
      const page = await this.#ask({ after: [position], partitions: [position.partitionId] }, (model, options) =>
        model.search('runs', search, options),
      );
      if (isProblem<Refusal>(page)) return page;
      keys.push(...page.items.map(({ processInstanceKey }) => processInstanceKey));
    }
    return keys;
  }

  /** Runs that have ended up to this time may be missing, ms. Undefined: none is. It does not wait for the latest writes. */
  async incompleteUntil(): Promise<number | Refusal | undefined> {
    const page = await this.search({ filter: { processInstanceKey: String(wireKey(1, 0)) }, page: { limit: 1 } }, false);
    return isProblem<Refusal>(page) ? page : page.completeSince === null ? undefined : Date.parse(page.completeSince);
  }

  async count(filter: Filter<'runs'>): Promise<readonly Statistics['runs']['item'][] | Refusal> {
    const after = await allPositions(this.#context);
    const found = isProblem<Refusal>(after)
      ? after
      : await this.#ask({ after }, (model, options) => model.statistics('runs', { filter }, options));
    return isProblem<Refusal>(found) ? found : found.items;
  }

  async dataOf(run: Item<'runs'>): Promise<RunVariables | Refusal> {
    const variables = await this.partsOf('variables', run);
    if (isProblem<Refusal>(variables)) return variables;
    const own = variables.filter(({ scopeKey }) => scopeKey === run.processInstanceKey);
    // Until the run completes, a variable of that name can only be input.
    const result = run.state === 'COMPLETED' ? own.find(({ name }) => name === RESULT_VARIABLE) : undefined;
    return {
      input: documentOfVariables(own.filter((variable) => variable !== result)),
      result: result?.value ?? '{}',
      resultKey: result && BigInt(result.variableKey),
      checkpoint: documentOfVariables(variables.filter(({ scopeKey }) => scopeKey !== run.processInstanceKey)),
    };
  }

  /** The number of messages that were still in the mailbox of a run at its end. */
  async unreadOf(run: Item<'runs'>): Promise<number | Refusal> {
    return (
      (this.#unread.has(run.processInstanceKey) ? undefined : await this.countUnread([run])) ??
      this.#unread.get(run.processInstanceKey) ??
      0
    );
  }

  /** Does that for many runs of one partition with one query. */
  async countUnread(runs: readonly Item<'runs'>[]): Promise<Refusal | undefined> {
    const keys = runs.map(({ processInstanceKey }) => processInstanceKey);
    const search = { filter: { processInstanceKey: { $in: keys }, correlationKey: markOf('MESSAGE') }, skipsTotal: true };
    const found = await this.#ask({ partitions: [partitionOfKey(BigInt(keys[0] ?? 0))] }, (model, options) =>
      allItems(model, 'journalEntries', search, PARTS_MAX, options),
    );
    if (isProblem<Refusal>(found)) return found;
    const byRun = Map.groupBy(found, ({ processInstanceKey }) => processInstanceKey);
    for (const key of keys) this.#unread.set(key, byRun.get(key)?.length ?? 0);
    return undefined;
  }

  /** Reads the parts of many runs with few queries. Resolves with false if they are too large, and each must be read alone. */
  async readAhead(runs: readonly Item<'runs'>[], parts: readonly Part[] = PARTS): Promise<boolean> {
    this.#readAhead.clear();
    let length = 0;
    const all = runs.map(({ processInstanceKey }) => processInstanceKey);
    for (const partition of new Set(all.map((key) => partitionOfKey(BigInt(key))))) {
      const keys = all.filter((key) => partitionOfKey(BigInt(key)) === partition);
      const search = { filter: { processInstanceKey: { $in: keys } }, page: { limit: READ_AHEAD_MAX }, fullValues: true, mayShorten: true };
      for (const collection of parts) {
        const page = await this.#ask({ partitions: [partition] }, (model, options) => model.search(collection, search, options));
        if (isProblem<Refusal>(page) || page.isShortened || page.items.length === READ_AHEAD_MAX) return false;
        length += page.items.reduce((sum, item) => sum + ('value' in item && typeof item.value === 'string' ? item.value.length : 0), 0);
        if (length > READ_AHEAD_LENGTH_MAX) return false;
        const byRun = new Map<string, Item<Part>[]>(keys.map((key) => [key, []]));
        for (const item of page.items) byRun.get(item.processInstanceKey)?.push(item);
        for (const [key, items] of byRun) this.#readAhead.set(`${collection} ${key}`, items);
      }
    }
    return true;
  }

  /**
   * The variables, jobs or journal entries of a run. They are empty once the history has deleted it. To detect that, read its jobs last:
   * every run has one.
   */
  partsOf<C extends Part>(collection: C, { processInstanceKey }: Item<'runs'>): Promise<readonly Item<C>[] | Refusal> {
    const known = this.#readAhead.get(`${collection} ${processInstanceKey}`);
    if (known !== undefined) return Promise.resolve(known as readonly Item<C>[]);
    const search = { filter: { processInstanceKey } as Filter<C>, fullValues: true, skipsTotal: true };
    return this.#ask({ partitions: [partitionOfKey(BigInt(processInstanceKey))] }, (model, options) =>
      allItems(model, collection, search, PARTS_MAX, options),
    );
  }

  async #ask<T extends object>(
    place: QueryOptions,
    query: (model: ReadModel, options: QueryOptions) => Promise<T | QueryProblem>,
  ): Promise<T | Refusal> {
    const model = this.#context.readModel?.();
    if (model === undefined) return NO_HISTORY;
    const answer = await query(model, { timeoutMs: WAIT_MS, ...place, ...this.#scope });
    return isProblem<QueryProblem>(answer) ? refusalOfQuery(answer) : answer;
  }
}
