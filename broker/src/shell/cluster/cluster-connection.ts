/**
 * What every member of a cluster shares with the others, whether it has replicas or not: connections, gossip, clocks, the
 * identity of the cluster, and the way to each partition.
 */
import type { Location, MemberProperties } from '../../core/membership/properties.ts';
import type { Logger } from '../platform/logger.ts';
import type { Platform } from '../platform/platform.ts';
import { brokerVersion } from '../platform/version.ts';
import { ClockWatch } from './clocks/clock-watch.ts';
import { ClusterIdentity } from './cluster-identity.ts';
import { GroupClient } from './groups/group-client.ts';
import type { ClientAddresses } from './member.ts';
import type { ConnectedPeers } from './peers/connected-peers.ts';
import { PROTOCOL_VERSIONS } from './peers/hello.ts';
import { PeerRequests } from './peers/peer-requests.ts';
import type { ProvenanceStore } from './peers/provenance.ts';
import type { LocalReplicas } from './replicas/local-replicas.ts';
import { PartitionProxies } from './routing/partition-proxies.ts';
import { MemberBuilds } from './upgrade/member-builds.ts';
import { ClusterPartitions, type PartitionCounts } from './view/cluster-partitions.ts';
import { KnownBrokers } from './view/known-brokers.ts';
import { Topology } from './view/topology.ts';

/** The options of a member that concern its cluster. The names are those of `Config`. */
export interface ClusterSettings {
  /** Undefined for a gateway. */
  readonly nodeId: number | undefined;
  readonly clusterId: number;
  readonly clusterSize: number;
  /** Number of partitions that the cluster began with. */
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly contactPoints: readonly string[];
  readonly timeZone: string;
  readonly clock: 'system' | 'controlled';
  readonly location: Location;
  /** How many times longer than the default the election time-out is. */
  readonly timeoutFactor: number;
}

export interface ConnectionOptions {
  readonly settings: ClusterSettings;
  readonly platform: Platform;
  readonly log: Logger;
  /** The connection closes them. */
  readonly peers: ConnectedPeers;
  readonly provenance: ProvenanceStore;
  readonly replicas: LocalReplicas;
}

export class ClusterConnection {
  readonly settings: ClusterSettings;
  readonly platform: Platform;
  readonly log: Logger;
  readonly peers: ConnectedPeers;
  readonly requests: PeerRequests;
  readonly addresses: ClientAddresses = { gateway: '', rest: '' };
  readonly partitions: ClusterPartitions;
  readonly topology: Topology;
  readonly brokers: KnownBrokers;
  readonly builds: MemberBuilds;
  readonly groups: GroupClient;
  readonly clocks: ClockWatch;
  readonly identity: ClusterIdentity;
  readonly proxies: PartitionProxies;
  readonly #replicas: LocalReplicas;
  readonly #closing = new AbortController();

  constructor({ settings, platform, log, peers, provenance, replicas }: ConnectionOptions) {
    const { nodeId, clusterId, clusterSize, contactPoints, timeZone, timeoutFactor } = settings;
    this.settings = settings;
    this.platform = platform;
    this.log = log;
    this.peers = peers;
    this.#replicas = replicas;
    this.requests = new PeerRequests(peers);
    this.partitions = new ClusterPartitions(
      settings.partitions,
      (id) => this.proxies.partition(id),
      () => this.topology.update(),
    );
    const partitionCountsReceived = (counts: PartitionCounts): void => void this.partitions.use(counts);
    this.topology = new Topology({
      platform,
      peers,
      contactPoints,
      timeoutFactor,
      describe: () => this.#describe(),
      partitionCountsReceived,
      confirmsLead: async (member, id) => (await this.brokers.askReplica(member, id))?.role === 'leader',
      log,
    });
    const { requests, topology } = this;
    const brokers = new KnownBrokers(peers, topology, requests, clusterSize);
    this.brokers = brokers;
    this.builds = new MemberBuilds(peers, topology);
    const { featureLevel } = replicas;
    featureLevel.member = peers.id;
    featureLevel.others = () => this.builds.others();
    this.groups = new GroupClient({ requests, leaders: topology, brokers, platform, closing: this.closing });
    const shared = { clusterSize, platform, requests, peers, log };
    this.clocks = new ClockWatch({
      ...shared,
      nodeId,
      timeZone,
      timeoutFactor,
      isControlled: settings.clock === 'controlled',
      others: () => brokers.others(),
    });
    this.identity = new ClusterIdentity({
      ...shared,
      store: provenance,
      isGateway: nodeId === undefined,
      replicas: replicas.byId,
      others: () => brokers.aliveOthers().map(String),
    });
    this.proxies = new PartitionProxies({
      peers,
      requests,
      leaders: topology,
      platform,
      clusterId,
      refusalOf: (command) => featureLevel.refusalOf(command),
      knowsLevel: () => featureLevel.isKnown,
      learnLevel: (level) => featureLevel.learn(level),
    });
    replicas.observe({
      opened: (replica) => this.proxies.attach(replica),
      roleChanged: () => topology.update(),
      removed: (id) => this.proxies.detach(id),
    });
    topology.onChange(() => replicas.repeatRequests());
    peers.onConnection((_member, { isOpen }) => (isOpen ? replicas.repeatRequests() : undefined));
    this.partitions.use({ partitionCount: settings.partitions, routedCount: 0 });
  }

  /** Aborts when {@link close} begins. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Tells the others that this member leaves, and ends all connections. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.clocks.close();
    this.identity.close();
    await this.topology.leave();
    this.topology.close();
    await this.peers.close();
  }

  /** What this member tells the others by gossip. */
  #describe(): MemberProperties {
    return {
      kind: this.settings.nodeId === undefined ? 'gateway' : 'broker',
      version: brokerVersion,
      gatewayAddress: this.addresses.gateway,
      protocolMin: PROTOCOL_VERSIONS.min,
      protocolMax: PROTOCOL_VERSIONS.max,
      disk: this.#replicas.diskState(),
      partitions: this.#replicas.partitions.map((partition) => {
        const { id, role, term, health, committedPosition, processedPosition } = partition.status();
        return { partition: id, role, term, health, lagRecords: Math.max(0, committedPosition - processedPosition) };
      }),
      ...this.partitions.counts,
      location: this.settings.location,
      build: this.#replicas.featureLevel.properties,
    };
  }
}
