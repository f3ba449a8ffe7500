/** The interface through which the rest of a broker uses its cluster. It is the same for a single broker and for one of many. */
import type { Problem } from '../../core/protocol/problem.ts';
import type { PartitionList } from '../partition/replica/partition-list.ts';
import type { ClockWatch } from './clocks/clock-watch.ts';
import type { GroupClient } from './groups/group-client.ts';
import type { GroupWatch } from './groups/group-watch.ts';
import type { PeerRequests } from './peers/peer-requests.ts';
import type { PartitionAdditions } from './placement/partition-additions.ts';
import type { LocalReplicas } from './replicas/local-replicas.ts';
import type { BrokerView } from './view/broker-view.ts';

/** A partition without a leader for so long is reported. An election takes less. Milliseconds. */
export const LEADERLESS_MS = 5_000;

/** `host:port` of the ports for clients. Each is empty until its port is open. */
export interface ClientAddresses {
  gateway: string;
  rest: string;
}

/** Implemented by `SingleBroker` and `ClusterMember`. */
export interface Member {
  /** Undefined for a gateway, which is no broker. */
  readonly nodeId: number | undefined;
  /** Whoever opens the ports sets them. */
  readonly addresses: ClientAddresses;
  /** The replicas on this member. A gateway has none. */
  readonly replicas: LocalReplicas;
  /** The partitions that clients can use, wherever their replicas are. */
  readonly usable: PartitionList;
  readonly additions: PartitionAdditions;
  /** Named requests to any broker, this one included. */
  readonly requests: PeerRequests;
  /** The identity of the cluster. Undefined for a single broker, and until it is known. */
  readonly clusterIdentity: string | undefined;
  /** Why the other members refuse this one. Undefined if they do not. */
  readonly refusal: string | undefined;
  /** How the clocks of the brokers compare. Undefined for a single broker. */
  readonly clocks: ClockWatch | undefined;
  /** Reads and changes which brokers have a partition. Undefined for a single broker. */
  readonly groups: GroupClient | undefined;

  /** The other brokers, as they are known by gossip. */
  otherBrokers(): readonly BrokerView[];
  /** The same with the positions of their replicas, as far as they answer within a second. */
  askOtherBrokers(): Promise<readonly BrokerView[]>;
  /** Id of the member that leads a partition, as far as is known. */
  leaderOf(partitionId: number): string | undefined;
  hasLeader(partitionId: number): boolean;
  /** Whether no leader of a partition has been known for {@link LEADERLESS_MS}, or longer with a longer election time-out. */
  isLeaderless(partitionId: number): boolean;
  /** Why a partition that this member leads has two leaders. Undefined if it has not. */
  rivalProblem(partitionId: number): string | undefined;
  /** Begins to exchange reports on the groups with the other brokers. The caller closes it. Undefined for a single broker. */
  watchGroups(): GroupWatch | undefined;

  /** Resolves when another broker accepts this one, or when none answers. It waits while the others refuse it. */
  accepted(): Promise<void>;
  /** Resolves when a leader of each partition that the cluster began with is known, or with false after ten seconds. */
  knowsLeaders(): Promise<boolean>;
  /** Opens the replicas of this broker. The first start of a cluster waits for all brokers. */
  openReplicas(): Promise<Problem | undefined>;
  /**
   * Passes the leases of its workers' jobs to the other members, and ends the requests that wait for other members. Close the gateway
   * first.
   */
  endRequests(): Promise<void>;
  /** Leaves the cluster. The replicas must be closed. */
  close(): Promise<void>;
}
