/** Builds the service layer of a member on the partitions of its cluster. */

import type { PeerRequests } from '../../cluster/peers/peer-requests.ts';
import type { PartitionList } from '../../partition/replica/partition-list.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { type Random, systemRandom } from '../../platform/random.ts';
import { SameDelay } from '../../platform/same-delay.ts';
import type { Timers } from '../../platform/timers.ts';
import { moveClock } from './admin/clock-move.ts';
import { clusterRepairs } from './cluster-repairs.ts';
import { CanceledJobs, partitionCancelFeed } from './context/canceled-jobs.ts';
import type { ClockControl, ClusterView, GatewayContext } from './context/gateway-context.ts';
import { GatewayMetrics } from './context/gateway-metrics.ts';
import { LocalWorkers } from './context/local-workers.ts';
import { PartitionSubmission } from './dispatch/partition-submission.ts';
import { queryCluster } from './dispatch/query-rpc.ts';
import { partitionSources } from './jobs/partition-sources.ts';
import { Router } from './routing/router.ts';
import { clusterWorkers } from './workers/cluster-workers.ts';

/** Default time-out of a command, ms. */
export const COMMAND_TIMEOUT_MS = 15_000;
/** Default time that open calls have to end after the shutdown began, ms. */
export const SHUTDOWN_GRACE_MS = 5_000;

/** Options of {@link createGatewayContext}. */
export interface ContextOptions {
  readonly cluster: ClusterView;
  /** The partitions that the gateway sends commands to. */
  readonly partitions: PartitionList;
  /** Number of partitions that the cluster began with. */
  readonly firstPartitionCount: number;
  readonly clock: Clock;
  readonly timers: Timers;
  /** For jitter. Default: that of the machine. */
  readonly random?: Random;
  readonly clockControl?: ClockControl | undefined;
  readonly log?: Logger;
  /** Whether requests can name other tenants than the default one. Default: false. */
  readonly isMultiTenant?: boolean;
  /** Default: UTC. */
  readonly timeZone?: string;
  /** Reaches the other members. Undefined in tests of a gateway alone. */
  readonly requests?: PeerRequests;
  readonly archive?: GatewayContext['archive'];
  readonly fleet?: GatewayContext['fleet'];
  readonly postRefresh?: GatewayContext['postRefresh'];
  readonly link?: GatewayContext['link'];
  /** The history of instances, if the broker keeps one. */
  readonly readModel?: GatewayContext['readModel'];
  readonly outcomeInLog?: GatewayContext['outcomeInLog'];
  /** Default {@link COMMAND_TIMEOUT_MS}. */
  readonly commandTimeoutMs?: number;
  /** Default {@link SHUTDOWN_GRACE_MS}. */
  readonly shutdownGraceMs?: number;
}

/** Returns what all operations work with. `shuttingDown` must abort when the gateway begins to shut down. */
export function createGatewayContext(options: ContextOptions, shuttingDown: AbortSignal): GatewayContext {
  const context: GatewayContext = {
    submit: (rpc, request, caller, index) => new PartitionSubmission(rpc, context, request, caller, index).start(),
    jobSources: partitionSources(options.partitions, () => context),
    canceledJobs: new CanceledJobs(partitionCancelFeed(options.partitions), options.clock),
    repairs: clusterRepairs(() => context),
    router: new Router(options.cluster.clusterId, options.firstPartitionCount, options.partitions),
    query: (rpc, request, requester) => queryCluster(rpc, request, context, requester),
    moveClock: (move, requester) => moveClock(move, context, requester),
    isFull: () => context.router.areAllFull,
    timers: options.timers,
    random: options.random ?? systemRandom,
    clock: options.clock,
    metrics: new GatewayMetrics(),
    cluster: options.cluster,
    workers: new LocalWorkers(options.clock),
    workerQueries: clusterWorkers(() => context, options.requests),
    commandTimeout: new SameDelay(options.commandTimeoutMs ?? COMMAND_TIMEOUT_MS, options.clock, options.timers),
    shutdownGraceMs: options.shutdownGraceMs ?? SHUTDOWN_GRACE_MS,
    shuttingDown,
    isMultiTenant: options.isMultiTenant ?? false,
    timeZone: options.timeZone ?? 'UTC',
    clockControl: options.clockControl,
    log: options.log,
    readModel: options.readModel,
    outcomeInLog: options.outcomeInLog,
    archive: options.archive,
    fleet: options.fleet,
    postRefresh: options.postRefresh,
    link: options.link,
  };
  return context;
}
