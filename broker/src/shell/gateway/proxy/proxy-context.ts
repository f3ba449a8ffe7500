/** Builds the service layer of a proxy on the clusters of its fleet. */

import { CommandsService, type PinClockResponse } from '@millrace/proto/v1/commands';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { ReadModel } from '../../downstream/read-model/queries.ts';
import { createControlledClock } from '../../platform/controlled-clock.ts';
import { SameDelay } from '../../platform/same-delay.ts';
import { createSharedAbort } from '../../platform/shared-abort.ts';
import { applyMove } from '../service/admin/clock-move.ts';
import { CanceledJobs } from '../service/context/canceled-jobs.ts';
import type { ClockControl, ClockMove, ServiceContext } from '../service/context/gateway-context.ts';
import { GatewayMetrics } from '../service/context/gateway-metrics.ts';
import { LocalWorkers } from '../service/context/local-workers.ts';
import type { Repairs } from '../service/context/repairs.ts';
import type { Requester, Submit } from '../service/context/submit.ts';
import { COMMAND_TIMEOUT_MS, SHUTDOWN_GRACE_MS } from '../service/create-context.ts';
import { operations } from '../service/operations/operations.ts';
import type { Refusal } from '../service/requests/refusal.ts';
import { changeEveryCluster, queryFleet } from './cluster-calls.ts';
import type { ProxyParts } from './cluster-route.ts';
import { ClusterSubmission } from './cluster-submission.ts';
import type { Clusters } from './clusters.ts';
import { proxyFleet } from './fleet-calls.ts';
import { fleetCancelFeed } from './fleet-cancel-feed.ts';
import { FleetClusters } from './fleet-clusters.ts';
import { fleetRefreshBoard } from './fleet-refresh-board.ts';
import { FleetTopology } from './fleet-topology.ts';
import { fleetWorkers } from './fleet-workers.ts';
import { withForeignClusters } from './foreign/foreign-routing.ts';
import { FleetJobs } from './jobs/fleet-jobs.ts';
import { fleetQueries } from './queries/fleet-queries.ts';
import type { KeyedCallParts } from './routing-keys/keyed-call.ts';
import type { Seed } from './seeds.ts';

export interface ProxyContext extends ServiceContext, Pick<KeyedCallParts, 'searches'> {
  readonly clusters: FleetClusters;
  readonly cluster: FleetTopology;
}

export interface ProxyOptions extends ProxyParts {
  readonly seeds: readonly Seed[];
  readonly isMultiTenant: boolean;
  readonly timeZone: string;
}

/** A proxy without its ports. */
export interface ProxyService {
  readonly context: ProxyContext;
  readonly readModel: ReadModel;
  /** Has the signal {@link ServiceContext.shuttingDown}. */
  readonly shuttingDown: AbortController;
  /** Gives back the jobs that it holds, and closes the connections to the clusters. Call it after the ports have closed. */
  close(): Promise<void>;
}

export function openProxyService(options: ProxyOptions): ProxyService {
  const { clock, timers, random, log, isMultiTenant } = options;
  const shuttingDown = createSharedAbort();
  const metrics = new GatewayMetrics();
  const clusters = new FleetClusters(options.seeds, options);
  const topology = new FleetTopology(clusters, timers);
  const jobs = new FleetJobs({ clusters, timers, random, clock, metrics, log });
  const { readModel, repairs } = fleetQueries(clusters, { timers, metrics, shuttingDown: shuttingDown.signal });
  // The proxy follows the moves of the test clock that it passes on, so that expressions which it evaluates itself see them.
  const ownClock = createControlledClock(clock);
  const workers = new LocalWorkers(ownClock);
  const submit: Submit = (rpc, request, caller, index) => {
    if (rpc.operation === operations.resolveIncident) jobs.endIdleOffers();
    new ClusterSubmission(rpc, context, request, caller, index).start();
  };
  const startBatch: Repairs['startBatch'] = (head, ...rest) => {
    if (head.operationType === 'RESOLVE_INCIDENT') jobs.endIdleOffers();
    return repairs.startBatch(head, ...rest);
  };
  const context: ProxyContext = {
    clusters,
    cluster: topology,
    searches: new Map(),
    submit: withForeignClusters(submit, { clusters, timers, clock, metrics }),
    jobSources: jobs,
    canceledJobs: new CanceledJobs(fleetCancelFeed(clusters, timers), clock),
    repairs: { ...repairs, startBatch },
    workers,
    workerQueries: fleetWorkers(clusters, workers),
    fleet: proxyFleet(clusters),
    postRefresh: fleetRefreshBoard(clusters),
    readModel: () => readModel,
    moveClock: (move, requester) => moveClocks(clusters, ownClock, move, requester),
    query: (rpc, request, requester) => queryFleet(rpc, request, clusters, requester),
    // A proxy is never overloaded as a whole: each cluster refuses commands by itself.
    isFull: () => false,
    timers,
    random,
    clock: ownClock,
    metrics,
    commandTimeout: new SameDelay(COMMAND_TIMEOUT_MS, clock, timers),
    shutdownGraceMs: SHUTDOWN_GRACE_MS,
    shuttingDown: shuttingDown.signal,
    isMultiTenant,
    timeZone: options.timeZone,
    log,
  };
  return {
    context,
    readModel,
    shuttingDown,
    async close() {
      shuttingDown.abort();
      await jobs.close();
      topology.close();
      clusters.close();
    },
  };
}

async function moveClocks(
  clusters: Clusters,
  own: ClockControl,
  move: ClockMove,
  { caller }: Requester,
): Promise<PinClockResponse | Refusal> {
  const moved = await changeEveryCluster<PinClockResponse>(clusters, ({ channel }) => {
    if (move.kind === 'PIN') return channel.call(CommandsService.pinClock, { timeMs: BigInt(move.atMs) }, { caller });
    if (move.kind === 'ADVANCE') return channel.call(CommandsService.advanceClock, { durationMs: BigInt(move.byMs) }, { caller });
    return channel.call(CommandsService.resetClock, {}, { caller });
  });
  if (isProblem<Refusal>(moved)) return moved;
  applyMove(own, move);
  return { timeMs: moved[0]?.timeMs ?? 0n, positions: moved.flatMap(({ positions }) => positions) };
}
