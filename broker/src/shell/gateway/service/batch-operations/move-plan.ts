/** Checks, before it begins, the plan of a batch operation that moves process instances to another cluster of the fleet. */

import { ClusterState, type ListClustersResponse } from '@millrace/proto/v1/fleet';
import { partitionNumber } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { MovePlan } from '../context/batch-types.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** Returns the numbers of the source's partitions, or why the move cannot begin. `ownId`: the cluster of a broker that is asked. */
export function sourcePartitions(plan: MovePlan, fleet: ListClustersResponse | undefined, ownId: number): readonly number[] | Refusal {
  const { sourceClusterId: from, targetClusterId: to, withMessages } = plan;
  if (from === undefined)
    return refuse(status.INVALID_ARGUMENT, "'plan.sourceClusterId' is missing: name the cluster that the instances leave");
  if (from === to) return refuse(status.INVALID_ARGUMENT, `cluster ${from} is both the source and the target: name another target`);
  if (fleet?.list === undefined) return precondition("this cluster is in no fleet: 'millrace proxy --clusters ADDRESS,ADDRESS' founds one");
  const source = member(fleet, from);
  if (isProblem(source)) return source;
  if (!fleet.fromProxy && from !== ownId)
    return precondition(`this is a broker of cluster ${ownId}: ask a proxy, or a broker of cluster ${from}`);
  if (withMessages === true && source.state !== ClusterState.CLUSTER_STATE_DRAINING)
    return precondition(`messages move only out of a draining cluster: run 'millrace clusters drain ${from}' first`);
  const refused = to === undefined ? undefined : refuseTarget(fleet, to);
  if (refused !== undefined) return refused;
  if (!fleet.list.clusters.some(({ id }) => id !== from && refuseTarget(fleet, id) === undefined))
    return precondition(`no cluster but ${from} is active, answers, and is not foreign: see 'millrace clusters'`);
  return Array.from({ length: source.partitionCount }, (_, index) => partitionNumber(from, index + 1));
}

function refuseTarget(fleet: ListClustersResponse, id: number): Refusal | undefined {
  const target = member(fleet, id);
  if (isProblem(target)) return target;
  if (target.state === ClusterState.CLUSTER_STATE_ACTIVE) return undefined;
  return precondition(
    `cluster ${id} is not active, so it takes no instances: name another target, or run 'millrace clusters activate ${id}'`,
  );
}

function member(
  { list, reports }: ListClustersResponse,
  id: number,
): { readonly state: ClusterState; readonly partitionCount: number } | Refusal {
  const clusters = list?.clusters ?? [];
  const entry = clusters.find((one) => one.id === id);
  if (entry === undefined)
    return refuse(status.NOT_FOUND, `there is no cluster ${id} in the list: use one of ${clusters.map((one) => one.id).join(', ')}`);
  if (entry.foreign) return precondition(`cluster ${id} is foreign, so no instance can move from it or to it: let its instances end there`);
  const report = reports.find(({ clusterId }) => clusterId === id);
  if (report === undefined) return refuse(status.UNAVAILABLE, `cluster ${id} does not answer: see 'millrace clusters'`);
  return { state: entry.state, partitionCount: report.partitionCount };
}

function precondition(problem: string): Refusal {
  return refuse(status.FAILED_PRECONDITION, problem);
}
