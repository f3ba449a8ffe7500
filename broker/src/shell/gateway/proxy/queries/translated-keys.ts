/**
 * Translates the definition keys in queries of the history and in their answers. Each cluster puts its own id into the key of a deployed
 * definition, while the clients of a fleet see one key for it.
 */

import { partitionNumber, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isAboutDeployed } from '../../../downstream/read-model/answer-source.ts';
import { DEFINITION_KEYS } from '../../../downstream/read-model/queries/columns.ts';
import { isObject, type LooseFilter } from '../../../downstream/read-model/queries/conditions.ts';
import type { Answers, Query } from '../../../downstream/read-model/queries/thread-messages.ts';
import { invalid } from '../../../downstream/read-model/queries/values.ts';
import type { QueryProblem } from '../../../downstream/read-model/queries.ts';
import type { ProxiedCluster } from '../clusters.ts';

/** A key that nothing has, for conditions that must match nothing. */
export const NO_KEY = '0';
const ABOVE_ALL = String(2n ** 63n - 1n);
const KEY = /^\d{1,19}$/;

type Answer = Answers[keyof Answers];
type Translate = (key: string) => string;

/**
 * Returns a filter, or the subject of a statistic, with each field's condition replaced. Its depth was checked before, so recursion is
 * safe.
 */
export function withConditions(part: unknown, replaced: (name: string, condition: unknown) => unknown): unknown {
  if (Array.isArray(part)) return part.map((one) => withConditions(one, replaced));
  if (!isObject(part)) return part;
  const isInner = (name: string): boolean => name === '$or' || name === '$and' || name === 'filter';
  return Object.fromEntries(
    Object.entries(part).map(([name, value]) => [name, isInner(name) ? withConditions(value, replaced) : replaced(name, value)]),
  );
}

/** The same for all conditions of a query. */
export function queryWith(query: Query, replaced: (name: string, condition: unknown) => unknown): Query {
  if (query.kind === 'search') return { ...query, search: withConditions(query.search, replaced) } as Query;
  return query.kind === 'statistics' ? ({ ...query, about: withConditions(query.about, replaced) } as Query) : query;
}

/** Returns a condition with other keys. What is no key stays, so that the cluster says what is wrong with it. */
export function withKeys(condition: unknown, translate: Translate): unknown {
  if (Array.isArray(condition)) return condition.map((one) => withKeys(one, translate));
  if (isObject(condition)) return Object.fromEntries(Object.entries(condition).map(([name, value]) => [name, withKeys(value, translate)]));
  return (typeof condition === 'string' || typeof condition === 'number') && KEY.test(String(condition))
    ? translate(String(condition))
    : condition;
}

/** The digits of a definition's key differ from cluster to cluster, so a pattern means something else in each. */
export function patternProblem(query: Query): QueryProblem | undefined {
  let problem: QueryProblem | undefined;
  queryWith(query, (name, condition) => {
    if (DEFINITION_KEYS.has(name) && isObject(condition) && condition['$like'] !== undefined)
      problem = invalid(`a proxy cannot compare ${name} with $like: use $eq or $in`);
    return condition;
  });
  return problem;
}

/** Returns a query as one cluster gets it. */
export function queryFor(query: Query, { id, definitionKeys }: Pick<ProxiedCluster, 'id' | 'definitionKeys'>): Query {
  const shown = partitionOfKey(definitionKeys.toFleet(wireKey(partitionNumber(id, 1), 0)));
  const translate: Translate = (digits) => {
    const [key, partition] = [BigInt(digits), partitionOfKey(BigInt(digits))];
    // A key that is no definition key maps to one below or above all definition keys, so that comparisons keep their result.
    return partition === shown ? String(definitionKeys.toCluster(key)) : partition < shown ? NO_KEY : ABOVE_ALL;
  };
  if ((query.kind === 'get' || query.kind === 'file') && isAboutDeployed(query))
    return { ...query, key: withKeys(query.key, translate) as string };
  return queryWith(query, (name, condition) => (DEFINITION_KEYS.has(name) ? withKeys(condition, translate) : condition));
}

/** Gives the items of a cluster's answers the keys that clients know, in place. */
export function translateAnswers(
  kind: Query['kind'],
  answers: readonly Answer[],
  { definitionKeys }: Pick<ProxiedCluster, 'definitionKeys'>,
): void {
  for (const item of answers.flatMap((answer) => itemsOf(kind, answer)) as Record<string, unknown>[])
    for (const name of DEFINITION_KEYS) {
      const key = item[name];
      if (typeof key === 'string' && KEY.test(key)) item[name] = String(definitionKeys.toFleet(BigInt(key)));
    }
}

/** Returns the items of an answer that are there in full, and not only as a position in the sort order. */
export function itemsOf(kind: Query['kind'], answer: Answer): readonly LooseFilter[] {
  if (kind === 'file' || answer === undefined) return [];
  if (kind === 'get') return [answer as LooseFilter];
  if (kind === 'statistics') return answer as Answers['statistics'];
  const placed = kind === 'search' ? (answer as Answers['search']).items : (answer as Answers['items']);
  return placed.flatMap(({ item }) => (item === undefined ? [] : [item]));
}
