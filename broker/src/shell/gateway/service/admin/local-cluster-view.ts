/** The cluster as one broker or gateway sees it, for the gateway and the management port. */

import { type Location } from '../../../../core/membership/properties.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { GroupReport } from '../../../cluster/groups/group-reports.ts';
import type { GroupWatch } from '../../../cluster/groups/group-watch.ts';
import { withMembers, withProblems } from '../../../cluster/groups/partition-members.ts';
import type { Member } from '../../../cluster/member.ts';
import type { BrokerView, ExporterView } from '../../../cluster/view/broker-view.ts';
import { BROKER_ANSWER_MS_MAX } from '../../../cluster/view/known-brokers.ts';
import { brokerVersion } from '../../../platform/version.ts';
import type { ClusterView } from '../context/gateway-context.ts';
import { countBrokers, wantedReplicas } from './wanted-replicas.ts';

/** Longest wait of a probe or a scrape for other brokers, in milliseconds. Probes give up after a second by default. */
const PROBE_WAIT_MS_MAX = 250;
/**
 * Time-out of a request about a removal of partitions. The leader of partition 1 asks all others, and the history, for it. Milliseconds.
 */
const REMOVAL_ANSWER_MS_MAX = 15_000;

/** The options that this member was started with. The names are those of `Config`. */
export interface ViewSettings {
  readonly clusterId: number;
  readonly nodeId: number;
  readonly clusterSize: number;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly advertiseHost: string;
  /** With the port offset. */
  readonly internalPort: number;
  readonly location: Location;
}

export class LocalClusterView implements ClusterView {
  readonly clusterId: number;
  readonly nodeId: number;
  readonly version = brokerVersion;
  readonly replicaChanges: ClusterView['replicaChanges'];
  readonly upgrade: ClusterView['upgrade'];
  readonly #settings: ViewSettings;
  readonly #member: Member;
  readonly #watch: GroupWatch | undefined;

  /** Exchanges reports with the other members until {@link close}. */
  constructor(settings: ViewSettings, member: Member) {
    this.#settings = settings;
    this.#member = member;
    this.clusterId = settings.clusterId;
    this.nodeId = settings.nodeId;
    this.replicaChanges = member.groups;
    this.upgrade = member.replicas.featureLevel;
    this.#watch = member.watchGroups();
  }

  close(): void {
    this.#watch?.close();
  }

  // Brokers, partitions and replicas can be added while the cluster runs.
  get clusterSize(): number {
    return countBrokers(this.members(), this.#settings, this.partitionCount);
  }

  get partitionCount(): number {
    return this.#member.usable.all.length;
  }

  get replicationFactor(): number {
    return wantedReplicas(this.members(), this.#settings.replicationFactor);
  }

  get storeOwner(): string | undefined {
    return this.identity ?? this.#member.replicas.folder?.provenance.identity;
  }

  get identity(): string | undefined {
    return this.#member.clusterIdentity;
  }

  /** Why replicas of this broker are not ready, by partition id. */
  replicaProblems(): ReadonlyMap<number, string> {
    return this.#watch?.problems() ?? new Map();
  }

  /** Whether a leader of each partition that clients can use is known now, by the id of the partition. */
  leaders(): ReadonlyMap<number, boolean> {
    return new Map(this.#member.usable.all.map(({ id }) => [id, this.#member.hasLeader(id)]));
  }

  /** The clock of this member minus that of the majority, in milliseconds. Undefined until they were compared. */
  clockOffsetMs(): number | undefined {
    const { clocks } = this.#member;
    return clocks === undefined ? 0 : clocks.status().offsetMs;
  }

  /** Brings the members of the partitions up to date, as far as the other brokers answer at once. */
  async refresh(): Promise<void> {
    await this.#watch?.refresh(PROBE_WAIT_MS_MAX);
  }

  /** All brokers that are alive or belong to a partition, also those whose address is not known. */
  members(): readonly BrokerView[] {
    return withMembers([...this.#self(), ...this.#member.otherBrokers()], this.#groups());
  }

  // Clients of Zeebe's protocol expect an address for each broker.
  brokers = (): readonly BrokerView[] => this.members().filter(({ host }) => host !== '');

  async askBrokers(): Promise<readonly BrokerView[]> {
    const member = this.#member;
    const [others, exporters] = await Promise.all([member.askOtherBrokers(), this.#askExporters(), this.#watch?.refresh()]);
    const all = [...this.#self(), ...others].map((broker) => {
      const { offsetMs: clockOffsetMs, problem: clockProblem } = (broker.alive ? member.clocks?.status(broker.nodeId) : undefined) ?? {};
      return { ...broker, exporters: exporters.get(broker.nodeId), clockOffsetMs, clockProblem };
    });
    return withMembers(all, this.#groups()).map((broker) => withProblems(broker, this.#watch?.problemsOf(broker.nodeId)));
  }

  messageMove: ClusterView['messageMove'] = () => this.#member.additions.messageMove();

  addPartitions: ClusterView['addPartitions'] = (count, isDryRun) => this.#member.additions.add(count, isDryRun);

  partitionRemoval: NonNullable<ClusterView['partitionRemoval']> = async (order) => {
    const leader = this.#member.leaderOf(1);
    if (leader === undefined) return { problem: 'partition 1 has no leader at present' };
    return await this.#member.requests.ask(leader, 'partitionRemoval', { order }, REMOVAL_ANSWER_MS_MAX);
  };

  restAddress = (): string => this.#member.addresses.rest;

  /** The members of each partition, by its id. Empty for a single broker. */
  #groups(): ReadonlyMap<number, GroupReport> {
    return this.#watch?.groups() ?? new Map();
  }

  /** The exporters of each broker that answers, by its node id. */
  async #askExporters(): Promise<ReadonlyMap<number, readonly ExporterView[]>> {
    const found = new Map<number, readonly ExporterView[]>();
    const alive = [...this.#self(), ...this.#member.otherBrokers()].filter((broker) => broker.alive);
    await Promise.all(
      alive.map(async ({ nodeId }) => {
        const response = await this.#member.requests.ask(String(nodeId), 'exporterStates', {}, BROKER_ANSWER_MS_MAX);
        if (!isProblem(response)) found.set(nodeId, response);
      }),
    );
    return found;
  }

  /** This broker; nothing for a gateway. */
  #self(): readonly BrokerView[] {
    const { nodeId, addresses, replicas } = this.#member;
    if (nodeId === undefined) return [];
    const { advertiseHost: host, internalPort, location } = this.#settings;
    const partitions = replicas.partitions.map((partition) => partition.status());
    return [{ nodeId, host, internalPort, gatewayAddress: addresses.gateway, version: this.version, alive: true, location, partitions }];
  }
}
