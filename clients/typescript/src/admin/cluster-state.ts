/** The cluster as `topology` and `clusterState` show it. */
import {
  type GetTopologyResponse,
  ReplicaHealth,
  ReplicaRole,
  type Broker as WireBroker,
  type ExporterHealth as WireExporterHealth,
} from '@millrace/proto/v1/admin';
import type { Api } from '../api/gen/api.ts';
import { type ArchiveHealth, archiveFromWire } from './backup-commands.ts';
import type { MemberBuild } from './upgrade.ts';

/** The cluster as a gateway knows it. */
export interface Topology {
  readonly brokers: readonly {
    readonly nodeId: number;
    readonly host: string;
    readonly port: number;
    readonly version: string;
    readonly partitions: readonly {
      readonly partitionId: number;
      readonly role: 'leader' | 'follower' | 'inactive';
      readonly health: 'healthy' | 'unhealthy' | 'dead';
    }[];
  }[];
  /** Number of brokers that belong to the cluster. */
  readonly clusterSize: number;
  readonly partitionsCount: number;
  readonly replicationFactor: number;
  readonly gatewayVersion: string;
  /** Id of the cluster; '' from gateways before 8.8. */
  readonly clusterId: string;
}

/** The copy of a partition on one broker. Positions are decimal digits. */
export interface Replica {
  readonly partitionId: number;
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'inactive' | 'unknown';
  readonly health: 'healthy' | 'unhealthy' | 'dead' | 'unknown';
  /** Why the replica is not healthy; '' when it is. */
  readonly healthReason: string;
  readonly term: string;
  readonly committedPosition: string;
  readonly processedPosition: string;
  /** '-1' when there are no exporters. */
  readonly exportedPosition: string;
  readonly snapshotPosition: string;
  readonly firstPosition: string;
  readonly exporters: readonly { readonly name: string; readonly position: string }[];
  /** Records of the leader's log that it has not stored; '0' for the leader. Undefined when no leader knows it. */
  readonly behindRecords?: string | undefined;
  /** True while the partition waits for `resumeCluster` after a restore; otherwise absent. */
  readonly paused?: boolean;
}

/** The cluster as operators need to see it. */
export interface ClusterState {
  readonly clusterId: number;
  /** Id of the broker that answered. */
  readonly nodeId: number;
  readonly clusterSize: number;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  readonly version: string;
  /** REST API of the broker that answered, host:port; '' if it has none. */
  readonly restAddress: string;
  readonly brokers: readonly {
    readonly nodeId: number;
    readonly gatewayAddress: string;
    readonly internalAddress: string;
    readonly version: string;
    readonly alive: boolean;
    readonly replicas: readonly Replica[];
    /** Empty when the broker does not answer. */
    readonly exporters?: readonly ExporterHealth[];
    /** What is wrong with its clock or time zone; '' when nothing is. */
    readonly clockProblem?: string;
    /** Its zone; '' when it has none. */
    readonly zone?: string;
    /** Whether it is a witness: a broker that stores and votes, but leads only until another broker can. */
    readonly isWitness?: boolean;
  }[];
  /** Zones whose loss would stop partitions. */
  readonly zoneRisks?: readonly {
    readonly zone: string;
    /** The partitions that have half of their voters or more there, counted from 1. */
    readonly partitionIds: readonly number[];
    /** Whether `millrace admin balance` ends the risk. If not, the cluster needs more zones or brokers. */
    readonly isAvoidable: boolean;
  }[];
  /** The progress of redistributing buffered messages after partitions were added. Undefined if none are moving. */
  readonly messageMove: MessageMove | undefined;
  /** The state of each partition's continuous backup (archive). Empty if no broker has one. */
  readonly archive?: readonly ArchiveHealth[];
  /** The feature level in force, which decides what records and formats the cluster may write. */
  readonly featureLevel?: number;
  /** The software of all brokers and gateways. */
  readonly builds?: readonly MemberBuild[];
}

/** The progress of moving buffered messages to the partitions that were added. */
export interface MessageMove {
  /** Number of partitions that have messages afterwards. */
  readonly partitionCount: number;
  /** How many partitions had messages before. */
  readonly senders: number;
  /** How many of those senders have finished. It can stay 0 for up to an hour if the previous move was recent. */
  readonly done: number;
}

/** An exporter of one broker. */
export interface ExporterHealth {
  readonly name: string;
  /** `failing`: its target refuses records or does not answer, and it keeps trying. */
  readonly state: 'starting' | 'running' | 'failing' | 'paused' | 'unknown';
  /** Why it is failing; '' when it is not. */
  readonly reason: string;
  /** For how long it has been failing, in milliseconds; 0 when it is not. */
  readonly failingMs: number;
  /** Records that it has written to its dead-letter file since the start of the broker. */
  readonly deadLetters: number;
}

const REPLICA_ROLES: Readonly<Record<number, Replica['role']>> = {
  [ReplicaRole.REPLICA_ROLE_LEADER]: 'leader',
  [ReplicaRole.REPLICA_ROLE_FOLLOWER]: 'follower',
  [ReplicaRole.REPLICA_ROLE_CANDIDATE]: 'candidate',
  [ReplicaRole.REPLICA_ROLE_LEARNER]: 'learner',
  [ReplicaRole.REPLICA_ROLE_INACTIVE]: 'inactive',
};
const REPLICA_HEALTHS: Readonly<Record<number, Replica['health']>> = {
  [ReplicaHealth.REPLICA_HEALTH_HEALTHY]: 'healthy',
  [ReplicaHealth.REPLICA_HEALTH_UNHEALTHY]: 'unhealthy',
  [ReplicaHealth.REPLICA_HEALTH_DEAD]: 'dead',
};

export function topologyFromWire(answer: Api.TopologyResponse): Topology {
  const brokers = answer.brokers.map(({ nodeId, host, port, version, partitions }) => ({
    nodeId,
    host,
    port,
    version,
    partitions: partitions.map(({ partitionId, role, health }) => ({
      partitionId,
      role: role === 'unrecognized' ? 'inactive' : role,
      health: health === 'unrecognized' ? 'dead' : health,
    })),
  }));
  const { clusterSize, partitionsCount, replicationFactor, gatewayVersion, clusterId } = answer;
  return { brokers, clusterSize, partitionsCount, replicationFactor, gatewayVersion, clusterId };
}

export function clusterStateFromWire(answer: GetTopologyResponse): ClusterState {
  return {
    ...answer,
    archive: answer.archive.map(archiveFromWire),
    brokers: answer.brokers.map(brokerFromWire),
    messageMove: answer.messageMove,
  };
}

function brokerFromWire(broker: WireBroker): ClusterState['brokers'][number] {
  return { ...broker, replicas: broker.replicas.map(replicaFromWire), exporters: broker.exporters.map(exporterFromWire) };
}

function replicaFromWire(replica: {
  readonly partitionId: number;
  readonly role: number;
  readonly health: number;
  readonly healthReason: string;
  readonly term: bigint;
  readonly committedPosition: bigint;
  readonly processedPosition: bigint;
  readonly exportedPosition: bigint;
  readonly snapshotPosition: bigint;
  readonly firstPosition: bigint;
  readonly exporters: readonly { readonly name: string; readonly position: bigint }[];
  readonly behindRecords?: bigint | undefined;
  readonly paused: boolean;
}): Replica {
  return {
    partitionId: replica.partitionId,
    role: REPLICA_ROLES[replica.role] ?? 'unknown',
    health: REPLICA_HEALTHS[replica.health] ?? 'unknown',
    healthReason: replica.healthReason,
    term: replica.term.toString(),
    committedPosition: replica.committedPosition.toString(),
    processedPosition: replica.processedPosition.toString(),
    exportedPosition: replica.exportedPosition.toString(),
    snapshotPosition: replica.snapshotPosition.toString(),
    firstPosition: replica.firstPosition.toString(),
    exporters: replica.exporters.map(({ name, position }) => ({ name, position: position.toString() })),
    behindRecords: replica.behindRecords?.toString(),
    ...(replica.paused && { paused: true }),
  };
}

/** By the numbers of `ExporterState`. */
const EXPORTER_STATES: readonly ExporterHealth['state'][] = ['unknown', 'starting', 'running', 'failing', 'paused'];

function exporterFromWire({ name, state, reason, failingMs, deadLetters }: WireExporterHealth): ExporterHealth {
  return { name, state: EXPORTER_STATES[state] ?? 'unknown', reason, failingMs: Number(failingMs), deadLetters: Number(deadLetters) };
}
