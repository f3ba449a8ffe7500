/**
 * Sends a proxy's queries of the history to the clusters of its fleet, and collects the answers. `MergedReadModel` merges them as it does
 * those of partitions.
 */

import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { type AskRequest, QueriesService } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import { type AnswerSource, type Gathered, isAboutDeployed } from '../../../downstream/read-model/answer-source.ts';
import type { SentQuery } from '../../../downstream/read-model/queries/checked-query.ts';
import { orderOf, readCursor } from '../../../downstream/read-model/queries/order.ts';
import type { Query } from '../../../downstream/read-model/queries/thread-messages.ts';
import type { Freshness, MissingCluster, QueryOptions, QueryProblem } from '../../../downstream/read-model/queries.ts';
import { fromJson } from '../../../downstream/read-model/remote-queries.ts';
import { Caller } from '../../service/authorization/caller.ts';
import type { Refusal } from '../../service/requests/refusal.ts';
import { answersOf, type Replies, scatter } from '../../service/routing/scatter.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import { type ChangeNotices, oldestOf } from './change-notices.ts';
import { clusterOfPartition, lookUpAll, missingNow, naming, onlyClusterOf, uncovered } from './coverage.ts';
import { callForJson } from './pieces.ts';
import { patternProblem, queryFor, translateAnswers } from './translated-keys.ts';

/** Longest wait for a position if the query names none, and for the answer after that, ms. */
const WAIT_MS_DEFAULT = 10_000;
const ANSWER_MS_MAX = 15_000;

/** `clusterIds`: those in the list of the cluster that has answered. Earlier releases do not tell. */
type ClusterAnswer = Gathered & { readonly clusterIds?: readonly number[] | undefined };
type Sent = { readonly refusal: QueryProblem } | (Omit<ClusterAnswer, 'answers'> & { readonly answers: readonly unknown[] });

/** Says what each cluster is asked in place of a query. Undefined: it is not asked. */
export type QueryOfCluster = (clusterId: number) => Query | undefined;

export class ClusterAnswers implements AnswerSource {
  readonly #clusters: Clusters;
  readonly #notices: ChangeNotices;

  constructor(clusters: Clusters, notices: ChangeNotices) {
    this.#clusters = clusters;
    this.#notices = notices;
  }

  async ask(query: Query, options: QueryOptions, of: QueryOfCluster = () => query): Promise<Gathered | QueryProblem> {
    const problem = patternProblem(query);
    if (problem !== undefined) return problem;
    if (isAboutDeployed(query)) return await this.#askAny(query, options);
    if (this.#clusters.all.length === 0) return { kind: 'unavailable', problem: this.#clusters.noneAvailable().problem };
    const only = onlyClusterOf(query);
    const named = options.partitions?.map(clusterOfPartition) ?? (only === undefined ? undefined : [only]);
    const awaited = options.after?.map(({ partitionId }) => clusterOfPartition(partitionId)) ?? [];
    const doubt = await lookUpAll(this.#clusters, named ?? awaited);
    // A cluster may be missing from the proxy's list. If the query names no clusters, it goes on: the silent cluster is reported as
    // missing.
    if (doubt !== undefined && named !== undefined) return { kind: 'unavailable', problem: doubt.problem };
    const replies = await this.#askAll((id) => ((named?.includes(id) ?? true) ? of(id) : undefined), options);
    const gathered = answersOf(replies);
    const missing: MissingCluster[] = [];
    for (const { target: cluster, failure } of replies.failures) {
      // Without the one cluster that can have an answer, "nothing found" would be wrong.
      if (failure.kind !== 'unavailable' || named !== undefined) return failure;
      if (options.isPartial !== true && uncovered(cluster) === undefined) return withRemedy(failure);
      missing.push(uncovered(cluster) ?? { clusterId: cluster.id, cause: 'unavailable', reason: failure.problem });
    }
    const absent = missing.find(({ cause }) => cause === 'unavailable');
    if (gathered.length === 0 && absent !== undefined) return { kind: 'unavailable', problem: absent.reason };
    if (missing.length > 0) options.onMissing?.(missing);
    options.onAnswered?.(replies.answers.map(({ target }) => target.id));
    const freshnesses = gathered.map(({ freshness }) => freshness);
    return { answers: gathered.flatMap(({ answers }) => answers), freshness: oldestOf(freshnesses, missing) };
  }

  askableIds(): readonly number[] {
    return this.#clusters.all.flatMap((cluster) => (missingNow(cluster) === undefined ? [cluster.id] : []));
  }

  freshness(): Freshness {
    return this.#notices.freshness();
  }

  onChange(listener: () => void): () => void {
    return this.#notices.listen(listener);
  }

  /** An instance may have moved to a cluster that was added a moment ago. So all are asked again if an answer names an unknown one. */
  async #askAll(of: QueryOfCluster, options: QueryOptions): Promise<Replies<ProxiedCluster, ClusterAnswer, QueryProblem>> {
    const needed = (): readonly ProxiedCluster[] => this.#clusters.all.filter(({ id }) => of(id) !== undefined);
    const ask = (cluster: ProxiedCluster): Promise<ClusterAnswer | QueryProblem> => this.#askOne(cluster, of(cluster.id) as Query, options);
    const asked = needed();
    const replies = await scatter<ProxiedCluster, ClusterAnswer, QueryProblem>(asked, ask);
    const listed = answersOf(replies).flatMap(({ clusterIds = [] }) => clusterIds.filter((id) => of(id) !== undefined));
    await lookUpAll(this.#clusters, listed);
    const isWhole = needed().every(({ id }) => asked.some((cluster) => cluster.id === id));
    return isWhole ? replies : await scatter<ProxiedCluster, ClusterAnswer, QueryProblem>(needed(), ask);
  }

  /**
   * Asks one cluster about deployed definitions: the home, which gets each deployment first, or else any other. A cursor is valid only in
   * the cluster that made it.
   */
  async #askAny(query: Query, options: QueryOptions): Promise<Gathered | QueryProblem> {
    const home = this.#clusters.home();
    const pinned = clusterOfCursor(query);
    const covered = this.#clusters.all.filter((cluster) => uncovered(cluster) === undefined && (pinned ?? cluster.id) === cluster.id);
    let problem: QueryProblem | undefined;
    for (const cluster of covered.toSorted((left, right) => Number(right === home) - Number(left === home))) {
      const result = await this.#askOne(cluster, query, options);
      if (!isProblem<QueryProblem>(result) || result.kind !== 'unavailable') return result;
      problem ??= result;
    }
    if (problem !== undefined) return problem;
    return pinned === undefined
      ? { kind: 'unavailable', problem: "the proxy knows no cluster that it can ask: see 'millrace clusters'" }
      : { kind: 'invalid', problem: `the cursor is of cluster ${pinned}, which queries do not cover: begin with the first page` };
  }

  async #askOne(cluster: ProxiedCluster, given: Query, options: QueryOptions): Promise<ClusterAnswer | QueryProblem> {
    const absent = missingNow(cluster);
    if (absent !== undefined) return { kind: 'unavailable', problem: absent.reason, isLasting: absent.cause !== 'unavailable' };
    return await askCluster(cluster, given, options);
  }
}

/** Asks one cluster, and translates the definition keys in both directions. */
export async function askCluster(
  cluster: Pick<ProxiedCluster, 'id' | 'channel' | 'definitionKeys'>,
  given: Query,
  options: QueryOptions,
): Promise<ClusterAnswer | QueryProblem> {
  const { visible, signal, asker, timeoutMs = WAIT_MS_DEFAULT } = options;
  const isHere = (partition: number): boolean => clusterOfPartition(partition) === cluster.id;
  const query = queryFor(given, cluster);
  const sent: SentQuery = { question: query, visible, partitions: options.partitions?.filter(isHere) };
  const after = options.after?.filter(({ partitionId }) => isHere(partitionId)) ?? [];
  const request = { json: JSON.stringify(sent), operation: asker?.operation ?? 'search', after, timeoutMs };
  const caller = asker?.caller instanceof Caller ? asker.caller : undefined;
  const limits = { caller, signal, timeoutMs: ANSWER_MS_MAX + (after.length === 0 ? 0 : timeoutMs) };
  const reply = await callForJson<AskRequest, Sent>(cluster, QueriesService.ask, request, limits);
  if (isProblem<Refusal>(reply)) return problemOfCall(cluster, reply);
  if ('refusal' in reply)
    return reply.refusal.kind === 'invalid' ? reply.refusal : { ...reply.refusal, problem: naming(cluster, reply.refusal.problem) };
  const answers = reply.answers.map(fromJson);
  translateAnswers(query.kind, answers, cluster);
  return { answers, freshness: reply.freshness, clusterIds: reply.clusterIds };
}

function clusterOfCursor(query: Query): number | undefined {
  if (query.kind !== 'search') return undefined;
  const cursor = query.search.page?.after ?? query.search.page?.before;
  const order = orderOf(query.collection, query.search.sort);
  const place = cursor === undefined || isProblem(order) ? undefined : readCursor(order, cursor);
  return place === undefined || isProblem(place) ? undefined : clusterOfPartition(place.partition);
}

function problemOfCall(cluster: Pick<ProxiedCluster, 'id'>, { code, problem }: Refusal): QueryProblem {
  const isDenied = code === status.PERMISSION_DENIED || code === status.UNAUTHENTICATED;
  return { kind: isDenied ? 'denied' : code === status.INVALID_ARGUMENT ? 'invalid' : 'unavailable', problem: naming(cluster, problem) };
}

function withRemedy(missed: QueryProblem): QueryProblem {
  return { ...missed, problem: `${missed.problem}. For an answer without it, send the header 'millrace-partial: true'` };
}
