/** A query that every partition or cluster answers in part. Its row in `operations.ts` says how the parts become one response. */

import type { Merge } from '../operations/merge.ts';
import type { Operation } from '../operations/operations.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { CommandSteps } from './command-rpc.ts';
import type { GatewayContext } from './gateway-context.ts';
import type { Requester } from './submit.ts';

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
