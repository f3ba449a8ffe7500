/** Types that describe the gateway and the cluster to the handlers of calls. */

import type { PinClockResponse } from '@millrace/proto/v1/commands';
import type { GetResultResponse } from '@millrace/proto/v1/jobs';
import type { Problem } from '../../../../core/protocol/problem.ts';
import type { MemberBuild } from '../../../cluster/upgrade/feature-level.ts';
import type { BrokerView } from '../../../cluster/view/broker-view.ts';
import type { ClusterArchive } from '../../../downstream/archive/cluster-archive.ts';
import type { ReadModel } from '../../../downstream/read-model/queries.ts';
import type { AddedPartition, MessageMove } from '../../../partition/replica/partition-list.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { Random } from '../../../platform/random.ts';
import type { SameDelay } from '../../../platform/same-delay.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { PostRefresh } from '../authorization/refresh-board.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { Router } from '../routing/router.ts';
import type { CanceledJobs } from './canceled-jobs.ts';
import type { ClusterLink } from './cluster-link.ts';
import type { FleetService } from './fleet-service.ts';
import type { GatewayMetrics } from './gateway-metrics.ts';
import type { JobSources } from './job-source.ts';
import type { LocalWorkers } from './local-workers.ts';
import type { Query } from './query-rpc.ts';
import type { RemovalAnswer, RemovalOrder } from './removal-progress.ts';
import type { Repairs } from './repairs.ts';
import type { Requester, Submit } from './submit.ts';
import type { WorkerQueries } from './worker-queries.ts';

export type { BrokerView, ExporterView, ReplicaView } from '../../../cluster/view/broker-view.ts';

/**
 * What every call needs, in a broker and in a proxy. One object is created with the gateway and passed to all
 * handlers; its fields never change.
 */
export interface ServiceContext {
  /** Runs every command. */
  readonly submit: Submit;
  /** Runs every query that the partitions or clusters answer in parts. */
  readonly query: Query;
  /** Where workers get their jobs. */
  readonly jobSources: JobSources;
  /** Where job streams learn of canceled jobs. */
  readonly canceledJobs: CanceledJobs;
  readonly repairs: Repairs;
  readonly timers: Timers;
  readonly random: Random;
  readonly clock: Clock;
  readonly metrics: GatewayMetrics;
  readonly cluster: TopologyView;
  /** The workers that are connected to this process. */
  readonly workers: LocalWorkers;
  readonly workerQueries: WorkerQueries;
  /** Moves the controlled clock of every partition. */
  moveClock(move: ClockMove, requester: Requester): Promise<PinClockResponse | Refusal>;
  /** Whether no partition takes commands that begin work. Such calls are then refused unread. */
  isFull(): boolean;
  /** After this time without an answer, a call ends with DEADLINE_EXCEEDED. Default 15 s, as in Zeebe. */
  readonly commandTimeout: SameDelay;
  /** How long open calls may continue after the shutdown began, ms. */
  readonly shutdownGraceMs: number;
  /**
   * Aborts when the gateway starts to shut down. Calls without an end of their own then end with
   * UNAVAILABLE.
   */
  readonly shuttingDown: AbortSignal;
  /** Whether there are other tenants than the default one. */
  readonly isMultiTenant: boolean;
  /** Time zone of expressions. */
  readonly timeZone: string;
  /** The history of instances. Rules that limit callers to some processes need it. */
  readonly readModel?: (() => ReadModel | undefined) | undefined;
  /**
   * Reads the result of an instance from the log, in place of the history. Only the test kit's broker, whose logs keep everything, has it.
   */
  readonly outcomeInLog?: ((key: bigint) => Promise<GetResultResponse | undefined>) | undefined;
  /** Reads and changes the list of clusters. Undefined in tests. */
  readonly fleet?: FleetService | undefined;
  /** Agrees with the other brokers or proxies on who refreshes a session. Undefined in tests. */
  readonly postRefresh?: PostRefresh | undefined;
  /** Log of the broker. Undefined in tests. */
  readonly log?: Logger | undefined;
}

/** The context of a member of one cluster, which reaches partitions. */
export interface GatewayContext extends ServiceContext {
  readonly router: Router;
  readonly cluster: ClusterView;
  /** Moves the clock. Undefined unless the broker was started with a controlled clock. */
  readonly clockControl?: ClockControl | undefined;
  /** Serves the other clusters of a fleet. Undefined in tests. */
  readonly link?: ClusterLink | undefined;
  /** The archive of all partitions. Undefined in tests. */
  readonly archive?: Pick<ClusterArchive, 'status' | 'backUp' | 'takeOver'> | undefined;
}

/** What clients see as the topology. A proxy shows all its clusters as one. */
export type TopologyView = Omit<ClusterView, 'restAddress' | 'replicaChanges' | 'addPartitions' | 'messageMove'> &
  Partial<Pick<ClusterView, 'messageMove'>>;

/** The cluster as this broker sees it. */
export interface ClusterView {
  /** A number from 0 to 15. */
  readonly clusterId: number;
  /** Made when the cluster was founded. Undefined for a single broker, and until it is known. */
  readonly identity?: string | undefined;
  /** The name by which external payload stores know this installation: the cluster's identity, or the id of a proxy's fleet. */
  readonly storeOwner?: string | undefined;
  readonly nodeId: number;
  readonly clusterSize: number;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** Semantic version of this broker. */
  readonly version: string;
  /** The brokers that are known now. Only this one gives the positions of its replicas. */
  brokers(): readonly BrokerView[];
  /**
   * The same with all positions. Asks the other brokers; one that does not answer within a second
   * is shown as in {@link brokers}. Members of a partition whose address nobody knows are included.
   */
  askBrokers(): Promise<readonly BrokerView[]>;
  /** Messages that move to partitions that were added. Undefined if there are none. */
  messageMove(): Promise<MessageMove | undefined>;
  /** `host:port` of the REST API of this broker. Empty when it is not open. */
  restAddress(): string;
  /** Undefined in tests of a gateway alone. */
  readonly upgrade?: UpgradeView | undefined;
  /** Undefined for a single broker. */
  readonly replicaChanges?: ReplicaChanges | undefined;
  /**
   * Adds partitions until there are `partitionCount`. Resolves when clients can use them, or with the
   * reason why not. `isDryRun`: only returns what would be added. A call that is repeated goes on.
   */
  addPartitions(partitionCount: number, isDryRun: boolean): Promise<readonly AddedPartition[] | ChangeProblem>;
  /** Asks the leader of partition 1. Undefined in tests. */
  partitionRemoval?(order: RemovalOrder | undefined): Promise<RemovalAnswer | Problem>;
}

/** The feature level in force, and the software of the members. */
export interface UpgradeView {
  readonly level: number;
  /** This member first. */
  builds(): readonly MemberBuild[];
  /** The deployment partition has answered with this level. */
  learn(level: number): void;
}

/**
 * Changes which brokers have a replica of a partition. A call resolves when the change is in force, or
 * with the reason why it is not. A call that is repeated goes on where the first one has ended.
 */
export interface ReplicaChanges {
  /** Gives a broker a replica. `partitionId` counts from 1. */
  add(partitionId: number, nodeId: number): Promise<ChangeProblem | undefined>;
  /**
   * Takes the replica from a broker. It refuses when the others could not work without it, or when fewer than
   * `stayingMin` would vote.
   */
  remove(partitionId: number, nodeId: number, stayingMin: number): Promise<ChangeProblem | undefined>;
}

/** Why a change is not in force. `isGoingOn`: it only takes longer. */
export type ChangeProblem = Problem & { readonly isGoingOn: boolean };

/** A clock that tests move. A move returns a problem when the new time is not possible. */
export interface ClockControl {
  pin(atMs: number): Problem | undefined;
  advance(byMs: number): Problem | undefined;
  reset(): void;
}

/** One move of the controlled clock. */
export type ClockMove =
  /** Stops the clock at this instant, milliseconds since 1970. */
  | { readonly kind: 'PIN'; readonly atMs: number }
  /** Moves the clock forward, milliseconds. */
  | { readonly kind: 'ADVANCE'; readonly byMs: number }
  /** Lets the clock run with the clock of the system again. */
  | { readonly kind: 'RESET' };
