/** A broker, its replicas and its exporters, as other members and operators see them. */
import { type Location } from '../../../core/membership/properties.ts';
import type { PartitionStatus } from '../../partition/replica/partition.ts';

/** A replica of a partition. Positions are missing if only gossip is known. */
export type ReplicaView = Pick<PartitionStatus, 'id' | 'role' | 'term' | 'health' | 'reason'> &
  Partial<PartitionStatus> & {
    /** Records of the leader's log that the replica has not stored. Undefined if no leader knows it. */
    readonly behindRecords?: number | undefined;
    /** Whether it stores what its leader sends. Undefined if that is not known. */
    readonly isFollowing?: boolean | undefined;
    /** Its broker has begun a planned stop. Only the broker itself says so. */
    readonly isStopping?: true;
  };

/** One broker of the cluster. */
export interface BrokerView {
  readonly nodeId: number;
  readonly host: string;
  /** Port for other brokers. */
  readonly internalPort: number;
  /** `host:port` of its gateway. Empty when it is not known. */
  readonly gatewayAddress: string;
  readonly version: string;
  readonly alive: boolean;
  /** True if gossip counts it as alive, but it has not answered a query. What is known of it may be old. */
  readonly isSilent?: boolean;
  /** Undefined if the broker was not seen since this member started. */
  readonly location?: Location | undefined;
  readonly partitions: readonly ReplicaView[];
  /** Undefined unless the broker was asked and has answered. */
  readonly exporters?: readonly ExporterView[] | undefined;
  /** Its clock minus that of the majority, in milliseconds. Undefined if they were not compared. */
  readonly clockOffsetMs?: number | undefined;
  /** What is wrong with its clock or time zone. Empty or undefined when nothing is. */
  readonly clockProblem?: string | undefined;
}

/** The state of an exporter on one broker, and its progress in each partition. */
export interface ExporterView {
  readonly name: string;
  readonly state: 'starting' | 'running' | 'failing' | 'paused';
  readonly reason: string;
  readonly failingMs: number;
  readonly deadLetters: number;
  readonly partitions: readonly {
    readonly partitionId: number;
    readonly position: number;
    readonly behindRecords: number;
    readonly erasureProblem?: string | undefined;
  }[];
  readonly isSharedHistory?: boolean;
}
