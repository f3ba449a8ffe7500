/** The other brokers of the cluster, as this member knows them by gossip. */
import { type Location, NO_LOCATION } from '../../../core/membership/properties.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { parseAddress } from '../../platform/network.ts';
import type { ConnectedPeers } from '../peers/connected-peers.ts';
import type { PeerRequests } from '../peers/peer-requests.ts';
import type { BrokerView, ReplicaView } from './broker-view.ts';
import { idsBetween } from './cluster-partitions.ts';
import type { KnownMember, Topology } from './topology.ts';

/** How long to wait for what other brokers say about themselves, in milliseconds. */
export const BROKER_ANSWER_MS_MAX = 1_000;

export class KnownBrokers {
  readonly #peers: ConnectedPeers;
  readonly #topology: Topology;
  readonly #requests: PeerRequests;
  readonly #clusterSize: number;

  constructor(peers: ConnectedPeers, topology: Topology, requests: PeerRequests, clusterSize: number) {
    this.#peers = peers;
    this.#topology = topology;
    this.#requests = requests;
    this.#clusterSize = clusterSize;
  }

  /** Ordered by node id. A dead broker without replicas is left out, because nothing depends on it. */
  others(): readonly BrokerView[] {
    const others = this.#topology.members().filter(({ id, properties }) => id !== this.#peers.id && properties.kind === 'broker');
    const views = others.map((member) => this.#viewOf(member));
    return views.filter(({ alive, partitions }) => alive || partitions.length > 0).sort((left, right) => left.nodeId - right.nodeId);
  }

  /** The same with the positions of their replicas, as far as they answer. */
  askOthers(): Promise<readonly BrokerView[]> {
    return Promise.all(
      this.others().map(async (broker) => {
        if (!broker.alive) return broker;
        const partitions = await this.#requests.ask(String(broker.nodeId), 'positions', {}, BROKER_ANSWER_MS_MAX);
        return isProblem(partitions) ? { ...broker, isSilent: true } : { ...broker, partitions };
      }),
    );
  }

  /** Asks a broker for its replica of a partition. Undefined: it has none, or does not answer. */
  async askReplica(member: string, partitionId: number): Promise<ReplicaView | undefined> {
    const partitions = await this.#requests.ask(member, 'positions', {}, BROKER_ANSWER_MS_MAX);
    return isProblem(partitions) ? undefined : partitions.find(({ id }) => id === partitionId);
  }

  /** Node ids of the other brokers that are alive. */
  aliveOthers(): readonly number[] {
    return this.others().flatMap(({ nodeId, alive }) => (alive ? [nodeId] : []));
  }

  /** Member ids of the other brokers that the cluster begins with, and of those that were added and are alive. */
  expectedOthers(): readonly string[] {
    const ids = new Set([...idsBetween(0, this.#clusterSize - 1), ...this.aliveOthers()]);
    return [...ids].map(String).filter((id) => id !== this.#peers.id);
  }

  /** Whether a broker is alive, and nobody suspects it. */
  isAnswering(nodeId: number): boolean {
    return this.#topology.member(String(nodeId))?.status === 'alive';
  }

  /** Whether a broker is or was a member of the cluster. */
  isKnown(nodeId: number): boolean {
    return this.#topology.members().some(({ id }) => id === String(nodeId));
  }

  /** Whether a broker, which may be this one, refuses new work because its disk is nearly full. */
  isDiskFull(nodeId: number): boolean {
    return this.#topology.members().some(({ id, properties }) => id === String(nodeId) && properties.disk !== 'ok');
  }

  /** Where a broker, which may be this one, runs. */
  locationOf(nodeId: number): Location {
    return this.#topology.members().find(({ id }) => id === String(nodeId))?.properties.location ?? NO_LOCATION;
  }

  #viewOf({ id, address, status, properties }: KnownMember): BrokerView {
    const { host = '', port = 0 } = parseAddress(address) ?? {};
    const alive = (status === 'alive' || status === 'suspect') && !this.#peers.hasEnded(id);
    const { version, gatewayAddress, location, partitions } = properties;
    const replicas = partitions.map(({ partition, role, term, health }): ReplicaView => {
      if (!alive) return { id: partition, role: 'inactive', term, health: 'dead', reason: `broker ${id} does not answer` };
      // A leader that was cut off may not know yet that there is a newer one.
      const isLeader = role === 'leader' && this.#topology.leaderOf(partition) === id;
      return { id: partition, role: role === 'leader' && !isLeader ? 'follower' : role, term, health, reason: '' };
    });
    return { nodeId: Number(id), host, internalPort: port, gatewayAddress, version, alive, location, partitions: replicas };
  }
}
