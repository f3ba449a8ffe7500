/** A query that every partition or cluster answers in part. Its row in `operations.ts` says how the parts become one response. */
import { status } from '../../../../core/protocol/status.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import type { CommandSteps } from '../context/command-rpc.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import type { Coverage, Merge } from '../operations/merge.ts';
import type { Operation } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { answersOf, denialOf, gapsOf, type Replies } from '../routing/scatter.ts';
import { submitAll } from './command-batch.ts';

/** The handler of a query. A cluster answers with a command that reads each partition, or with `answer`. */
export type QueryRpc<Request, Response> = {
  readonly operation: Operation<'all', 'all', Merge<Response>>;
  /** Its method in the generated service, which a proxy calls at each cluster. */
  readonly method: {
    readonly path: string;
    readonly requestSerialize: (request: Request) => Uint8Array;
    readonly responseDeserialize: (bytes: Buffer) => Response;
  };
  /** Refuses a request before any target is asked. */
  check?(request: Request, requester: Requester): Refusal | undefined;
} & (
  | CommandSteps<Request, Response>
  | { answer(request: Request, context: GatewayContext, requester: Requester): Promise<Response | Refusal> }
);

/** Runs a query over the partitions of a cluster, or over the clusters of a fleet. */
export type Query = <Request, Response extends object>(
  rpc: QueryRpc<Request, Response>,
  request: Request,
  requester: Requester,
) => Promise<Response | Refusal>;

/** The {@link Query} of a broker. */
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

/** Makes the response of a query as its row says. Undefined: no target could be asked. */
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
