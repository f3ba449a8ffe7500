/**
 * Decides how the replica of a broker without data begins. In a new group it votes from the first
 * moment. If the group exists already, this broker has lost its data: it may have promised something
 * that it does not know any more, so it begins as a new replica without a vote.
 */

import { type Location, NO_LOCATION } from '../../../core/membership/properties.ts';
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { Logger } from '../../platform/logger.ts';
import { sleep, type Timers } from '../../platform/timers.ts';
import type { PeerRequests } from '../peers/peer-requests.ts';
import type { ResponseOf } from '../peers/requests.ts';
import { type ClusterShape, replicasOf, zonedReplicasOf } from '../plan/distribution.ts';

/** Pause between two rounds of queries, in milliseconds. */
const PAUSE_MS = 200;
/** Limit of the wait for an answer, in milliseconds. */
const ANSWER_MS_MAX = 1000;
/** Rounds without an answer of all, after which the log says who is missing. */
const SILENT_ROUNDS = 10;

type Answer = ResponseOf<'firstStart'>;

export interface FirstStartOptions {
  readonly requests: PeerRequests;
  /**
   * The random id of this broker's data folder. The others know a founder by it: one that was killed before it created its replica has
   * promised nothing, and may still begin as a voter.
   */
  readonly folderId: string;
  readonly timers: Timers;
  readonly log: Logger;
  readonly nodeId: number;
  /** All brokers must have the same shape at the first start. Also, either all of them have a zone or none. */
  readonly shape: ClusterShape;
  readonly location: Location;
  /** Ids of all other brokers of the cluster: any of them may have got the partition. */
  others(): readonly string[];
  /** Whether the others refuse this broker. The log has their reason already. */
  isRefused(): boolean;
  /** The brokers that vote in a partition, as the replica on this broker's disk knows them. Undefined without a replica. */
  storedNodes(partitionId: number): readonly number[] | undefined;
  /**
   * Whether a partition exists, as far as this broker can tell from its disk: it has voted in it, or the
   * cluster was complete once.
   */
  exists(partitionId: number): boolean;
  /** The identity of the cluster, if this broker has it. */
  identity(): string | undefined;
  /** The identity for a new cluster. Only broker 0 has one, and the same after a restart. */
  readonly proposal: string | undefined;
  /** Makes the identity durable. A cluster is founded with it. */
  found(identity: string | undefined): Promise<void>;
}

export class FirstStart {
  readonly #options: FirstStartOptions;
  /** The partitions that this process has founded, with their brokers, and the ids of the empty data folders that took part. */
  readonly #begun = new Map<number, readonly number[]>();
  readonly #founders = new Set<string>();
  #isClosed = false;

  constructor(options: FirstStartOptions) {
    this.#options = options;
    options.requests.answer('firstStart', async (_from, { partitionId, folderId }) => this.#answer(partitionId, folderId));
  }

  /**
   * Resolves with the brokers of a partition in the order in which they should lead, if this broker begins as a first
   * member or has a replica already. Waits until all others have answered, or one of them says that the group exists.
   */
  async firstNodes(partitionId: number): Promise<readonly number[] | undefined> {
    const { nodeId, shape, location, storedNodes, exists } = this.#options;
    // Without zones, the brokers of a partition follow from the cluster's shape. With zones, the zones of all brokers must be known first.
    const fixed = location.zone === '' ? replicasOf(partitionId, shape) : undefined;
    const stored = storedNodes(partitionId);
    if (stored !== undefined)
      return location.leaderRank === 'witness' ? [...stored.filter((node) => node !== nodeId), nodeId] : (fixed ?? stored);
    if (nodeId >= shape.brokers || fixed?.includes(nodeId) === false || exists(partitionId)) return undefined;
    const answers = await this.#askAll(partitionId);
    const nodeIds = answers && (fixed ?? this.#zonedNodes(partitionId, answers));
    if (answers === undefined || nodeIds?.includes(nodeId) !== true) return undefined;
    this.#begun.set(partitionId, nodeIds);
    for (const answer of answers.values()) this.#founders.add(answer.folderId);
    const all = [{ identity: this.#options.identity(), proposal: this.#options.proposal }, ...answers.values()];
    const offered = [...all.map(({ identity }) => identity), ...all.map(({ proposal }) => proposal)];
    await this.#options.found(offered.find((identity) => identity !== undefined));
    return nodeIds;
  }

  /** Places a partition by zones. If a broker has begun it already, its choice counts: another may have restarted with a new zone since. */
  #zonedNodes(partitionId: number, answers: ReadonlyMap<string, Answer>): readonly number[] {
    const { nodeId, shape, location } = this.#options;
    const begun = [...answers.values()].find(({ nodeIds }) => nodeIds !== undefined && nodeIds.length > 0)?.nodeIds;
    const locationOf = (node: number): Location => (node === nodeId ? location : (answers.get(String(node))?.location ?? NO_LOCATION));
    const locations = Array.from({ length: shape.brokers }, (_, node) => locationOf(node));
    return begun ?? zonedReplicasOf(partitionId, locations, shape.replicationFactor);
  }

  /** Resolves with the answers of all others, by member id. Undefined: the group exists. */
  async #askAll(partitionId: number): Promise<ReadonlyMap<string, Answer> | undefined> {
    const { requests, folderId, timers, log } = this.#options;
    const shape = this.#shapeText();
    for (let round = 1; !this.#isClosed; round++) {
      const others = this.#options.others();
      const query = { partitionId, folderId };
      const answers = await Promise.all(others.map((member) => requests.ask(member, 'firstStart', query, ANSWER_MS_MAX)));
      const known = answers.filter((answer): answer is Answer => !isProblem(answer));
      if (known.some(({ exists }) => exists)) return undefined;
      const differing = known.find((answer) => answer.shape !== shape);
      if (known.length === others.length && differing === undefined)
        return new Map(known.map((answer, index) => [others[index] ?? '', answer]));
      const missing = others.filter((_, index) => isProblem(answers[index]));
      if (round === SILENT_ROUNDS && !this.#options.isRefused())
        log.info({ partition: partitionId, missing }, 'a new cluster begins when all its brokers are there');
      if (differing !== undefined && round % SILENT_ROUNDS === 1)
        log.warn(
          { partition: partitionId },
          `the brokers were started with different settings: ${shape} here and ${differing.shape} elsewhere. They must be equal at the first start`,
        );
      await sleep(timers, PAUSE_MS);
    }
    throw new Error('this broker stops');
  }

  /** Ends all waits. */
  close(): void {
    this.#isClosed = true;
  }

  #shapeText(): string {
    const { shape, location } = this.#options;
    return `${shape.brokers} brokers, ${shape.replicationFactor} replicas, ${location.zone === '' ? 'no' : 'a'} --zone`;
  }

  #answer(partitionId: number, folderId: string): Answer | Problem {
    const { folderId: own, location, storedNodes, exists: doesExist, identity, proposal } = this.#options;
    const exists = !this.#founders.has(folderId) && (this.#begun.has(partitionId) || doesExist(partitionId));
    const nodeIds = this.#begun.get(partitionId) ?? storedNodes(partitionId);
    return { exists, folderId: own, shape: this.#shapeText(), identity: identity(), proposal, location, nodeIds };
  }
}

/** What a broker knows about the founding of a partition. */
interface Founding {
  /** The size of the cluster and the number of replicas that the broker was started with. */
  readonly shape: string;
  /** Whether the group of the partition existed before the data folder of the broker that asks. */
  readonly exists: boolean;
  readonly folderId: string;
  /** The identity of the cluster, if the broker has it. */
  readonly identity: string | undefined;
  /** The identity for a new cluster. Only broker 0 proposes one. */
  readonly proposal: string | undefined;
  readonly location: Location;
  /** The brokers with which the broker has begun the partition, if it has. */
  readonly nodeIds: readonly number[] | undefined;
}

declare module '../peers/requests.ts' {
  interface Exchanges {
    firstStart: Exchange<OfPartition & { readonly folderId: string }, Founding>;
  }
}
