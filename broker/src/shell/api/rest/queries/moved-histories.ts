/**
 * Chooses the histories that one query reads when it follows instances that have moved to another partition or cluster, and got new keys
 * there. A proxy reads the histories of all clusters anyway. A broker reads its own, and once a key leads to another cluster, it asks that
 * cluster as a proxy would, so the access rules of both apply. A history lags its log, so queries also wait until the target's history has
 * the arrival of the instance.
 */
import { clusterOfKey, partitionOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { RepairsService } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import type { AnswerSource, Gathered } from '../../../downstream/read-model/answer-source.ts';
import { MergedReadModel } from '../../../downstream/read-model/merged-read-model.ts';
import type { LooseFilter } from '../../../downstream/read-model/queries/conditions.ts';
import type { Query } from '../../../downstream/read-model/queries/thread-messages.ts';
import type { PositionToken, QueryOptions, QueryProblem, ReadModel } from '../../../downstream/read-model/queries.ts';
import type { Channel } from '../../../gateway/fleet/channel.ts';
import { definitionKeysOf } from '../../../gateway/fleet/definition-keys.ts';
import { oldestOf } from '../../../gateway/proxy/queries/change-notices.ts';
import { askCluster } from '../../../gateway/proxy/queries/cluster-answers.ts';
import { clusterOfPartition } from '../../../gateway/proxy/queries/coverage.ts';
import { type Refusal, refuse } from '../../../gateway/service/requests/refusal.ts';
import type { HistoryContext } from '../operation.ts';

export class MovedHistories {
  readonly #own: ReadModel;
  readonly #context: HistoryContext;
  readonly #abroad = new Map<number, Channel>();
  /** By partition: a log position after the arrival of the moved instances. Queries wait until the history has reached it. */
  readonly #arrivals = new Map<number, PositionToken>();

  constructor(own: ReadModel, context: HistoryContext) {
    this.#own = own;
    this.#context = context;
  }

  /** Whether a key has led a broker to another cluster. */
  get isAbroad(): boolean {
    return this.#abroad.size > 0;
  }

  /** Makes later queries see the arrivals of these keys. Resolves with a refusal if a partition that exists cannot be asked. */
  async include(keys: readonly string[]): Promise<Refusal | undefined> {
    const ofEachPartition = new Map(keys.map((key) => [partitionOfKey(BigInt(key)), BigInt(key)]));
    const positions = await Promise.all([...ofEachPartition.values()].map((key) => this.#positionOf(key)));
    for (const position of positions) if (!isProblem<Refusal>(position)) this.#arrivals.set(position.partitionId, position);
    return positions.find((position): position is Refusal => isProblem<Refusal>(position) && !isGone(position));
  }

  /** Adds the other clusters that have issued these keys, if they respond. A client may have got such keys from an earlier answer. */
  async includeIssuers(keys: readonly string[]): Promise<void> {
    const ofEachCluster = new Map(keys.map((key) => [clusterOfKey(BigInt(key)), BigInt(key)]));
    for (const [id, key] of ofEachCluster)
      if (this.#isElsewhere(key) && isProblem<Refusal>(await this.#positionOf(key))) this.#abroad.delete(id);
  }

  /** Whether the partition that has issued a key is removed, or is in another cluster than this broker. */
  async lacksIssuerOf(key: string): Promise<boolean> {
    if (this.#isElsewhere(BigInt(key))) return true;
    const position = await this.#context.gateway.repairs.processedPosition(BigInt(key));
    return isProblem<Refusal>(position) && isGone(position);
  }

  /** Returns options that also wait for the arrivals. */
  awaiting(options: QueryOptions): QueryOptions {
    if (this.#arrivals.size === 0) return options;
    const tokens = [...(options.after ?? []), ...this.#arrivals.values()].sort((one, other) => Number(one.position - other.position));
    return { ...options, after: [...new Map(tokens.map((token) => [token.partitionId, token])).values()] };
  }

  /** The read model over all included histories. `wanted` is a further filter that applies only to the other clusters. */
  readModel(wanted?: LooseFilter): ReadModel {
    if (!this.isAbroad || !(this.#own instanceof MergedReadModel)) return this.#own;
    const { source } = this.#own;
    return new MergedReadModel({
      ask: (query, options) => this.#ask(source, query, wanted, options),
      freshness: () => source.freshness(),
      onChange: (listener) => source.onChange(listener),
    });
  }

  /** Whether this is a broker, and the key is of another cluster. */
  #isElsewhere(key: bigint): boolean {
    const { otherClusters, gateway } = this.#context;
    return otherClusters !== undefined && clusterOfKey(key) !== gateway.cluster.clusterId;
  }

  async #positionOf(key: bigint): Promise<PositionToken | Refusal> {
    if (!this.#isElsewhere(key)) return await this.#context.gateway.repairs.processedPosition(key);
    const channel = (await this.#context.otherClusters?.())?.get(clusterOfKey(key));
    if (channel === undefined) return refuse(status.NOT_FOUND, `cluster ${clusterOfKey(key)} is not in the fleet`);
    this.#abroad.set(clusterOfKey(key), channel);
    const response = await channel.call(RepairsService.getProcessedPosition, { key });
    if (!isProblem(response)) return response.position ?? refuse(status.INTERNAL, 'internal error: an answer has no position');
    return refuse(response.code, `cluster ${clusterOfKey(key)}: ${response.problem}`);
  }

  async #ask(own: AnswerSource, query: Query, wanted: LooseFilter | undefined, options: QueryOptions) {
    const ownId = this.#context.gateway.cluster.clusterId;
    const isOwn = (partition: number): boolean => !this.#abroad.has(clusterOfPartition(partition));
    const partitions = options.partitions?.filter(isOwn);
    const after = options.after?.filter(({ partitionId }) => isOwn(partitionId));
    const others = [...this.#abroad].filter(([id]) => options.partitions?.some((one) => clusterOfPartition(one) === id) ?? true);
    const results = await Promise.all([
      ...(partitions?.length === 0 ? [] : [own.ask(query, { ...options, partitions, after })]),
      ...others.map(([id, channel]) =>
        askCluster({ id, channel, definitionKeys: definitionKeysOf(id, ownId) }, narrowed(query, wanted), options),
      ),
    ]);
    const problem = results.find((result) => isProblem<QueryProblem>(result));
    if (problem !== undefined) return problem;
    const all = results as readonly Gathered[];
    const freshnesses = all.map(({ freshness }) => freshness);
    return { answers: all.flatMap(({ answers }) => answers), freshness: oldestOf(freshnesses, []) };
  }
}

function isGone({ code }: Refusal): boolean {
  return code === status.NOT_FOUND || code === status.INVALID_ARGUMENT;
}

function narrowed(query: Query, wanted: LooseFilter | undefined): Query {
  if (wanted === undefined) return query;
  const within = <T extends object>(about: T): T => ('filter' in about ? { ...about, filter: { $and: [about.filter, wanted] } } : about);
  if (query.kind === 'search') return { ...query, search: within(query.search) };
  return query.kind === 'statistics' ? { ...query, about: within(query.about) } : query;
}
