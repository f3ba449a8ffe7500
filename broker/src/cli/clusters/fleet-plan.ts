/**
 * Proposes changes that even out the utilization of a fleet of clusters: new weights, which set each cluster's share of new instances, and
 * moves of running instances.
 */

/** The measured load of a healthy cluster that is active or draining. `cpu`, `memory` and `disk` are utilizations from 0 to 1. */
export interface ClusterLoad {
  readonly clusterId: number;
  readonly isDraining: boolean;
  readonly weight: number;
  readonly instancesPerSecond: number;
  readonly backlog: number;
  /** Running ones, called ones included. */
  readonly instances: number;
  readonly cpu: number;
  readonly memory: number;
  readonly disk: number;
}

export interface FleetPlan {
  readonly weights: readonly { readonly clusterId: number; readonly from: number; readonly to: number; readonly reason: string }[];
  readonly moves: readonly { readonly from: number; readonly to: number; readonly instances: number; readonly reason: string }[];
  /** What weights and moves cannot fix. */
  readonly warnings: readonly string[];
}

/** At or above these utilizations, a cluster is short of the resource. */
const SHORT = { cpu: 0.85, memory: 0.8, disk: 0.9 } as const;
/** Below this load, CPU time says more about idle work than about capacity. */
const MEASURABLE = { cpu: 0.1, instancesPerSecond: 1 } as const;
/** A smaller difference in CPU is noise. */
const CPU_TOLERANCE = 0.15;
/** One plan changes a weight by at most this factor, because batching makes CPU time grow slower than the load. */
const WEIGHT_FACTOR_MAX = 2;
const WEIGHT_MAX = 1_000_000;
/** A cluster's surplus of instances is moved only if it is at least this fraction of its fair share, and at least this many instances. */
const SURPLUS_MIN = { part: 0.2, instances: 100 } as const;

/** Returns the resource that runs out first, and the part of it that is free. */
export function headroomOf(load: ClusterLoad): { readonly resource: keyof typeof SHORT; readonly free: number } {
  const resource = (['cpu', 'memory', 'disk'] as const).reduce((highest, one) => (load[one] > load[highest] ? one : highest));
  return { resource, free: 1 - load[resource] };
}

export function percent(part: number): string {
  return `${Math.round(part * 100)}%`;
}

/** An active cluster with the weight 0 is left as the operator has set it. */
export function planFleet(loads: readonly ClusterLoad[]): FleetPlan {
  const serving = loads.filter(({ isDraining, weight }) => !isDraining && weight > 0);
  const weights = proposedWeights(serving);
  const weighted = serving.map((load) => ({ ...load, weight: weights.find((one) => one.clusterId === load.clusterId)?.to ?? load.weight }));
  const isAllShort = serving.length > 0 && serving.every((load) => load.cpu >= SHORT.cpu || lackOfSpace(load) !== undefined);
  const draining = loads.filter(({ isDraining }) => isDraining);
  return {
    weights,
    moves: proposedMoves(weighted, draining),
    warnings: isAllShort ? ['every active cluster is short of CPU, memory or disk: add brokers, or a cluster'] : [],
  };
}

function lackOfSpace(load: ClusterLoad): string | undefined {
  const resource = (['memory', 'disk'] as const).find((one) => load[one] >= SHORT[one]);
  return resource && `its ${resource} is ${percent(load[resource])} full`;
}

/** Proposes weights in proportion to capacity, measured as instances started per CPU time. A cluster short of memory or disk is halved. */
function proposedWeights(loads: readonly ClusterLoad[]): FleetPlan['weights'] {
  const roomy = loads.filter((load) => lackOfSpace(load) === undefined);
  if (roomy.length === 0) return [];
  const measured = roomy.filter(({ instancesPerSecond }) => instancesPerSecond >= MEASURABLE.instancesPerSecond);
  const cpus = measured.map(({ cpu }) => Math.max(cpu, MEASURABLE.cpu));
  const isUneven = Math.max(...cpus) - Math.min(...cpus) >= CPU_TOLERANCE;
  const capacityOf = ({ instancesPerSecond, cpu }: ClusterLoad): number => instancesPerSecond / Math.max(cpu, MEASURABLE.cpu);
  const weightPerCapacity = sum(measured, ({ weight }) => weight) / sum(measured, capacityOf);
  return loads.flatMap((load) => {
    const { clusterId, weight: from, cpu, instancesPerSecond } = load;
    const lack = lackOfSpace(load);
    if (lack === undefined && !(isUneven && measured.includes(load))) return [];
    const wanted = lack === undefined ? capacityOf(load) * weightPerCapacity : 0;
    const to = Math.round(Math.min(Math.max(wanted, from / WEIGHT_FACTOR_MAX), from * WEIGHT_FACTOR_MAX, WEIGHT_MAX));
    const reason = lack ?? `it uses ${percent(cpu)} CPU for ${instancesPerSecond.toFixed(1)} starts/s`;
    return to === from ? [] : [{ clusterId, from, to, reason }];
  });
}

/** Proposes moves that distribute running instances by weight. The largest surplus fills the largest gap, which needs few moves. */
function proposedMoves(serving: readonly ClusterLoad[], draining: readonly ClusterLoad[]): FleetPlan['moves'] {
  const all = [...serving, ...draining];
  const perWeight = sum(all, ({ instances }) => instances) / sum(serving, ({ weight }) => weight);
  const shareOf = ({ isDraining, weight }: ClusterLoad): number => (isDraining ? 0 : Math.ceil(weight * perWeight));
  const surplusOf = (load: ClusterLoad): number => load.instances - shareOf(load);
  const gaps = serving.filter((load) => lackOfSpace(load) === undefined).map((load) => ({ to: load.clusterId, size: -surplusOf(load) }));
  const givers = serving.filter((load) => surplusOf(load) >= Math.max(SURPLUS_MIN.instances, shareOf(load) * SURPLUS_MIN.part));
  const moves: FleetPlan['moves'][number][] = [];
  for (const giver of [...draining, ...givers.sort((one, other) => surplusOf(other) - surplusOf(one))]) {
    const reason = giver.isDraining ? 'it is draining' : `its share by weight is ${shareOf(giver).toLocaleString('en-US')}`;
    let left = surplusOf(giver);
    for (const gap of gaps.sort((one, other) => other.size - one.size)) {
      const instances = Math.min(left, gap.size);
      if (instances <= 0) break;
      moves.push({ from: giver.clusterId, to: gap.to, instances, reason });
      gap.size -= instances;
      left -= instances;
    }
  }
  return moves;
}

function sum(loads: readonly ClusterLoad[], read: (load: ClusterLoad) => number): number {
  return loads.reduce((total, load) => total + read(load), 0);
}
