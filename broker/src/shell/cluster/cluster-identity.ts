/**
 * Gives this member the identity of its cluster, a random id that keeps the data of different clusters apart, and writes it to the Raft
 * logs that lack it. A new cluster gets its identity at its first start (`placement/first-start.ts`). In a cluster that an earlier release
 * has founded without one, the leader of partition 1 proposes an identity, and the first committed proposal counts. So all brokers get the
 * same identity, whichever of them crash.
 */
import { isProblem, type Problem } from '../../core/protocol/problem.ts';
import type { Members } from '../partition/replica/raft/raft-file.ts';
import type { Logger } from '../platform/logger.ts';
import type { Platform } from '../platform/platform.ts';
import type { ConnectedPeers } from './peers/connected-peers.ts';
import type { PeerRequests } from './peers/peer-requests.ts';
import { isUnnamed, type Provenance, type ProvenanceStore, UPGRADED } from './peers/provenance.ts';
import type { ResponseOf } from './peers/requests.ts';

/** Time between two checks while the identity is unknown (`SEARCH_MS`), and once it is known (`POLL_MS`). In milliseconds. */
const SEARCH_MS = 100;
const POLL_MS = 1_000;
/** Limit of the wait for an answer, in milliseconds. */
const ANSWER_MS_MAX = 1_000;
/** How long a member waits for a majority to name the same identity, before it accepts one from fewer brokers. In milliseconds. */
const MAJORITY_TIMEOUT_MS = 2_000;
/** Random bytes of an identity. */
const IDENTITY_BYTES = 8;

/** The store of a gateway, which has no data. */
export function provenanceInMemory(): ProvenanceStore {
  const store = {
    provenance: {} as Provenance,
    async setProvenance(provenance: Provenance): Promise<void> {
      store.provenance = provenance;
    },
  };
  return store;
}

/** A replica of this broker. */
export interface NamedReplica {
  readonly partition: { status(): { readonly role: string } };
  members(): Members;
  writeIdentity(identity: string): Promise<Problem | undefined>;
}

export interface ClusterIdentityParts {
  readonly platform: Pick<Platform, 'clock' | 'random' | 'timers'>;
  readonly store: ProvenanceStore;
  readonly isGateway: boolean;
  readonly clusterSize: number;
  readonly requests: PeerRequests;
  readonly peers: Pick<ConnectedPeers, 'checkProvenance'>;
  readonly log: Logger;
  /** By partition id. */
  readonly replicas: ReadonlyMap<number, NamedReplica>;
  /** Ids of the other brokers that are alive. */
  others(): readonly string[];
}

type Answer = ResponseOf<'identity'>;

export class ClusterIdentity {
  readonly #parts: ClusterIdentityParts;
  #stored: Promise<void> = Promise.resolve();
  /** When a leader first named an identity that few brokers have, by the monotonic clock. */
  #namedAtMs: number | undefined;
  #cancel: () => void = () => undefined;
  #isClosed = false;

  constructor(parts: ClusterIdentityParts) {
    this.#parts = parts;
    parts.requests.answer('identity', async (from, provenance) => {
      parts.peers.checkProvenance(from, provenance);
      return { ...parts.store.provenance, isLeading: [...parts.replicas.values()].some(isLeading) };
    });
    this.#lookLater();
  }

  /** Undefined until this member has learned it. */
  get value(): string | undefined {
    return this.#parts.store.provenance.identity;
  }

  /** Takes an identity unless there is one. Resolves when it is durable. */
  adopt({ identity, samples }: Provenance): Promise<void> {
    const { store, log } = this.#parts;
    if (this.value !== undefined) return this.#stored;
    if (identity === undefined) return Promise.resolve();
    this.#stored = store.setProvenance({ identity, samples: store.provenance.samples ?? samples });
    log.info({ identity }, 'this member has the identity of its cluster');
    // Connections were accepted while this member had no identity, so they are checked again now.
    void this.#askOthers();
    return this.#stored;
  }

  /** Resolves with whether the identity is known and durable. It asks the others if it must. */
  async learn(): Promise<boolean> {
    const logged = [...this.#parts.replicas.values()].map(identityOf).find((identity) => identity !== undefined);
    if (this.value === undefined) await this.adopt(logged === undefined ? this.#choose(await this.#askOthers()) : { identity: logged });
    if (this.value !== undefined) await this.#stored;
    return this.value !== undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  #lookLater(): void {
    const { platform, log } = this.#parts;
    if (this.#isClosed) return;
    this.#cancel = platform.timers.schedule(this.value === undefined ? SEARCH_MS : POLL_MS, () => {
      void this.#look()
        .catch((error: unknown) => log.error({}, `the identity of the cluster cannot be stored, and is tried again: ${String(error)}`))
        .then(() => this.#lookLater());
    });
  }

  async #look(): Promise<void> {
    const { store, isGateway, others, replicas, platform } = this.#parts;
    // A gateway has no data, and may outlive its cluster.
    if (isGateway && others().length === 0) return store.setProvenance({});
    await this.learn();
    for (const [id, replica] of [...replicas]) {
      if (this.#isClosed || identityOf(replica) !== undefined || !isLeading(replica)) continue;
      const draw = (): string => Buffer.from(platform.random.bytes(IDENTITY_BYTES)).toString('hex') + UPGRADED;
      const identity = this.value ?? (id === 1 && isUnnamed(store.provenance) ? draw() : undefined);
      // If the write fails, the next check tries again.
      if (identity !== undefined) await replica.writeIdentity(identity);
    }
  }

  async #askOthers(): Promise<readonly Answer[]> {
    const { requests, peers, store, others } = this.#parts;
    const ask = async (member: string): Promise<readonly Answer[]> => {
      const answer = await requests.ask(member, 'identity', store.provenance, ANSWER_MS_MAX);
      return isProblem(answer) || !peers.checkProvenance(member, answer) ? [] : [answer];
    };
    peers.checkProvenance();
    return (await Promise.all(others().map(ask))).flat();
  }

  /**
   * Picks the identity to adopt, or none. A broker with the volume of another cluster may answer first. So the identity that most brokers
   * have counts, and only if one of those brokers leads a partition.
   */
  #choose(answers: readonly Answer[]): Provenance {
    const { clusterSize, isGateway, platform } = this.#parts;
    const count = ({ identity }: Answer): number => answers.filter((other) => other.identity === identity).length;
    const named = answers.filter(({ identity }) => identity !== undefined);
    const [best] = named.filter((answer) => answer.isLeading).sort((left, right) => count(right) - count(left));
    if (best === undefined || named.some((other) => other.identity !== best.identity && count(other) >= count(best))) return {};
    const nowMs = platform.clock.monotonicMs();
    this.#namedAtMs ??= nowMs;
    return count(best) * 2 > clusterSize - (isGateway ? 0 : 1) || nowMs - this.#namedAtMs >= MAJORITY_TIMEOUT_MS ? best : {};
  }
}

function identityOf(replica: NamedReplica): string | undefined {
  return replica.members().configuration.identity;
}

function isLeading({ partition }: NamedReplica): boolean {
  return partition.status().role === 'leader';
}
