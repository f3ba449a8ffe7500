/**
 * Prints the clusters of a fleet (the clusters behind one proxy) as a table. The home is the cluster that takes deployments and changes the
 * list of clusters. A foreign cluster speaks only Zeebe's protocol. A lost one is one that an operator has declared gone.
 */
import type { FleetCluster, FleetState } from '@millrace/client';
import { print, printError, printTable } from '../output.ts';
import { count } from '../queries/text.ts';

export const NO_FLEET = "this cluster is in no fleet: 'millrace proxy --clusters ADDRESS,ADDRESS' founds one";

/**
 * The work that remains in a cluster, such as `3 instances, 1 message` or `nothing`. Undefined if the cluster has not reported it, or if it
 * reports nothing while some partitions do not answer.
 */
export function describeLeft({ report }: FleetCluster): string | undefined {
  if (report === undefined) return undefined;
  const { instances, messages, ids, deliveries, batchOperations, startTimers } = report.left;
  const parts = [
    count(instances, 'instance'),
    count(messages, 'message'),
    count(ids, 'request id'),
    `${deliveries} to deliver`,
    count(batchOperations, 'batch operation'),
    count(startTimers, 'start timer'),
  ].filter((part) => !part.startsWith('0 '));
  if (report.silentPartitions.length === 0) return parts.join(', ') || 'nothing';
  return parts.length === 0 ? undefined : `at least ${parts.join(', ')}`;
}

export function healthOf({ reachable, report, problems }: FleetCluster): string {
  // A report means that the cluster answers, but with other data than the fleet's list expects, as after a restore.
  if (reachable === false) return report === undefined ? 'unreachable' : 'not accepted';
  if (problems.length > 0 || (report?.silentPartitions.length ?? 0) > 0) return 'unhealthy';
  return report?.behind === true ? 'catching up' : 'healthy';
}

/** What is wrong with a cluster, and what to do. A lost cluster has no faults, because the fleet no longer waits for it. */
function faultsOf({ clusterId, state, reachable, problems, report, addresses }: FleetCluster): readonly string[] {
  if (state === 'lost') return [];
  const status = `millrace status --address ${addresses.join(',')}`;
  const silent = report?.silentPartitions ?? [];
  const faults = problems.map((problem) =>
    problem.toLowerCase().startsWith(`cluster ${clusterId} `) ? problem : `cluster ${clusterId}: ${problem}`,
  );
  if (silent.length > 0) faults.push(`cluster ${clusterId} has partitions that do not answer: ${silent.join(', ')}. See '${status}'`);
  if (reachable === false)
    faults.push(
      `The instances of cluster ${clusterId} wait for it. See '${status}'; if you cannot wait, promote its standby ('millrace help admin promote'). Only if it is gone for good, see 'millrace help clusters lost'`,
    );
  return faults;
}

/** Prints one line for each cluster, and what is wrong on standard error. Returns whether all is well. */
export function printClusters(fleet: FleetState): boolean {
  const rows = fleet.clusters.map((cluster) => {
    const { clusterId, state, foreign, site, weight, share, report, addresses } = cluster;
    return [
      String(clusterId),
      [state, ...(clusterId === fleet.homeId ? ['home'] : []), ...(foreign ? ['foreign'] : [])].join(', '),
      healthOf(cluster),
      site || '-',
      String(weight),
      share === undefined ? '-' : `${Math.round(share * 100)}%`,
      report === undefined ? '-' : report.instancesPerSecond.toFixed(1),
      report === undefined ? '-' : String(report.backlog),
      describeLeft(cluster) ?? 'unknown',
      addresses.join(','),
    ];
  });
  printTable(['ID', 'STATE', 'HEALTH', 'SITE', 'WEIGHT', 'SHARE', 'STARTS/S', 'BACKLOG', 'LEFT', 'ADDRESSES'], rows);
  for (const cluster of fleet.clusters)
    if (cluster.state === 'draining' && describeLeft(cluster) === 'nothing') print(drainedText(cluster.clusterId));
  for (const cluster of fleet.clusters) if (cluster.state === 'lost') printIfBack(cluster);
  return printFaults(fleet);
}

function printIfBack({ clusterId, reachable, report, problems }: FleetCluster): void {
  if (reachable !== true && report === undefined) return;
  const remedy =
    reachable === false
      ? problems.join('; ')
      : `'millrace clusters activate ${clusterId}' takes it back. Until then, messages do not reach its instances`;
  print(`cluster ${clusterId} is declared lost, but answers: ${remedy}`);
}

/** Prints what is wrong on standard error. Returns whether all is well. */
export function printFaults({ clusters }: FleetState): boolean {
  const faults = clusters.flatMap(faultsOf);
  for (const fault of faults) printError(fault);
  return faults.length === 0;
}

export function drainedText(clusterId: number): string {
  return `cluster ${clusterId} is drained: 'millrace clusters remove ${clusterId}' takes it out of the list`;
}
