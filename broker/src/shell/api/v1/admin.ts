/**
 * The gRPC service millrace.v1.Admin: topology, backups, replicas, partitions and upgrades. It converts between the protobuf messages and
 * the operations in `shell/gateway/service/admin`.
 */

import {
  AdminService,
  type Broker,
  ExporterState,
  GetTopologyResponse,
  type PartitionReplica,
  ReplicaHealth,
  ReplicaRole,
} from '@millrace/proto/v1/admin';
import { partitionNumber } from '../../../core/protocol/key.ts';
import { archiveHealth, takeBackup } from '../../gateway/service/admin/backup.ts';
import { type ClusterState, clusterState } from '../../gateway/service/admin/cluster-state.ts';
import { finalizeUpgrade } from '../../gateway/service/admin/finalize-upgrade.ts';
import { addPartitions, addReplica, removeReplica } from '../../gateway/service/admin/replicas.ts';
import { resumeCluster } from '../../gateway/service/admin/resume-cluster.ts';
import { getStateHash } from '../../gateway/service/admin/state-hash.ts';
import type { BrokerView, ClusterView, ExporterView, ReplicaView, TopologyView } from '../../gateway/service/context/gateway-context.ts';
import { unaryHandler } from '../grpc/handlers.ts';
import { service, unary } from '../grpc/service.ts';
import { streamBalance } from './balance-stream.ts';

const roles = {
  leader: ReplicaRole.REPLICA_ROLE_LEADER,
  follower: ReplicaRole.REPLICA_ROLE_FOLLOWER,
  learner: ReplicaRole.REPLICA_ROLE_LEARNER,
  inactive: ReplicaRole.REPLICA_ROLE_INACTIVE,
} as const;
const healths = {
  healthy: ReplicaHealth.REPLICA_HEALTH_HEALTHY,
  unhealthy: ReplicaHealth.REPLICA_HEALTH_UNHEALTHY,
  dead: ReplicaHealth.REPLICA_HEALTH_DEAD,
} as const;
const exporterStates = {
  starting: ExporterState.EXPORTER_STATE_STARTING,
  running: ExporterState.EXPORTER_STATE_RUNNING,
  failing: ExporterState.EXPORTER_STATE_FAILING,
  paused: ExporterState.EXPORTER_STATE_PAUSED,
} as const;

export const adminService = service(AdminService, {
  getTopology: {
    inBroker: unary(async (_request, context) => {
      const [state, archive] = await Promise.all([clusterState(context.cluster), archiveHealth(context)]);
      return { ...topologyOf(state, context.cluster), archive };
    }),
    inProxy: ({ cluster }, restAddress) => unaryHandler(() => topologyOfFleet(cluster, restAddress())),
  },
  takeBackup: unary((_request, context) => takeBackup(context)),
  getStateHash: unary(getStateHash),
  resumeCluster: unary((_request, context, requester) => resumeCluster(context, requester)),
  addReplica: unary(addReplica),
  removeReplica: unary(removeReplica),
  addPartitions: unary(addPartitions),
  balanceReplicas: (context) => (call) => streamBalance(call, context),
  finalizeUpgrade: unary(finalizeUpgrade),
  getClusterIdentity: unary(async (_request, { cluster }) => ({ identity: cluster.storeOwner ?? '' })),
});

async function topologyOfFleet(cluster: TopologyView, restAddress: string): Promise<GetTopologyResponse> {
  const { clusterId, nodeId, clusterSize, partitionCount, replicationFactor, version } = cluster;
  // A proxy's partition ids already include the cluster id, so cluster 0 is passed, which leaves them unchanged.
  const brokers = (await cluster.askBrokers()).map((broker) => brokerOf(broker, { clusterId: 0 }));
  const sizes = { clusterSize, partitionCount, replicationFactor };
  return GetTopologyResponse.fromPartial({ ...sizes, clusterId, nodeId, version, brokers, restAddress });
}

function topologyOf(state: ClusterState, cluster: ClusterView): Omit<GetTopologyResponse, 'archive'> {
  const zoneRisks = state.zoneRisks.map((risk) => ({ ...risk, partitionIds: [...risk.partitionIds] }));
  return { ...state, zoneRisks, brokers: state.brokers.map((broker) => brokerOf(broker, cluster)), restAddress: cluster.restAddress() };
}

function brokerOf(broker: BrokerView, cluster: Pick<ClusterView, 'clusterId'>): Broker {
  const { exporters = [] } = broker;
  return {
    nodeId: broker.nodeId,
    gatewayAddress: broker.gatewayAddress,
    internalAddress: broker.host === '' ? '' : `${broker.host}:${broker.internalPort}`,
    version: broker.version,
    alive: broker.alive,
    zone: broker.location?.zone ?? '',
    isWitness: broker.location?.leaderRank === 'witness',
    clockProblem: broker.clockProblem ?? '',
    replicas: broker.partitions.map((partition) => replicaOf(partition, exporters, cluster)),
    exporters: exporters.map(({ name, state, reason, failingMs, deadLetters }) => ({
      name,
      state: exporterStates[state],
      reason,
      failingMs: BigInt(Math.round(failingMs)),
      deadLetters: BigInt(deadLetters),
    })),
  };
}

function replicaOf(partition: ReplicaView, exporters: readonly ExporterView[], cluster: Pick<ClusterView, 'clusterId'>): PartitionReplica {
  return {
    partitionId: partitionNumber(cluster.clusterId, partition.id),
    role: roles[partition.role],
    health: healths[partition.health],
    term: BigInt(partition.term),
    committedPosition: BigInt(partition.committedPosition ?? 0),
    processedPosition: BigInt(partition.processedPosition ?? 0),
    exportedPosition: BigInt(partition.exportedPosition ?? 0),
    snapshotPosition: BigInt(partition.snapshotPosition ?? 0),
    firstPosition: BigInt(partition.firstPosition ?? 0),
    exporters: exporters.flatMap(({ name, partitions }) =>
      partitions.flatMap(({ partitionId, position }) => (partitionId === partition.id ? { name, position: BigInt(position) } : [])),
    ),
    healthReason: partition.reason,
    paused: partition.isPaused === true,
    behindRecords: partition.behindRecords === undefined ? undefined : BigInt(partition.behindRecords),
  };
}
