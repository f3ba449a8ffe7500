/**
 * A batch operation that spans clusters is stored as one *part* in each, and clients know it by the key of its first part. This shows the
 * parts as one operation: in searches of operations, of their items, and of their instances.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnswerSource, Gathered } from '../../../downstream/read-model/answer-source.ts';
import { MergedReadModel } from '../../../downstream/read-model/merged-read-model.ts';
import { isObject, type Test, testsOf } from '../../../downstream/read-model/queries/conditions.ts';
import type { Query } from '../../../downstream/read-model/queries/thread-messages.ts';
import type { Freshness, QueryOptions, QueryProblem, ReadModel } from '../../../downstream/read-model/queries.ts';
import {
  absentClusters,
  byOperation,
  clustersOf,
  filtersOf,
  findParts,
  hasEnded,
  operationKeyOf,
  type Part,
  shownParts,
  totalsOf,
} from './batch-parts.ts';
import type { ClusterAnswers } from './cluster-answers.ts';
import { clusterOfKey } from './coverage.ts';
import { itemsOf, NO_KEY, queryWith, withKeys } from './translated-keys.ts';

const KEY_FIELDS: readonly string[] = ['batchOperationKey', 'batchOperationId'];

export class BatchAnswers implements AnswerSource {
  /** Shows each part by itself. */
  readonly parts: ReadModel;
  readonly #source: ClusterAnswers;

  constructor(source: ClusterAnswers) {
    this.#source = source;
    this.parts = new MergedReadModel(source);
  }

  async ask(query: Query, options: QueryOptions): Promise<Gathered | QueryProblem> {
    const collection = 'collection' in query ? query.collection : undefined;
    if (collection === 'batchOperations') return await this.#operations(query, options);
    const found = await this.#withKeysOfParts(query, options);
    if (collection !== 'batchOperationItems' || isProblem<QueryProblem>(found)) return found;
    const items = found.answers.flatMap((answer) => itemsOf(query.kind, answer)) as { batchOperationKey: string }[];
    const known = await findParts(this.parts, filtersOf(items.map((item) => item.batchOperationKey)), options);
    if (isProblem<QueryProblem>(known)) return known;
    const operationKeys = new Map(known.parts.map((part) => [part.batchOperationKey, operationKeyOf(part)]));
    for (const item of items) item.batchOperationKey = operationKeys.get(item.batchOperationKey) ?? item.batchOperationKey;
    return found;
  }

  freshness(): Freshness {
    return this.#source.freshness();
  }

  onChange(listener: () => void): () => void {
    return this.#source.onChange(listener);
  }

  /** Asks each cluster about its own parts of the operations that a query names. */
  async #withKeysOfParts(query: Query, options: QueryOptions): Promise<Gathered | QueryProblem> {
    const translated = (translate: (key: string) => string): Query =>
      queryWith(query, (name, condition) => (KEY_FIELDS.includes(name) ? withKeys(condition, translate) : condition));
    const keys: string[] = [];
    translated((key) => (keys[keys.length] = key));
    if (keys.length === 0) return await this.#source.ask(query, options);
    const found = await findParts(this.parts, filtersOf(keys), options);
    if (isProblem<QueryProblem>(found)) return found;
    const operations = byOperation(found.parts);
    const keyIn = (clusterId: number, key: string): string | undefined =>
      clusterOfKey(key) === clusterId
        ? key
        : operations.get(key)?.find((part) => clusterOfKey(part.batchOperationKey) === clusterId)?.batchOperationKey;
    // This statistic ignores the cluster id in the key. A cluster without a part is not asked, as it could answer for another operation.
    const only = query.kind === 'statistics' && query.name === 'retries' ? keys[0] : undefined;
    const absent = only === undefined ? [] : absentClusters(only, operations.get(only) ?? [], found.unavailable);
    return await this.#source.ask(query, options, (clusterId) =>
      only !== undefined && keyIn(clusterId, only) === undefined && !absent.includes(clusterId)
        ? undefined
        : translated((key) => keyIn(clusterId, key) ?? NO_KEY),
    );
  }

  async #operations(given: Query, options: QueryOptions): Promise<Gathered | QueryProblem> {
    const query = given.kind === 'search' ? await this.#ofFirstParts(given, options) : given;
    if (isProblem<QueryProblem>(query)) return query;
    const found = await this.#source.ask(query, options);
    if (isProblem<QueryProblem>(found)) return found;
    const items = found.answers.flatMap((answer) => itemsOf(query.kind, answer)) as Part[];
    const spread = items.filter((item) => clustersOf(item).length > 0 && operationKeyOf(item) === item.batchOperationKey);
    const known = await findParts(this.parts, filtersOf(spread.map(operationKeyOf)), options);
    if (isProblem<QueryProblem>(known)) return known;
    const operations = byOperation(known.parts);
    const missing = new Map(found.freshness.missingClusters?.map((one) => [one.clusterId, one]));
    for (const item of spread) {
      const key = operationKeyOf(item);
      const parts = operations.get(key) ?? [item];
      const absent = absentClusters(key, parts, known.unavailable);
      for (const clusterId of absent) {
        const reason = `cluster ${clusterId} has a part of batch operation ${key}, and cannot be asked: see 'millrace clusters'`;
        if (options.isPartial !== true) return { kind: 'unavailable', problem: reason };
        if (!missing.has(clusterId)) missing.set(clusterId, { clusterId, cause: 'unavailable', reason });
      }
      Object.assign(item, totalsOf(parts, absent.length > 0));
    }
    return missing.size === 0 ? found : { ...found, freshness: { ...found.freshness, missingClusters: [...missing.values()] } };
  }

  /** Returns a search that finds each operation once, by its first part. */
  async #ofFirstParts(query: Extract<Query, { kind: 'search' }>, options: QueryOptions): Promise<Query | QueryProblem> {
    const { filter = {} } = query.search;
    if (!isObject(filter)) return query;
    const differing = /"state"|"endDate"/.test(JSON.stringify(filter)) ? await this.#differingStates(options) : new Map<string, string>();
    if (isProblem<QueryProblem>(differing)) return differing;
    const whole = { $and: [differing.size === 0 ? filter : withWholeStates(filter, differing), shownParts(this.#source.askableIds())] };
    return { ...query, search: { ...query.search, filter: whole } } as Query;
  }

  /** Returns the overall states of the operations whose first part has a different state, by key. Only these need a corrected filter. */
  async #differingStates(options: QueryOptions): Promise<ReadonlyMap<string, string> | QueryProblem> {
    const open = await findParts(this.parts, [{ state: { $neq: 'COMPLETED' }, partOf: { $exists: true } }], options);
    if (isProblem<QueryProblem>(open)) return open;
    const found = await findParts(this.parts, filtersOf(open.parts.map(operationKeyOf)), options);
    if (isProblem<QueryProblem>(found)) return found;
    const differing = new Map<string, string>();
    for (const [key, parts] of byOperation(found.parts)) {
      const { state } = totalsOf(parts, false);
      if (parts.some((part) => part.batchOperationKey === key && part.state !== state)) differing.set(key, state);
    }
    return differing;
  }
}

/** Returns a filter whose conditions on `state`, and on whether there is an `endDate`, use these states for these operations. */
function withWholeStates(filter: unknown, states: ReadonlyMap<string, string>): unknown {
  if (!isObject(filter)) return filter;
  const parts = Object.entries(filter).map(([name, condition]) => {
    if (name === '$or' || name === '$and')
      return { [name]: Array.isArray(condition) ? condition.map((one) => withWholeStates(one, states)) : condition };
    const tests = name === 'state' || name === 'endDate' ? testsOf(name, condition) : undefined;
    if (tests === undefined || isProblem(tests) || tests.some((test) => meets(name, test, '') === undefined)) return { [name]: condition };
    const matching = [...states].flatMap(([key, state]) => (tests.every((test) => meets(name, test, state)) ? [key] : []));
    return {
      $or: [
        { [name]: condition, batchOperationKey: { $notIn: [...states.keys()] } },
        { batchOperationKey: { $in: [NO_KEY, ...matching] } },
      ],
    };
  });
  return { $and: parts };
}

/** Whether an operation in a state passes a test of a field. Undefined: the state does not tell. */
function meets(field: string, test: Test, state: string): boolean | undefined {
  if (field === 'endDate') return test.operator === '$exists' ? test.exists === hasEnded(state) : undefined;
  return 'values' in test ? test.values.some((value) => String(value).toUpperCase() === state) === (test.operator === '$in') : undefined;
}
