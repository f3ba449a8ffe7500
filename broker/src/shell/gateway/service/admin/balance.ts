/** Spreads the replicas evenly over the brokers: plans the changes, and carries them out one by one. */

import type { BalanceReplicasRequest, BalanceReplicasResponse } from '@millrace/proto/v1/admin';
import { NO_LOCATION } from '../../../../core/membership/properties.ts';
import { partitionNumber } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { sleep } from '../../../platform/timers.ts';
import { audit } from '../authorization/audit.ts';
import type { BrokerView, GatewayContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { type ClusterState, clusterState } from './cluster-state.ts';
import { type PlacedPartition, planReplicas, type ReplicaStep } from './replica-plan.ts';
import { addReplica, removeReplica } from './replicas.ts';

/** How often one change is waited for. Each wait takes up to a minute, and the change goes on between them. */
const WAITS_MAX = 20;
/**
 * Most plans that one call makes. The first can be outdated: a change of an interrupted call may still go on, and the brokers learn of each
 * other's replicas a moment late.
 */
const PLANS_MAX = 5;
/** Most polls until every partition has a leader. A leader may just be handing over. */
const LEADER_POLLS_MAX = 5;
/** Pause before the next plan or poll, in milliseconds. */
const PAUSE_MS = 1_000;

const STOPPED = refuse(status.UNAVAILABLE, 'balancing was stopped; run it again');

/** Who asks for the balancing, and follows it. */
export interface BalanceObserver extends Requester {
  /** After it aborts, no further step begins. */
  readonly signal: AbortSignal;
  report(progress: BalanceReplicasResponse): void;
}

/** Resolves with undefined when the replicas are spread evenly, or when all steps of a dry run were reported. */
export async function balanceReplicas(
  request: BalanceReplicasRequest,
  context: GatewayContext,
  observer: BalanceObserver,
): Promise<Refusal | undefined> {
  const denied = request.dryRun ? undefined : observer.caller?.grant(operations.moveReplicas).refusal;
  if (denied !== undefined) return denied;
  if (!request.dryRun) audit(context.log, operations.moveReplicas, observer.caller);
  for (let plans = 1; ; plans++) {
    const state = await ledState(context);
    const replicas = request.replicas ?? state.replicationFactor;
    const steps = planOf(state, replicas, request.withoutNodeIds);
    if (isProblem<Refusal>(steps)) return steps;
    const refusal = await runPlan({ steps, replicas, isDryRun: request.dryRun }, context, observer);
    if (refusal?.code !== status.FAILED_PRECONDITION || plans === PLANS_MAX) return refusal;
    observer.report({ step: undefined, refusal: refusal.problem });
    await sleep(context.timers, PAUSE_MS);
  }
}

interface Plan {
  readonly steps: readonly ReplicaStep[];
  /** Replicas that a partition must keep when it loses one. */
  readonly replicas: number;
  readonly isDryRun: boolean;
}

async function runPlan(
  { steps, replicas, isDryRun }: Plan,
  context: GatewayContext,
  observer: BalanceObserver,
): Promise<Refusal | undefined> {
  for (const [index, { change, partitionId: id, nodeId }] of steps.entries()) {
    if (observer.signal.aborted) return STOPPED;
    const place = { partitionId: partitionNumber(context.cluster.clusterId, id), nodeId };
    observer.report({ step: { number: index + 1, count: steps.length, removes: change === 'remove', ...place } });
    if (isDryRun) continue;
    const run = () => (change === 'add' ? addReplica(place, context) : removeReplica({ ...place, stayingMin: replicas }, context));
    const refusal = await untilInForce(run, observer.signal);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

async function untilInForce(change: () => Promise<object | Refusal>, signal: AbortSignal): Promise<Refusal | undefined> {
  for (let waits = 1; ; waits++) {
    const result = await change();
    if (!isProblem<Refusal>(result)) return undefined;
    if (result.code !== status.DEADLINE_EXCEEDED || waits === WAITS_MAX || signal.aborted) return result;
  }
}

async function ledState(context: GatewayContext): Promise<ClusterState> {
  for (let polls = 1; ; polls++) {
    const state = await clusterState(context.cluster);
    if (isLed(state) || polls === LEADER_POLLS_MAX) return state;
    await sleep(context.timers, PAUSE_MS);
  }
}

/** Whether every partition has a leader. */
function isLed({ brokers, partitionCount }: ClusterState): boolean {
  const led = new Set(brokers.flatMap(({ partitions }) => partitions.flatMap(({ id, role }) => (role === 'leader' ? id : []))));
  return led.size >= partitionCount;
}

function planOf(state: ClusterState, replicas: number, without: readonly number[]): readonly ReplicaStep[] | Refusal {
  const { brokers } = state;
  const unknown = without.find((nodeId) => !brokers.some((broker) => broker.nodeId === nodeId));
  if (unknown !== undefined) return refuse(status.INVALID_ARGUMENT, `there is no broker ${unknown}`);
  // Without this, a partition that has lost most of its replicas would be told to use empty data folders.
  if (!isLed(state))
    return refuse(
      status.FAILED_PRECONDITION,
      "not every partition has a leader, and only leaders can change replicas: 'millrace status' says what to do",
    );
  const usable = brokers.filter(({ nodeId, alive }) => alive && !without.includes(nodeId));
  if (replicas < 1) return refuse(status.INVALID_ARGUMENT, `--replicas ${replicas} is too small: a partition has at least one replica`);
  if (replicas > usable.length)
    return refuse(
      status.INVALID_ARGUMENT,
      `${replicas} replicas of a partition need as many brokers, and ${usable.length} are there: ${remedyFor(brokers)}`,
    );
  // Partitions beyond the count are still being added, which gives them their replicas.
  return planReplicas(
    placesOf(brokers).slice(0, state.partitionCount),
    usable.map(({ nodeId, location = NO_LOCATION }) => ({ nodeId, ...location })),
    replicas,
  );
}

/** The partitions with their brokers, ordered by id. */
function placesOf(brokers: readonly BrokerView[]): readonly PlacedPartition[] {
  const places = new Map<number, number[]>();
  for (const { nodeId, partitions } of brokers) for (const { id } of partitions) places.set(id, [...(places.get(id) ?? []), nodeId]);
  return [...places]
    .map(([partitionId, nodeIds]) => ({ partitionId, nodeIds }))
    .sort((left, right) => left.partitionId - right.partitionId);
}

/** What to do when there are too few brokers, although each partition has a leader. */
function remedyFor(brokers: readonly BrokerView[]): string {
  const down = brokers.flatMap(({ nodeId, alive }) => (alive ? [] : [nodeId]));
  if (down.length === 0) return 'start more brokers, or choose another number with --replicas';
  return `start broker ${down.join(', ')} again. If its data is lost, an empty data folder will do`;
}
