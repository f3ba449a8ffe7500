/** Where a read model gets the answers that it merges: from the partitions of a cluster, or from the clusters of a fleet. */
import type { CollectionName } from './collections.ts';
import type { Answers, Query } from './queries/thread-messages.ts';
import type { Freshness, QueryOptions, QueryProblem, ReadModel } from './queries.ts';

/** The answers to one query, not yet merged. */
export interface Gathered<K extends keyof Answers = keyof Answers> {
  readonly answers: readonly Answers[K][];
  readonly freshness: Freshness;
}

export interface AnswerSource extends Pick<ReadModel, 'freshness' | 'onChange' | 'revealed'> {
  /** The size of the query's filter is checked before. It never rejects. */
  ask(query: Query, options: QueryOptions): Promise<Gathered | QueryProblem>;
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

/** Whether a query is about what was deployed, which is the same everywhere. */
export function isAboutDeployed(query: Query): boolean {
  return query.kind === 'file' || ((query.kind === 'search' || query.kind === 'get') && DEPLOYED.has(query.collection));
}
