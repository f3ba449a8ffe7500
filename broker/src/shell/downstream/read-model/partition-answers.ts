/**
 * Asks one replica of each partition of a cluster. This broker answers for the partitions that it has, and the
 * leaders for all others.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { type AnswerSource, type Gathered, isAboutDeployed } from './answer-source.ts';
import type { LocalAnswers, PartialAnswer } from './local-answers.ts';
import { withBatchInstances } from './queries/batch-filter.ts';
import type { Answers, Question } from './queries/thread-messages.ts';
import type { Freshness, PositionToken, QuestionOptions, QuestionProblem } from './queries.ts';

/** Longest wait for a position that the question does not name itself, ms. A history that lags by more is not waited for. */
const REVEALED_WAIT_MS_MAX = 5_000;
const CHEAPEST_QUESTION: Question = { kind: 'get', collection: 'processInstances', key: '0' };

/** Asks another broker about one partition. */
export type AskOther = (number: number, question: Question, options: QuestionOptions) => Promise<PartialAnswer | QuestionProblem>;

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
  /** See `ReadModel.revealed`. By partition, until a question has waited for it. */
  readonly #revealed = new Map<number, PositionToken>();

  constructor(parts: PartitionAnswersParts) {
    this.#parts = parts;
  }

  revealed(token: PositionToken): void {
    if (token.position > (this.#revealed.get(token.partitionId)?.position ?? 0n)) this.#revealed.set(token.partitionId, token);
  }

  async ask(question: Question, options: QuestionOptions): Promise<Gathered | QuestionProblem> {
    if (this.#revealed.size > 0 && !isAboutDeployed(question)) await this.#reachRevealed(options);
    return await this.#ask(question, options);
  }

  /** The caller has not asked for this wait, so its failure must not fail the question. */
  async #reachRevealed({ partitions = this.#parts.partitions, after: named = [] }: QuestionOptions): Promise<void> {
    const after = partitions
      .flatMap((number) => this.#revealed.get(number) ?? [])
      .filter((token) => !named.some(({ partitionId, position }) => partitionId === token.partitionId && position >= token.position));
    if (after.length === 0 || this.freshness().behindMs >= REVEALED_WAIT_MS_MAX) return;
    await this.#ask(CHEAPEST_QUESTION, { after, partitions: after.map(({ partitionId }) => partitionId), timeoutMs: REVEALED_WAIT_MS_MAX });
    for (const token of after) if (this.#revealed.get(token.partitionId) === token) this.#revealed.delete(token.partitionId);
  }

  async #ask(given: Question, options: QuestionOptions): Promise<Gathered | QuestionProblem> {
    const question = await this.#withBatchInstances(given, options);
    if (isProblem<QuestionProblem>(question)) return question;
    const { local, askOther } = this.#parts;
    const asked = this.#partitionsFor(options, isAboutDeployed(question));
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

  /** Returns a question as the partitions get it. */
  async #withBatchInstances(question: Question, options: QuestionOptions): Promise<Question | QuestionProblem> {
    const prepared = (filter: unknown): Promise<object | QuestionProblem> =>
      withBatchInstances(filter, async (batchOperationKey) => {
        const asked = { kind: 'statistics', name: 'batchInstances', about: { batchOperationKey } } as const;
        const found = await this.ask(asked, { ...options, partitions: undefined });
        if (isProblem<QuestionProblem>(found)) return found;
        return (found.answers as Answers['statistics'][]).flat().map(({ processInstanceKey }) => String(processInstanceKey));
      });
    if (question.kind === 'search' && question.collection === 'processInstances') {
      const found = await prepared(question.search.filter);
      return isProblem<QuestionProblem>(found) ? found : { ...question, search: { ...question.search, ...found } };
    }
    if (question.kind !== 'statistics' || question.name !== 'elements' || !('filter' in question.about)) return question;
    const found = await prepared(question.about.filter);
    return isProblem<QuestionProblem>(found) ? found : { ...question, about: { ...question.about, ...found } };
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
    if (unknown !== undefined && this.#parts.hasRemovals?.() !== true)
      return { kind: 'invalid', problem: `the position is of an unknown partition ${unknown.partitionId}` };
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
