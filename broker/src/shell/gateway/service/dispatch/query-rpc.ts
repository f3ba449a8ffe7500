/** Runs a `QueryRpc` on the partitions of a cluster, and merges the answers of partitions or clusters. */
import { status } from '../../../../core/protocol/status.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { QueryRpc } from '../context/query-rpc.ts';
import type { Requester } from '../context/submit.ts';
import type { Coverage, Merge } from '../operations/merge.ts';
import type { Operation } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { answersOf, denialOf, gapsOf, type Replies } from '../routing/scatter.ts';
import { submitAll } from './command-batch.ts';

/** Runs a query at a broker: asks all partitions and merges their answers. */
export async function queryCluster<Request, Response extends object>(
  rpc: QueryRpc<Request, Response>,
  request: Request,
  context: GatewayContext,
  requester: Requester,
): Promise<Response | Refusal> {
  const refusal = rpc.check?.(request, requester);
  if (refusal !== undefined) return refusal;
  if ('answer' in rpc) return await rpc.answer(request, context, requester);
  const { answers, failures } = await submitAll<Request, Response>(rpc, request, context, requester);
  const naming = ({ id }: Partition, problem: string): string => `partition ${id}: ${problem}`;
  const named = failures.map((one) => ({ ...one, failure: { ...one.failure, problem: naming(one.target, one.failure.problem) } }));
  const gaps = gapsOf({ answers, failures: named }, naming);
  return merged(rpc.operation, { answers, failures }, 'partitions', gaps) ?? refuse(status.UNAVAILABLE, 'no partition is open yet');
}

/** Makes the response of a query by the merge rule of its operation. Undefined: no target could be asked. */
export function merged<Response>(
  { merge, isPartial }: Operation<'all', 'all', Merge<Response>>,
  replies: Replies<unknown, Response>,
  targets: Coverage['targets'],
  gaps: readonly string[],
): Response | Refusal | undefined {
  const answered = replies.answers.length;
  const refusal = isPartial && answered > 0 ? denialOf(replies) : replies.failures.find(({ wasAsked }) => wasAsked)?.failure;
  return refusal ?? (answered === 0 ? undefined : merge(answersOf(replies), { targets, answered, gaps }));
}
