/** Changes which brokers have the replicas of a partition, and adds partitions. */
import type { AddPartitionsRequest, AddPartitionsResponse, AddReplicaRequest, RemoveReplicaRequest } from '@millrace/proto/v1/admin';
import { partitionNumber } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { ChangeProblem, GatewayContext, ReplicaChanges } from '../context/gateway-context.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** Gives a broker a replica. DEADLINE_EXCEEDED means that the change goes on: repeat the call to wait. */
export function addReplica({ partitionId, nodeId }: AddReplicaRequest, context: GatewayContext): Promise<object | Refusal> {
  return changeReplica(partitionId, context, (changes, id) => changes.add(id, nodeId));
}

/** Takes a replica from a broker. Errors as of {@link addReplica}. */
export function removeReplica(
  { partitionId, nodeId, stayingMin }: RemoveReplicaRequest,
  context: GatewayContext,
): Promise<object | Refusal> {
  return changeReplica(partitionId, context, (changes, id) => changes.remove(id, nodeId, stayingMin));
}

async function changeReplica(
  named: number,
  { router, cluster: { replicaChanges } }: GatewayContext,
  change: (changes: ReplicaChanges, partitionId: number) => Promise<ChangeProblem | undefined>,
): Promise<object | Refusal> {
  const partition = router.named(named);
  if (partition === undefined) return refuse(status.NOT_FOUND, `there is no partition ${named}`);
  if (replicaChanges === undefined)
    return refuse(status.UNIMPLEMENTED, 'a single broker has all partitions: start it with --cluster-size and --contact-points');
  const problem = await change(replicaChanges, partition.id);
  return problem === undefined ? {} : refusalOf(problem);
}

/** Adds partitions until there are `partitionCount`. Errors as of {@link addReplica}. */
export async function addPartitions(
  { partitionCount, dryRun }: AddPartitionsRequest,
  { cluster }: GatewayContext,
): Promise<AddPartitionsResponse | Refusal> {
  const added = await cluster.addPartitions(partitionCount, dryRun);
  if (isProblem(added)) return refusalOf(added);
  return {
    added: added.map(({ partitionId, nodeIds }) => ({
      partitionId: partitionNumber(cluster.clusterId, partitionId),
      nodeIds: [...nodeIds],
    })),
  };
}

function refusalOf({ isGoingOn, problem }: ChangeProblem): Refusal {
  return refuse(isGoingOn ? status.DEADLINE_EXCEEDED : status.FAILED_PRECONDITION, problem);
}
