/** Shows the brokers of all clusters as those of one, for clients that ask for the topology. */
import {
  GatewayService,
  Partition_PartitionBrokerHealth as Health,
  Partition_PartitionBrokerRole as Role,
  type TopologyResponse,
} from '@millrace/proto/gateway';
import { partitionNumber } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import { brokerVersion } from '../../platform/version.ts';
import type { CallFailure } from '../fleet/channel.ts';
import type { BrokerView, TopologyView } from '../service/context/gateway-context.ts';
import type { Clusters, ProxiedCluster } from './clusters.ts';

/** The clusters are asked this often, and after each change of the list or of their health, ms. */
const ASK_MS = 5000;
/** A broker is shown with the node id `clusterId * NODES_PER_CLUSTER + nodeId`. */
const NODES_PER_CLUSTER = 1000;

/** The partitions of a cluster that is not up are shown as dead. */
export class FleetTopology implements TopologyView {
  readonly version = brokerVersion;
  /** A proxy is no broker. */
  readonly nodeId = -1;
  readonly #clusters: Clusters;
  readonly #answers = new WeakMap<ProxiedCluster, TopologyResponse>();
  readonly #asking = new Map<ProxiedCluster, Promise<void>>();
  readonly #stopListening: Cancel;
  #cancelTimer: Cancel;

  constructor(clusters: Clusters, timers: Timers) {
    this.#clusters = clusters;
    this.#stopListening = clusters.onChange(() => void this.refresh());
    const ask = (): void => {
      this.#cancelTimer = timers.schedule(ASK_MS, ask);
      void this.refresh();
    };
    this.#cancelTimer = timers.schedule(ASK_MS, ask);
  }

  get clusterId(): number {
    return this.#clusters.list?.keyClusterId ?? 0;
  }

  get storeOwner(): string | undefined {
    return this.#clusters.list?.fleetId;
  }

  get clusterSize(): number {
    return this.#known.reduce((sum, { clusterSize }) => sum + clusterSize, 0);
  }

  get partitionCount(): number {
    return this.#known.reduce((sum, { partitionsCount }) => sum + partitionsCount, 0);
  }

  /** The lowest one. */
  get replicationFactor(): number {
    const factors = this.#known.map(({ replicationFactor }) => replicationFactor);
    return factors.length === 0 ? 0 : Math.min(...factors);
  }

  /** Zeebe's clients expect partitions from 1 to their count, so they are numbered consecutively across the clusters. */
  brokers(): readonly BrokerView[] {
    const countBefore = ({ id }: ProxiedCluster): number =>
      this.#clusters.all.reduce((sum, other) => sum + (other.id < id ? (this.#answers.get(other)?.partitionsCount ?? 0) : 0), 0);
    return this.#brokers(countBefore);
  }

  /** `offsetOf`: what is added to the ids of a cluster's partitions. */
  #brokers(offsetOf: (cluster: ProxiedCluster) => number): readonly BrokerView[] {
    return this.#clusters.all.flatMap((cluster) => {
      const alive = cluster.health === 'up';
      return (this.#answers.get(cluster)?.brokers ?? []).map(({ nodeId, host, port, version, partitions }) => ({
        nodeId: cluster.id * NODES_PER_CLUSTER + nodeId,
        host,
        internalPort: port,
        gatewayAddress: '',
        version,
        alive,
        partitions: partitions.map(({ partitionId, role, health }) => ({
          id: offsetOf(cluster) + partitionId,
          role: role === Role.LEADER ? 'leader' : role === Role.FOLLOWER ? 'follower' : 'inactive',
          health: !alive || health === Health.DEAD ? 'dead' : health === Health.HEALTHY ? 'healthy' : 'unhealthy',
          term: 0,
          reason: cluster.unavailable?.problem ?? '',
        })),
      }));
    });
  }

  /** Unlike in {@link brokers}, partitions have the fleet-wide numbers that are in keys. */
  async askBrokers(): Promise<readonly BrokerView[]> {
    await this.refresh();
    return this.#brokers(({ id }) => partitionNumber(id, 0));
  }

  /** Resolves when the clusters that are up have answered or failed. */
  async refresh(): Promise<void> {
    for (const cluster of this.#clusters.all)
      if (cluster.health === 'up' && !this.#asking.has(cluster)) this.#asking.set(cluster, this.#ask(cluster));
    await Promise.all(this.#asking.values());
  }

  close(): void {
    this.#stopListening();
    this.#cancelTimer();
  }

  get #known(): readonly TopologyResponse[] {
    return this.#clusters.all.flatMap((cluster) => this.#answers.get(cluster) ?? []);
  }

  async #ask(cluster: ProxiedCluster): Promise<void> {
    const answer = await cluster.channel.call(GatewayService.topology, {}, { timeoutMs: ASK_MS });
    this.#asking.delete(cluster);
    if (!isProblem<CallFailure>(answer)) this.#answers.set(cluster, answer);
  }
}
