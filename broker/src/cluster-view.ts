/** The cluster as one broker or gateway sees it, for the gateway and the management port. */
import { type Config, portOf } from './config.ts';
import type { MemberPartitions } from './member-partitions.ts';
import type { BrokerView, ClusterView } from './shell/gateway/gateway-context.ts';
import { countBrokers, wantedReplicas } from './shell/gateway/wanted-replicas.ts';
import { brokerVersion } from './version.ts';

/** What the view needs of its broker. */
export interface ClusterViewParts {
  readonly kind: 'broker' | 'gateway';
  readonly config: Config;
  readonly partitions: MemberPartitions;
  /** `host:port`; empty while the port is not open. */
  gatewayAddress(): string;
  restAddress(): string;
}

export function clusterView(parts: ClusterViewParts): ClusterView {
  const { config, partitions, restAddress } = parts;
  const { clusterId, nodeId, clusterSize, replicationFactor } = config;
  const { usable, additions } = partitions;
  const brokers = (): readonly BrokerView[] => withSelf(parts, partitions.member?.otherBrokers());
  return {
    clusterId,
    nodeId,
    // Brokers, partitions and replicas can be added while the cluster runs.
    get clusterSize() {
      return countBrokers(brokers(), { clusterSize, replicationFactor }, usable.all.length);
    },
    get partitionCount() {
      return usable.all.length;
    },
    get replicationFactor() {
      return wantedReplicas(brokers(), replicationFactor);
    },
    version: brokerVersion,
    brokers,
    askBrokers: async () => withSelf(parts, await partitions.member?.askOtherBrokers()),
    messageMove: () => additions.messageMove(),
    restAddress,
    replicaChanges: partitions.member?.replicaChanges,
    addPartitions: (partitionCount, isDryRun) => additions.add(partitionCount, isDryRun),
  };
}

function withSelf(
  { kind, config, partitions, gatewayAddress }: ClusterViewParts,
  others: readonly BrokerView[] = [],
): readonly BrokerView[] {
  if (kind === 'gateway') return others;
  const self = {
    nodeId: config.nodeId,
    host: config.advertiseHost,
    internalPort: portOf(config, 'internalPort'),
    gatewayAddress: gatewayAddress(),
    version: brokerVersion,
    alive: true,
    partitions: partitions.local.map((partition) => partition.status()),
  };
  return [self, ...others].sort((left, right) => left.nodeId - right.nodeId);
}
