/** The types with which a command is submitted to a gateway and answered. `dispatch/submission.ts` routes it from there. */
import type { Claim } from '../../../../core/protocol/claim.ts';
import type { Caller } from '../authorization/caller.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { CommandRpc } from './command-rpc.ts';
import type { GatewayContext } from './gateway-context.ts';

/** Who gives a command. */
export interface Requester {
  /** Undefined: the broker does not ask who calls, or the permission was checked before. */
  readonly caller?: Caller | undefined;
  /** The name that the log keeps with the command, where there is no `caller`. */
  readonly actor?: string | undefined;
}

/** What goes with a command to its target. */
export interface ForwardOptions extends Requester {
  /** What a proxy asserts about the command's id or correlation key, such as that no cluster which formerly owned it still holds it. */
  readonly claim?: Claim | undefined;
  /** The request as its client has encoded it. A proxy passes that on, unless a definition key in it differs in the cluster. */
  readonly requestBytes?: Buffer | undefined;
  /** Whether the caller has stopped waiting. The command then goes to no further target. */
  readonly isOver?: boolean;
}

/** Gets the one answer to a command. A refusal with `isUnwritten` has certainly changed nothing. */
export type Answered<Response> = (result: Response | Refusal, written: WrittenCommand | undefined) => void;

/** Who gives a command, and where its answer goes. */
export interface CommandCaller<Response> extends ForwardOptions {
  /** Whether a proxy or another cluster has chosen this cluster. */
  readonly isForwarded?: boolean;
  /** Called when the command is valid, with the longest time until the answer, ms. */
  waits?(timeoutMs: number): void;
  /** Called once for each command. `written` says where it is in the log. `index`: its place in a batch, if any. */
  answer(result: Response | Refusal, written: WrittenCommand | undefined, index: number | undefined): void;
}

/** The position of a command in the log of a partition. */
export interface WrittenCommand {
  /** As in the upper bits of keys. */
  readonly partitionNumber: number;
  readonly position: number;
}

/**
 * Runs a request wherever its operation is routed to. `index`: its place in a batch, which has one time-out and is
 * counted once for all its commands; see `CommandBatch`.
 */
export type Submit = <Request, Response>(
  rpc: CommandRpc<Request, Response>,
  request: Request,
  caller: CommandCaller<Response>,
  index?: number,
) => void;

/** Submits a command, and resolves with its response or its refusal. */
export function submitCommand<Request, Response>(
  rpc: CommandRpc<Request, Response>,
  request: Request,
  context: Pick<GatewayContext, 'submit'>,
  { caller, actor }: Requester = {},
): Promise<Response | Refusal> {
  return new Promise((resolve) => context.submit(rpc, request, { caller, actor, answer: resolve }));
}
