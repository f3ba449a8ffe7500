/**
 * Asks one replica of each partition of a cluster. This broker answers for the partitions that it has, and the
 * leaders for all others.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { type AnswerSource, type Gathered, isAboutDeployed } from './answer-source.ts';
import type { LocalAnswers, PartialAnswer } from './local-answers.ts';
import { withBatchInstances } from './queries/batch-filter.ts';
import type { Answers, Query } from './queries/thread-messages.ts';
import type { Freshness, PositionToken, QueryOptions, QueryProblem } from './queries.ts';

/** Longest wait for a position that the query does not name itself, ms. A history that lags by more is not waited for. */
const REVEALED_WAIT_MS_MAX = 5_000;
const CHEAPEST_QUERY: Query = { kind: 'get', collection: 'processInstances', key: '0' };

/** Asks another broker about one partition. */
export type AskOther = (number: number, query: Query, options: QueryOptions) => Promise<PartialAnswer | QueryProblem>;

export interface PartitionAnswersParts {
  /** Numbers of all partitions of the cluster, as in the upper bits of keys. */
  readonly partitions: readonly number[];
  /** Whether clients may still have positions of partitions that were removed. */
  hasRemovals?(): boolean;
  /** Undefined for a gateway that has no data. */
  readonly local: LocalAnswers | undefined;
  /** Undefined for a single broker. */
  readonly askOther: AskOther | undefined;
}

export class PartitionAnswers implements AnswerSource {
  readonly #parts: PartitionAnswersParts;
  /** The lag of other brokers when they last answered, by partition. */
  readonly #othersBehindMs = new Map<number, number>();
  /** Since when the last answer about each partition was complete. Without an entry: it had all. */
  readonly #completeSinceMs = new Map<number, number>();
  /**
   * By partition, the highest position of which a client has already seen the effect, such as a run's outcome from the leader. The next
   * query waits for the history to reach it, so that it does not show an older state.
   */
  readonly #revealed = new Map<number, PositionToken>();

  constructor(parts: PartitionAnswersParts) {
    this.#parts = parts;
  }

  revealed(token: PositionToken): void {
    if (token.position > (this.#revealed.get(token.partitionId)?.position ?? 0n)) this.#revealed.set(token.partitionId, token);
  }

  async ask(query: Query, options: QueryOptions): Promise<Gathered | QueryProblem> {
    if (this.#revealed.size > 0 && !isAboutDeployed(query)) await this.#reachRevealed(options);
    return await this.#ask(query, options);
  }

  /** The caller has not asked for this wait, so its failure must not fail the query. */
  async #reachRevealed({ partitions = this.#parts.partitions, after: named = [] }: QueryOptions): Promise<void> {
    const after = partitions
      .flatMap((number) => this.#revealed.get(number) ?? [])
      .filter((token) => !named.some(({ partitionId, position }) => partitionId === token.partitionId && position >= token.position));
    if (after.length === 0 || this.freshness().behindMs >= REVEALED_WAIT_MS_MAX) return;
    await this.#ask(CHEAPEST_QUERY, { after, partitions: after.map(({ partitionId }) => partitionId), timeoutMs: REVEALED_WAIT_MS_MAX });
    for (const token of after) if (this.#revealed.get(token.partitionId) === token) this.#revealed.delete(token.partitionId);
  }

  async #ask(given: Query, options: QueryOptions): Promise<Gathered | QueryProblem> {
    const query = await this.#withBatchInstances(given, options);
    if (isProblem<QueryProblem>(query)) return query;
    const { local, askOther } = this.#parts;
    const asked = this.#partitionsFor(options, isAboutDeployed(query));
    if (isProblem<QueryProblem>(asked)) return asked;
    const here = asked.filter((number) => local?.has(number) === true);
    const others = asked.filter((number) => !here.includes(number));
    if (askOther === undefined && others.length > 0) return { kind: 'unavailable', problem: 'the broker is starting' };
    const asking = others.map((number) => ({ numbers: [number], answer: askOther?.(number, query, forPartitions(options, [number])) }));
    if (here.length > 0) asking.push({ numbers: here, answer: local?.ask(here, query, forPartitions(options, here)) });
    const parts: PartialAnswer[] = [];
    for (const { numbers, answer } of asking) {
      const part = await answer;
      if (isProblem<QueryProblem>(part)) return part;
      if (part === undefined) continue;
      this.#note(numbers, part, numbers !== here);
      parts.push(part);
    }
    return { answers: parts.flatMap(({ answers }) => answers), freshness: this.freshness() };
  }

  freshness(): Freshness {
    const behindMs = Math.max(this.#parts.local?.behindMs ?? 0, ...this.#othersBehindMs.values());
    const sinceMs = Math.max(0, ...this.#completeSinceMs.values());
    return { behindMs, completeSince: sinceMs === 0 ? null : new Date(sinceMs).toISOString() };
  }

  onChange(listener: () => void): () => void {
    return this.#parts.local?.onChange(listener) ?? (() => undefined);
  }

  /** Replaces conditions on batch operations with the keys of their instances, because only one partition has the operations' items. */
  async #withBatchInstances(query: Query, options: QueryOptions): Promise<Query | QueryProblem> {
    const prepared = (filter: unknown): Promise<object | QueryProblem> =>
      withBatchInstances(filter, async (batchOperationKey) => {
        const asked = { kind: 'statistics', name: 'batchInstances', about: { batchOperationKey } } as const;
        const found = await this.ask(asked, { ...options, partitions: undefined });
        if (isProblem<QueryProblem>(found)) return found;
        return (found.answers as Answers['statistics'][]).flat().map(({ processInstanceKey }) => String(processInstanceKey));
      });
    if (query.kind === 'search' && query.collection === 'processInstances') {
      const found = await prepared(query.search.filter);
      return isProblem<QueryProblem>(found) ? found : { ...query, search: { ...query.search, ...found } };
    }
    if (query.kind !== 'statistics' || query.name !== 'elements' || !('filter' in query.about)) return query;
    const found = await prepared(query.about.filter);
    return isProblem<QueryProblem>(found) ? found : { ...query, about: { ...query.about, ...found } };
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
   * the query names it, else one that this broker has.
   */
  #partitionsFor({ after = [], partitions }: QueryOptions, isDeployed: boolean): readonly number[] | QueryProblem {
    const { partitions: all, local } = this.#parts;
    const unknown = after.find(({ partitionId }) => !all.includes(partitionId));
    if (unknown !== undefined && this.#parts.hasRemovals?.() !== true)
      return { kind: 'invalid', problem: `the position is of an unknown partition ${unknown.partitionId}` };
    if (!isDeployed) return partitions ?? all;
    const written = all.find((number) => after.some(({ partitionId }) => partitionId === number));
    return [written ?? all.find((number) => local?.has(number) === true) ?? all[0] ?? 0];
  }
}

/** Leaves out positions of partitions that are not asked. */
function forPartitions(options: QueryOptions, numbers: readonly number[]): QueryOptions {
  return options.after === undefined
    ? options
    : { ...options, after: options.after.filter(({ partitionId }) => numbers.includes(partitionId)) };
}
