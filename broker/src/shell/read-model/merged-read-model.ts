/**
 * The read model of a cluster: it asks one replica of each partition and merges the answers. This broker
 * answers for the partitions that it has, and the leaders for all others.
 */
import { isProblem } from '../../core/protocol/problem.ts';
import type { CollectionName } from './collections.ts';
import type { LocalAnswers, PartialAnswer } from './local-answers.ts';
import { withBatchInstances } from './questions/batch-filter.ts';
import { oversizedFilter } from './questions/limits.ts';
import { mergePages, mergeStatistics } from './questions/merge.ts';
import { orderOf } from './questions/order.ts';
import { type PlacedItem, rangeOf } from './questions/partition-questions.ts';
import type { Answers, Question } from './questions/thread-messages.ts';
import type { DeployedFile, Found, Freshness, Page, QuestionOptions, QuestionProblem, ReadModel, Search, Statistics } from './questions.ts';

/** Collections that every partition has. One partition is asked. */
const DEPLOYED: ReadonlySet<CollectionName> = new Set([
  'processDefinitions',
  'decisionDefinitions',
  'decisionRequirements',
  'forms',
  'deletedForms',
  'resources',
]);

type ErrorGroup = Statistics['errors']['item'];

/** Asks another broker about one partition. */
export type AskOther = (number: number, question: Question, options: QuestionOptions) => Promise<PartialAnswer | QuestionProblem>;

export interface MergedReadModelParts {
  /** Numbers of all partitions of the cluster, as in the upper bits of keys. */
  readonly partitions: readonly number[];
  /** Undefined for a gateway that has no data. */
  readonly local: LocalAnswers | undefined;
  /** Undefined for a single broker. */
  readonly askOther: AskOther | undefined;
}

/** See {@link ReadModel}. */
export class MergedReadModel implements ReadModel {
  readonly #parts: MergedReadModelParts;
  /** The lag of other brokers when they last answered, by partition. */
  readonly #othersBehindMs = new Map<number, number>();
  /** Since when the last answer about each partition was complete. Without an entry: it had all. */
  readonly #completeSinceMs = new Map<number, number>();

  constructor(parts: MergedReadModelParts) {
    this.#parts = parts;
  }

  async search<C extends CollectionName>(
    collection: C,
    search: Search<C>,
    options: QuestionOptions = {},
  ): Promise<Page<C> | QuestionProblem> {
    const order = orderOf(collection, search.sort);
    const range = rangeOf(search.page);
    if (isProblem<QuestionProblem>(order)) return order;
    if (isProblem<QuestionProblem>(range)) return range;
    const prepared = await this.#prepared(search.filter, collection === 'processInstances', options);
    if (isProblem<QuestionProblem>(prepared)) return prepared;
    const question: Question = {
      kind: 'search',
      collection,
      search: { ...search, ...prepared } as Search<CollectionName>,
      defersLarge: true,
    };
    const pages = await this.#ask<'search'>(question, options, DEPLOYED.has(collection));
    if (isProblem<QuestionProblem>(pages)) return pages;
    const page = mergePages(pages, order, { ...range, isBackward: search.page?.before !== undefined, mayShorten: search.mayShorten });
    if (isProblem<QuestionProblem>(page)) return page;
    const items = await this.#whole(collection, page.items, search.fullValues === true, options);
    return isProblem<QuestionProblem>(items) ? items : { ...page, items: items as Page<C>['items'], ...this.freshness() };
  }

  async get<C extends CollectionName>(collection: C, key: string, options: QuestionOptions = {}): Promise<Found<C> | QuestionProblem> {
    const found = await this.#ask<'get'>({ kind: 'get', collection, key }, options, DEPLOYED.has(collection));
    if (isProblem<QuestionProblem>(found)) return found;
    return { item: found.find((item) => item !== undefined) as Found<C>['item'], ...this.freshness() };
  }

  async deployedFile(key: string, options: QuestionOptions = {}): Promise<DeployedFile | QuestionProblem> {
    const found = await this.#ask<'file'>({ kind: 'file', key }, options, true);
    if (isProblem<QuestionProblem>(found)) return found;
    return { resourceName: found[0]?.resourceName ?? '', content: found[0]?.content, ...this.freshness() };
  }

  async statistics<S extends keyof Statistics>(
    name: S,
    about: Statistics[S]['about'],
    options: QuestionOptions = {},
  ): Promise<(Freshness & { readonly items: readonly Statistics[S]['item'][] }) | QuestionProblem> {
    const prepared = oversizedFilter(about) ?? ('filter' in about ? await this.#prepared(about.filter, name === 'elements', options) : {});
    if (isProblem<QuestionProblem>(prepared)) return prepared;
    const found = await this.#ask<'statistics'>({ kind: 'statistics', name, about: { ...about, ...prepared } }, options, false);
    if (isProblem<QuestionProblem>(found)) return found;
    const merged = mergeStatistics(name, found) as unknown as readonly Statistics[S]['item'][];
    const items =
      name === 'errors' && found.length > 1 ? await this.#withLastCompletions(merged as readonly ErrorGroup[], options) : merged;
    return isProblem<QuestionProblem>(items) ? items : { items, ...this.freshness() };
  }

  freshness(): Freshness {
    const behindMs = Math.max(this.#parts.local?.behindMs ?? 0, ...this.#othersBehindMs.values());
    const sinceMs = Math.max(0, ...this.#completeSinceMs.values());
    return { behindMs, completeSince: sinceMs === 0 ? null : new Date(sinceMs).toISOString() };
  }

  onChange(listener: () => void): () => void {
    return this.#parts.local?.onChange(listener) ?? (() => undefined);
  }

  /** Returns a filter as the partitions get it. */
  async #prepared(filter: unknown, isOfInstances: boolean, options: QuestionOptions): Promise<object | QuestionProblem> {
    const problem = oversizedFilter(filter);
    if (problem !== undefined || !isOfInstances) return problem ?? {};
    return await withBatchInstances(filter, async (batchOperationKey) => {
      const found = await this.statistics('batchInstances', { batchOperationKey }, { ...options, partitions: undefined });
      return isProblem<QuestionProblem>(found) ? found : found.items.map(({ processInstanceKey }) => processInstanceKey);
    });
  }

  /** Reads the large items of a page. One that was deleted in the meantime is left out. */
  async #whole(
    collection: CollectionName,
    placed: readonly PlacedItem[],
    fullValues: boolean,
    { visible, signal }: QuestionOptions,
  ): Promise<readonly object[] | QuestionProblem> {
    const large = placed.filter(({ item }) => item === undefined).map(({ place }) => place);
    const read = new Map<string, PlacedItem['item']>();
    for (const partition of new Set(large.map((place) => place.partition))) {
      const keys = large.filter((place) => place.partition === partition).map(({ key }) => key);
      const options = { visible, signal, partitions: [partition] };
      const found = await this.#ask<'items'>({ kind: 'items', collection, keys, fullValues }, options, false);
      if (isProblem<QuestionProblem>(found)) return found;
      for (const { place, item } of found.flat()) read.set(`${partition} ${place.key}`, item);
    }
    return placed.map(({ item, place }) => item ?? read.get(`${place.partition} ${place.key}`)).filter((item) => item !== undefined);
  }

  async #ask<K extends keyof Answers>(
    question: Question,
    options: QuestionOptions,
    isDeployed: boolean,
  ): Promise<readonly Answers[K][] | QuestionProblem> {
    const { local, askOther } = this.#parts;
    const asked = this.#partitionsFor(options, isDeployed);
    if (isProblem<QuestionProblem>(asked)) return asked;
    const here = asked.filter((number) => local?.has(number) === true);
    const others = asked.filter((number) => !here.includes(number));
    if (askOther === undefined && others.length > 0) return { kind: 'unavailable', problem: 'the broker is starting' };
    const asking = others.map((number) => ({ numbers: [number], answer: askOther?.(number, question, forPartitions(options, [number])) }));
    if (here.length > 0) asking.push({ numbers: here, answer: local?.ask(here, question, forPartitions(options, here)) });
    const parts: PartialAnswer[] = [];
    for (const { numbers, answer } of asking) {
      const part = await answer;
      if (isProblem<QuestionProblem>(part)) return part;
      if (part === undefined) continue;
      this.#note(numbers, part, numbers !== here);
      parts.push(part);
    }
    return parts.flatMap(({ answers }) => answers) as Answers[K][];
  }

  /** Instances of all partitions pass an element, also of those without such an incident. They do not answer for the group. */
  async #withLastCompletions(errors: readonly ErrorGroup[], options: QuestionOptions): Promise<readonly ErrorGroup[] | QuestionProblem> {
    const lastCompletions = new Map<string, string | null>();
    for (const processDefinitionKey of new Set(errors.map((group) => group.processDefinitionKey))) {
      const elements = await this.statistics('elements', { processDefinitionKey }, options);
      if (isProblem<QuestionProblem>(elements)) return elements;
      for (const { elementId, lastCompletionTime } of elements.items)
        lastCompletions.set(`${processDefinitionKey} ${elementId}`, lastCompletionTime);
    }
    return errors.map((group) => ({
      ...group,
      lastCompletionTime: lastCompletions.get(`${group.processDefinitionKey} ${group.elementId}`) ?? null,
    }));
  }

  /** Remembers how fresh an answer is. It can become complete, when a history was copied. */
  #note(numbers: readonly number[], { behindMs, completeSinceMs }: PartialAnswer, isOfOther: boolean): void {
    for (const number of numbers) {
      if (isOfOther) this.#othersBehindMs.set(number, behindMs);
      else this.#othersBehindMs.delete(number);
      if (completeSinceMs === undefined) this.#completeSinceMs.delete(number);
      else this.#completeSinceMs.set(number, completeSinceMs);
    }
  }

  /**
   * What was deployed is the same everywhere, so one partition is asked: the one that has written it, if
   * the question names it, else one that this broker has.
   */
  #partitionsFor({ after = [], partitions }: QuestionOptions, isDeployed: boolean): readonly number[] | QuestionProblem {
    const { partitions: all, local } = this.#parts;
    const unknown = after.find(({ partitionId }) => !all.includes(partitionId));
    if (unknown !== undefined) return { kind: 'invalid', problem: `the position is of an unknown partition ${unknown.partitionId}` };
    if (!isDeployed) return partitions ?? all;
    const written = all.find((number) => after.some(({ partitionId }) => partitionId === number));
    return [written ?? all.find((number) => local?.has(number) === true) ?? all[0] ?? 0];
  }
}

/** Leaves out positions of partitions that are not asked. */
function forPartitions(options: QuestionOptions, numbers: readonly number[]): QuestionOptions {
  return options.after === undefined
    ? options
    : { ...options, after: options.after.filter(({ partitionId }) => numbers.includes(partitionId)) };
}
