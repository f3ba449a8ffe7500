/** One of several members of a cluster: a broker, or a gateway without replicas. */
import { isProblem, type Problem } from '../../core/protocol/problem.ts';
import type { PartitionList } from '../partition/replica/partition-list.ts';
import { sleep } from '../platform/timers.ts';
import type { ClockWatch } from './clocks/clock-watch.ts';
import { ClusterConnection, type ConnectionOptions } from './cluster-connection.ts';
import type { GroupClient } from './groups/group-client.ts';
import { GroupWatch } from './groups/group-watch.ts';
import { type ClientAddresses, LEADERLESS_MS, type Member } from './member.ts';
import type { PeerRequests } from './peers/peer-requests.ts';
import { PartitionAdditions } from './placement/partition-additions.ts';
import { Placement } from './placement/placement.ts';
import type { LocalReplicas } from './replicas/local-replicas.ts';
import { Replication } from './replication.ts';
import type { BrokerView } from './view/broker-view.ts';
import { BROKER_ANSWER_MS_MAX } from './view/known-brokers.ts';

/** Longest wait of a gateway until it knows the leaders, and the time between polls, in milliseconds. */
const LEADERS_WAIT_MS = 10_000;
const LEADERS_POLL_MS = 50;
/** Longest wait of a broker for the first answer of another one, and the time between polls, in milliseconds. */
const FIRST_ANSWER_MS_MAX = 1_000;
const ANSWER_POLL_MS = 20;
/** Node id of a gateway in reports: that of no broker. */
const NO_NODE = -1;

export class ClusterMember implements Member {
  readonly connection: ClusterConnection;
  readonly nodeId: number | undefined;
  readonly addresses: ClientAddresses;
  readonly replicas: LocalReplicas;
  readonly usable: PartitionList;
  readonly additions: PartitionAdditions;
  readonly requests: PeerRequests;
  readonly clocks: ClockWatch;
  readonly groups: GroupClient;
  /** Both are undefined for a gateway. */
  readonly #replication: Replication | undefined;
  readonly #placement: Placement | undefined;

  constructor(options: ConnectionOptions) {
    const { settings, platform, log, replicas } = options;
    const { nodeId } = settings;
    this.connection = new ClusterConnection(options);
    const { addresses, partitions, requests, clocks, groups, brokers, topology } = this.connection;
    this.nodeId = nodeId;
    this.addresses = addresses;
    this.replicas = replicas;
    this.usable = partitions.usable;
    this.requests = requests;
    this.clocks = clocks;
    this.groups = groups;
    this.additions = new PartitionAdditions({
      usable: this.usable,
      timers: platform.timers,
      nodeIds: () => [...(nodeId === undefined ? [] : [nodeId]), ...brokers.aliveOthers()],
      folderOf: (node) => this.#folderOf(node),
      locationOf: (node) => brokers.locationOf(node),
      highestReplica: () =>
        Math.max(0, ...replicas.ids, ...brokers.others().flatMap(({ alive, partitions }) => (alive ? partitions.map(({ id }) => id) : []))),
      groupOf: (id) => groups.groupOf(id),
    });
    if (nodeId === undefined || replicas.folder === undefined) return;
    this.#replication = new Replication(this.connection, replicas, replicas.folder, nodeId);
    const [host, prepareHandOver] = [this.#replication, (id: number) => replicas.prepareHandOver(id)];
    this.#placement = new Placement({
      nodeId,
      platform,
      log,
      requests,
      groups,
      leaders: topology,
      brokers,
      host,
      prepareHandOver,
      timeoutFactor: settings.timeoutFactor,
    });
    if (settings.location.leaderRank === 'witness') replicas.observe({ roleChanged: () => this.#placement?.wake() });
  }

  get clusterIdentity(): string | undefined {
    return this.connection.identity.value;
  }

  get refusal(): string | undefined {
    return this.connection.peers.refusal;
  }

  otherBrokers(): readonly BrokerView[] {
    return this.connection.brokers.others();
  }

  askOtherBrokers(): Promise<readonly BrokerView[]> {
    return this.connection.brokers.askOthers();
  }

  leaderOf(partitionId: number): string | undefined {
    return this.connection.topology.leaderOf(partitionId);
  }

  hasLeader(partitionId: number): boolean {
    return this.connection.topology.leaderOf(partitionId) !== undefined;
  }

  isLeaderless(partitionId: number): boolean {
    return this.connection.topology.leaderlessMs(partitionId) >= LEADERLESS_MS * this.connection.settings.timeoutFactor;
  }

  rivalProblem(partitionId: number): string | undefined {
    return this.connection.topology.rivalProblem(partitionId);
  }

  watchGroups(): GroupWatch {
    const { platform, brokers } = this.connection;
    return new GroupWatch({
      requests: this.requests,
      timers: platform.timers,
      nodeId: this.nodeId ?? NO_NODE,
      replicas: () => [...this.replicas.byId.values()],
      partitionIds: () => (this.nodeId === undefined ? [] : this.usable.all.map(({ id }) => id)),
      isLeaderless: (id) => this.isLeaderless(id),
      hasLeader: (id) => this.hasLeader(id),
      timeoutFactor: this.connection.settings.timeoutFactor,
      others: () => brokers.aliveOthers(),
    });
  }

  async knowsLeaders(): Promise<boolean> {
    const { settings, closing } = this.connection;
    for (let waitedMs = 0; waitedMs < LEADERS_WAIT_MS && !closing.aborted; waitedMs += LEADERS_POLL_MS) {
      if (this.usable.all.slice(0, settings.partitions).every(({ id }) => this.hasLeader(id))) return true;
      await sleep(this.connection.platform.timers, LEADERS_POLL_MS);
    }
    return false;
  }

  async accepted(): Promise<void> {
    const { peers, closing } = this.connection;
    for (let waitedMs = 0; !closing.aborted && !peers.isConnected; waitedMs += ANSWER_POLL_MS) {
      if (waitedMs >= FIRST_ANSWER_MS_MAX && peers.refusal === undefined) return;
      await sleep(this.connection.platform.timers, ANSWER_POLL_MS);
    }
  }

  async openReplicas(): Promise<Problem | undefined> {
    const problem = await this.#replication?.start();
    if (problem === undefined) void this.#placement?.run();
    return problem;
  }

  async endRequests(): Promise<void> {
    await this.connection.proxies.leaveJobs();
    this.connection.proxies.close();
  }

  async close(): Promise<void> {
    this.#placement?.close();
    this.#replication?.close();
    await this.connection.close();
  }

  async #folderOf(nodeId: number): Promise<string | Problem> {
    const response = await this.requests.ask(String(nodeId), 'folder', {}, BROKER_ANSWER_MS_MAX);
    return isProblem(response) ? response : response.folderId;
  }
}
