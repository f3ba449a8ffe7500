/**
 * Ends the pause that a cluster is in after a restore. It first records in the archive (the continuous backup) that this cluster replaces
 * the one that the backup came from.
 */
import type { ResumeClusterResponse } from '@millrace/proto/v1/admin';
import { status } from '../../../../core/protocol/status.ts';
import { timeline } from '../../../../core/protocol/values/timeline.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { submitAll } from '../dispatch/command-batch.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

const resumePartition: CommandRpc<undefined, object> = {
  name: 'ResumeCluster',
  operation: operations.resumeCluster,
  prepare: () => ({ valueType: 'TIMELINE', intent: 'RESUME', key: -1, value: timeline.codec.initial }),
  respond: () => ({}),
};

/** Resolves when all partitions have resumed. After a refusal, those that could be reached have. */
export async function resumeCluster(context: GatewayContext, requester: Requester): Promise<ResumeClusterResponse | Refusal> {
  // A caller without the permission is refused below, and must change nothing before.
  const isAllowed = requester.caller?.grant(operations.resumeCluster).refusal === undefined;
  const rival = isAllowed ? await context.archive?.takeOver() : undefined;
  if (rival !== undefined) return refuse(status.FAILED_PRECONDITION, rival.problem);
  const [failed] = (await submitAll(resumePartition, undefined, context, requester)).failures;
  if (failed === undefined) return {};
  const { code, problem } = failed.failure;
  return refuse(code, `partition ${failed.target.id} may still be paused (${problem}): resume the cluster again`);
}
