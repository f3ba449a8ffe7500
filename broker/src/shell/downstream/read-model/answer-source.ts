/** Where a read model gets the answers that it merges: from the partitions of a cluster, or from the clusters of a fleet. */
import type { CollectionName } from './collections.ts';
import type { Answers, Question } from './queries/thread-messages.ts';
import type { Freshness, QuestionOptions, QuestionProblem, ReadModel } from './queries.ts';

/** The answers to one question, not yet merged. */
export interface Gathered<K extends keyof Answers = keyof Answers> {
  readonly answers: readonly Answers[K][];
  readonly freshness: Freshness;
}

export interface AnswerSource extends Pick<ReadModel, 'freshness' | 'onChange' | 'revealed'> {
  /** The size of the question's filter is checked before. It never rejects. */
  ask(question: Question, options: QuestionOptions): Promise<Gathered | QuestionProblem>;
}

/** Collections that every partition has. One partition is asked. */
const DEPLOYED: ReadonlySet<CollectionName> = new Set([
  'processDefinitions',
  'decisionDefinitions',
  'decisionRequirements',
  'forms',
  'deletedForms',
  'resources',
]);

/** Whether a question is about what was deployed, which is the same everywhere. */
export function isAboutDeployed(question: Question): boolean {
  return question.kind === 'file' || ((question.kind === 'search' || question.kind === 'get') && DEPLOYED.has(question.collection));
}
