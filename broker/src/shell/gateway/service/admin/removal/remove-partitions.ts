/** The operations on a removal of partitions. Any member passes them to the leader of partition 1. */
import type { RemovePartitionsRequest, RemovePartitionsResponse } from '@millrace/proto/v1/partitions';
import { isProblem } from '../../../../../core/protocol/problem.ts';
import { status } from '../../../../../core/protocol/status.ts';
import type { GatewayContext } from '../../context/gateway-context.ts';
import type { Requester } from '../../context/submit.ts';
import { operations } from '../../operations/operations.ts';
import { type Refusal, refuse } from '../../requests/refusal.ts';

/** Begins or changes a removal, and resolves with its progress. Without a request, it only reads that. */
export async function removePartitions(
  request: RemovePartitionsRequest | undefined,
  { cluster }: GatewayContext,
  { caller }: Requester,
): Promise<RemovePartitionsResponse | Refusal> {
  const grant = caller?.grant(operations.removePartitions);
  const answer = await cluster.partitionRemoval?.(
    request && {
      partitionCount: request.partitionCount,
      dropsHistory: request.dropHistory,
      allowsSignals: request.allowSignals,
      isDryRun: request.dryRun,
      actor: grant?.actor,
    },
  );
  if (answer === undefined) return refuse(status.UNIMPLEMENTED, 'the partitions of this gateway are fixed');
  if (isProblem(answer)) return refuse(status.UNAVAILABLE, `${answer.problem}: repeat the call`);
  const { progress, refusal } = answer;
  if (refusal !== undefined) return refuse(status.FAILED_PRECONDITION, refusal);
  if (progress === undefined) return { removal: undefined };
  const unmovable = progress.unmovable.map(({ key, reason }) => ({ processInstanceKey: BigInt(key), reason }));
  return { removal: { ...progress, waits: [...progress.waits], unmovable } };
}
