/**
 * `millrace clusters plan`: measures the load of the clusters, and proposes weights (shares of new instances) and moves of running
 * instances that even it out. With `--apply`, it carries them out.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { type Duration, type FleetCluster, type FleetClusterReport, type FleetState, parseDuration } from '@millrace/client';
import { BATCH_ITEMS_MAX } from '../../core/protocol/values/batch-operation.ts';
import type { ClientCommand, CommandCall } from '../client-command.ts';
import { UsageError } from '../exit.ts';
import { print, printError, printResult, printTable } from '../output.ts';
import { count } from '../queries/text.ts';
import { healthOf, NO_FLEET, printFaults } from './cluster-table.ts';
import { evacuate } from './evacuation.ts';
import { type ClusterLoad, type FleetPlan, headroomOf, percent, planFleet } from './fleet-plan.ts';
import { ALLOW_SIGNALS, isComplete, type MoveOutcome, moveRequest, printOutcome, runMove } from './move-run.ts';

/** Clusters measure their load once in this interval, ms. */
const SAMPLE_MS = 1_000;
const SAMPLES_MAX = 3_600;
const MEASURE_DEFAULT: Duration = '5s';

async function plan(call: CommandCall): Promise<boolean> {
  const { client, options, json } = call;
  const wanted = Math.ceil(parseDuration(options.text('measure') ?? MEASURE_DEFAULT) / SAMPLE_MS);
  if (wanted < 1 || wanted > SAMPLES_MAX) throw new UsageError(`--measure '${options.text('measure')}' is not from 1s to 1h`);
  let fleet = await client.listClusters();
  if (fleet.clusters.length === 0) throw new Error(NO_FLEET);
  const samples: FleetState[] = [];
  while (samples.length < wanted) {
    await wait(SAMPLE_MS);
    fleet = await client.listClusters();
    samples.push(fleet);
  }
  const loads = fleet.clusters.flatMap((cluster) => loadOf(cluster, samples) ?? []);
  const proposed = planFleet(loads);
  if (!json) printPlan(fleet, loads, proposed, options.isSet('apply'));
  const isWell = printFaults(fleet);
  // The others carry the load of a cluster that is down, so their figures are not the usual ones.
  if (!isWell && options.isSet('apply')) printError('Nothing was changed, because not all clusters are healthy.');
  const applied = isWell && options.isSet('apply') ? await apply(call, loads, proposed) : undefined;
  if (json) printResult({ clusters: loads.map((load) => ({ ...load, headroom: headroomOf(load) })), ...proposed, applied }, true);
  return isWell && (applied ?? []).every(isComplete);
}

/** Undefined for a cluster that takes no part in the plan. */
function loadOf(cluster: FleetCluster, samples: readonly FleetState[]): ClusterLoad | undefined {
  const { clusterId, state, weight, report } = cluster;
  if (report === undefined || healthOf(cluster) !== 'healthy' || (state !== 'active' && state !== 'draining')) return undefined;
  const reports = samples.flatMap(({ clusters }) => clusters.find((one) => one.clusterId === clusterId)?.report ?? []);
  const mean = (read: (one: FleetClusterReport) => number): number => reports.reduce((sum, one) => sum + read(one), 0) / reports.length;
  return {
    clusterId,
    isDraining: state === 'draining',
    weight,
    instancesPerSecond: mean(({ instancesPerSecond }) => instancesPerSecond),
    backlog: Math.round(mean(({ backlog }) => backlog)),
    instances: report.left.instances,
    cpu: mean(({ utilization }) => utilization.cpu),
    // The lowest sample includes the least uncollected garbage.
    memory: Math.min(...reports.map(({ utilization }) => utilization.memory)),
    disk: report.utilization.disk,
  };
}

const FIGURES: Readonly<Record<string, (load: ClusterLoad) => string>> = {
  'STARTS/S': ({ instancesPerSecond }) => instancesPerSecond.toFixed(1),
  BACKLOG: ({ backlog }) => backlog.toLocaleString('en-US'),
  INSTANCES: ({ instances }) => instances.toLocaleString('en-US'),
  CPU: ({ cpu }) => percent(cpu),
  MEMORY: ({ memory }) => percent(memory),
  DISK: ({ disk }) => percent(disk),
  HEADROOM: (load) => `${percent(headroomOf(load).free)} (${headroomOf(load).resource})`,
};

function printPlan(
  { clusters }: FleetState,
  loads: readonly ClusterLoad[],
  { weights, moves, warnings }: FleetPlan,
  applies: boolean,
): void {
  const rows = clusters.map((cluster) => {
    const { clusterId, state, foreign, weight } = cluster;
    const load = loads.find((one) => one.clusterId === clusterId);
    const states = [state, foreign ? 'foreign' : healthOf(cluster)].filter((word) => word !== 'healthy');
    return [String(clusterId), states.join(', '), String(weight), ...Object.values(FIGURES).map((figure) => (load ? figure(load) : '-'))];
  });
  printTable(['ID', 'STATE', 'WEIGHT', ...Object.keys(FIGURES)], rows);
  print('');
  for (const { clusterId, from, to, reason } of weights)
    print(`Change the weight of cluster ${clusterId} from ${from} to ${to}: ${reason}`);
  for (const { from, to, instances, reason } of moves)
    print(`Move ${count(instances, 'instance')} from cluster ${from} to cluster ${to}: ${reason}`);
  if (weights.length + moves.length === 0) print('No change of a weight and no move is proposed.');
  else if (!applies) print("Nothing was changed. 'millrace clusters plan --apply' measures again, and carries out its plan.");
  for (const warning of warnings) printError(`Warning: ${warning}`);
}

async function apply(call: CommandCall, loads: readonly ClusterLoad[], { weights, moves }: FleetPlan): Promise<readonly MoveOutcome[]> {
  for (const { clusterId, to: weight } of weights) {
    await call.client.setClusterWeight({ clusterId, weight });
    if (!call.json) print(`cluster ${clusterId} has the weight ${weight}`);
  }
  const outcomes: MoveOutcome[] = [];
  for (const load of loads)
    for await (const outcome of moveFrom(
      call,
      load,
      moves.filter(({ from }) => from === load.clusterId),
    )) {
      if (!call.json) printOutcome(outcome);
      outcomes.push(outcome);
      if (outcome.state !== 'COMPLETED') return outcomes;
    }
  return outcomes;
}

async function* moveFrom(call: CommandCall, source: ClusterLoad, moves: FleetPlan['moves']): AsyncGenerator<MoveOutcome> {
  if (moves.length === 0) return;
  const common = { sourceClusterId: source.clusterId, allowsSignals: call.options.isSet('allowSignals') };
  // The plan counts called instances too, but a move selects root instances, which take their called ones along. So scale the number.
  const roots = await call.client.batchOperations.count(moveRequest(common));
  const rootShare = roots === BATCH_ITEMS_MAX ? 1 : Math.min(1, roots / source.instances);
  // Instances with a business id are left out: the id determines their cluster.
  for (const { to, instances } of moves)
    yield await runMove(
      call,
      moveRequest({ ...common, targetClusterId: to }, { businessId: { $exists: false } }, Math.ceil(instances * rootShare)),
    );
  if (source.isDraining) yield await evacuate(call, source.clusterId);
}

export const planCommand: ClientCommand = {
  name: 'plan',
  description: 'show the load, backlog, state and headroom of each cluster, and propose weights and moves that even them out',
  options: [
    ['--apply', 'set the weights and move the instances'],
    ['--measure <duration>', `how long the load is measured; default ${MEASURE_DEFAULT}`],
    ALLOW_SIGNALS,
  ],
  run: plan,
};
