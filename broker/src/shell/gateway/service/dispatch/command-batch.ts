/** Submits many commands with one time-out. None waits for another, so they share batches of the log. */

import type { PositionToken } from '@millrace/proto/v1/position';
import { status } from '../../../../core/protocol/status.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import type { Cancel } from '../../../platform/timers.ts';
import type { Caller } from '../authorization/caller.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { GatewayContext, ServiceContext } from '../context/gateway-context.ts';
import type { CommandCaller, Requester, WrittenCommand } from '../context/submit.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { type Replies, scatter } from '../routing/scatter.ts';

const TIMED_OUT = refuse(status.DEADLINE_EXCEEDED, 'the command was not answered in time; it may still take effect');

/** Gets the result of each command, in the order in which they were added, and the last position of each partition. */
type BatchDone<Response> = (results: readonly (Response | Refusal)[], positions: PositionToken[]) => void;

/** A batch of `size` commands, each of which can fail on its own. It ends once: with the last answer, or at the time-out of the gateway. */
export class CommandBatch<Response> implements CommandCaller<Response> {
  readonly caller: Caller | undefined;
  readonly actor: string | undefined;
  isOver = false;
  readonly #context: ServiceContext;
  readonly #done: BatchDone<Response>;
  readonly #results: (Response | Refusal)[];
  readonly #positions = new Map<number, number>();
  readonly #cancelTimeout: Cancel;
  #added = 0;
  #unanswered: number;

  constructor(size: number, context: ServiceContext, requester: Requester, done: BatchDone<Response>) {
    this.caller = requester.caller;
    this.actor = requester.actor;
    this.#context = context;
    this.#done = done;
    this.#results = Array<Response | Refusal>(size).fill(TIMED_OUT);
    this.#unanswered = size;
    this.#cancelTimeout = context.commandTimeout.schedule(() => this.#end());
    if (size === 0) this.#end();
  }

  /** Submits the next command. */
  add<Request>(rpc: CommandRpc<Request, Response>, request: Request): void {
    if (!this.isOver) this.#context.submit(rpc, request, this, this.#added++);
  }

  /** Gives the next command this result, and writes nothing. */
  addRefused(refusal: Refusal): void {
    this.answer(refusal, undefined, this.#added++);
  }

  answer(result: Response | Refusal, written: WrittenCommand | undefined, index = 0): void {
    if (this.isOver) return;
    this.#results[index] = result;
    if (written !== undefined && written.position > (this.#positions.get(written.partitionNumber) ?? -1))
      this.#positions.set(written.partitionNumber, written.position);
    if (--this.#unanswered === 0) this.#end();
  }

  #end(): void {
    this.isOver = true;
    this.#cancelTimeout();
    this.#done(
      this.#results,
      [...this.#positions].map(([partitionId, position]) => ({ partitionId, position: BigInt(position) })),
    );
  }
}

/** Submits a command with the routing `all` to each partition, with one time-out for all. */
export function submitAll<Request, Response>(
  rpc: CommandRpc<Request, Response>,
  request: Request,
  context: GatewayContext,
  requester: Requester = {},
): Promise<Replies<Partition, Response>> {
  const { all } = context.router;
  const results = new Promise<readonly (Response | Refusal)[]>((resolve) => {
    const batch = new CommandBatch<Response>(all.length, context, requester, resolve);
    for (let count = 0; count < all.length; count++) batch.add(rpc, request);
  });
  return scatter<Partition, Response>(all, async (partition) => (await results)[all.indexOf(partition)] as Response | Refusal);
}
