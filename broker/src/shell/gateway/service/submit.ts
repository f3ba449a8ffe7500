/**
 * The one way of a command to a partition: routing, permission, tenants, actor, time-out, fail-over and redirects.
 * Each command is answered exactly once: with the result, a refusal or a time-out.
 */

import { type Claim, withClaim } from '../../../core/protocol/claim.ts';
import { clusterOfKey, partitionOfKey } from '../../../core/protocol/key.ts';
import { reasonOfRecord, withoutMoveRemark } from '../../../core/protocol/legacy-texts.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { status } from '../../../core/protocol/status.ts';
import { FLEET_LEVEL } from '../../../core/protocol/values/fleet.ts';
import type { Answer, Partition } from '../../partition/replica/partition.ts';
import type { Cancel } from '../../platform/timers.ts';
import type { Caller } from './authorization/caller.ts';
import { limitedToTenants, refusalOfTarget } from './authorization/command-limits.ts';
import type { CommandRpc } from './command-rpc.ts';
import type { GatewayContext } from './gateway-context.ts';
import { hasCaughtUp } from './late-definitions.ts';
import { followKeys, followsMoves, keysOf } from './moved-keys.ts';
import type { Operation } from './operations.ts';
import { followRedirections, isRedirection } from './redirects.ts';
import { type Refusal, recordOrRefusal, refuse } from './refusal.ts';
import { durationMs } from './request-fields.ts';

/** Who gives a command. */
export interface Requester {
  /** Undefined: the broker does not ask who calls, or the permission was checked before. */
  readonly caller?: Caller | undefined;
  /** The name that the log keeps with the command, where there is no `caller`. */
  readonly actor?: string | undefined;
}

/** Who gives a command, and where its answer goes. */
export interface CommandCaller<Response> extends Requester {
  /** What a proxy knows about the text of the command. */
  readonly claim?: Claim | undefined;
  /** The request as its gRPC message, if it has come as one. A proxy passes that on. */
  readonly requestBytes?: Buffer | undefined;
  /** Whether a batch has stopped waiting. Its commands are then not repeated. */
  readonly isOver?: boolean;
  /** Called when the command is valid, with the longest time until the answer, ms. */
  waits?(timeoutMs: number): void;
  /** Called once for each command. `written` says where it is in the log. `index`: see {@link Submit}. */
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

/** Counts a command for the `rates` of `--access`. Returns a refusal if it exceeds one. */
export function tooFast({ operation }: { readonly operation: Operation }, request: unknown, { caller }: Requester): Refusal | undefined {
  return caller?.rates?.spend(caller, operation, request);
}

const LATE_REASON = 'the partition has not received the latest deployments yet: repeat the call';

/** One command on its way to a partition of this cluster. */
export class Submission<Request, Response> {
  readonly #rpc: CommandRpc<Request, Response>;
  readonly #context: GatewayContext;
  /** Its keys change when their instance has moved. */
  #request: Request;
  readonly #caller: CommandCaller<Response>;
  readonly #index: number | undefined;
  #startedMs = 0;
  #cancelTimeout: Cancel | undefined;
  #abort: AbortController | undefined;
  #isAnswered = false;
  /** Whether any partition can process the command. */
  #isMovable = false;
  #triesLeft = 1;
  /** Whether the command has waited for late definitions. */
  #hasWaited = false;
  /** The partitions that did not take the command. Undefined until one does not. */
  #tried: Partition[] | undefined;

  constructor(
    rpc: CommandRpc<Request, Response>,
    context: GatewayContext,
    request: Request,
    caller: CommandCaller<Response>,
    index: number | undefined,
  ) {
    this.#rpc = rpc;
    this.#context = context;
    this.#request = request;
    this.#caller = caller;
    this.#index = index;
  }

  start(): void {
    if (this.#index === undefined) this.#startedMs = this.#context.clock.monotonicMs();
    const refusal = tooFast(this.#rpc, this.#request, this.#caller);
    if (refusal === undefined) this.#submit();
    else this.#end(refusal, undefined);
  }

  #submit(): void {
    const prepared = this.#rpc.prepare(this.#request, this.#context);
    if (isProblem(prepared)) return this.#refuseUnsent(prepared);
    const partition = this.#route();
    if (isProblem(partition)) return this.#refuseUnsent({ ...partition, isUnwritten: true });
    this.#startTimeout();
    const { caller, actor, claim } = this.#caller;
    const command = claim === undefined ? prepared : withClaim(prepared, claim);
    if (caller === undefined) this.#try(withActor(command, actor), partition);
    else this.#authorize(command, partition, caller);
  }

  /** Returns the partition that is asked first. */
  #route(): Partition | Refusal {
    const { router } = this.#context;
    const { operation, keyOf, textOf } = this.#rpc;
    if (keyOf !== undefined) return router.ofKey(keyOf(this.#request));
    if (operation.routing === 'home') return router.deployment();
    if (operation.routing === 'all')
      return router.all[this.#index ?? -1] ?? refuse(status.INTERNAL, 'internal error: a command for all partitions needs submitAll');
    const text = textOf?.(this.#request) ?? '';
    if (operation.routing === 'text' || text !== '') return router.ofText(text);
    this.#isMovable = true;
    this.#triesLeft = router.partitions.stayingCount;
    return router.next();
  }

  #startTimeout(): void {
    if (this.#index === undefined && this.#cancelTimeout === undefined) this.#scheduleTimeout();
  }

  #scheduleTimeout(): void {
    const { commandTimeout, timers } = this.#context;
    const resultTimeout = this.#rpc.resultTimeoutOf?.(this.#request);
    // The partition is told to stop waiting for the result when the time is over.
    if (resultTimeout !== undefined) this.#abort = new AbortController();
    const timeoutMs = resultTimeout !== undefined && resultTimeout > 0n ? durationMs(resultTimeout) : commandTimeout.delayMs;
    const expire = (): void => this.#expire(timeoutMs);
    this.#cancelTimeout = timeoutMs === commandTimeout.delayMs ? commandTimeout.schedule(expire) : timers.schedule(timeoutMs, expire);
    this.#caller.waits?.(timeoutMs);
  }

  #authorize(prepared: AnyCommand, partition: Partition, caller: Caller): void {
    const { refusal, tenantIds, limits, actor } = caller.grant(this.#rpc.permissionOf?.(this.#request) ?? this.#rpc.operation);
    if (refusal !== undefined) return this.#end(refusal, undefined);
    const command = withActor(prepared, actor);
    if (limits === undefined) return this.#try(command, partition);
    if (tenantIds === undefined)
      return void refusalOfTarget({ partition, command }, limits, this.#context.readModel?.()).then((denied) => {
        if (this.#isOver) return;
        if (denied === undefined) this.#try(command, partition);
        else this.#end(denied, undefined);
      });
    const limited = limitedToTenants(command, tenantIds, this.#rpc.name);
    if (isProblem(limited)) this.#end(limited, undefined);
    else this.#try(limited, partition);
  }

  get #isOver(): boolean {
    return this.#isAnswered || this.#caller.isOver === true;
  }

  #try(command: AnyCommand, partition: Partition): void {
    this.#triesLeft--;
    this.#send(command, partition).then(
      (answer) => this.#receive(command, partition, answer),
      (bug: unknown) => this.#receive(command, partition, { kind: 'unavailable', reason: String(bug), written: 'unknown' }),
    );
  }

  #send(command: AnyCommand, partition: Partition): Promise<Answer> {
    return partition.submit(command, {
      exempt: this.#rpc.operation.endsWork,
      waitsForLeader: this.#triesLeft <= 0,
      signal: this.#abort?.signal,
    });
  }

  #receive(command: AnyCommand, partition: Partition, answer: Answer): void {
    if (this.#isOver) return;
    if (isRedirection(answer)) return this.#redirect(command, partition, answer);
    const other = this.#isMovable ? this.#failOver(partition, answer) : undefined;
    if (other !== undefined) return this.#try(command, other);
    if (this.#waitsForDefinitions(command, partition, answer)) return;
    const written = answer.kind === 'record' ? { partitionNumber: partition.number, position: answer.position } : undefined;
    const missed = withoutRemark(answer);
    if (missed === undefined) this.#end(this.#result(partition, answer), written);
    else void this.#follow(this.#result(partition, missed), written);
  }

  /** Keys of a partition that is gone, or of several partitions, may be former keys of one instance. */
  #refuseUnsent(refusal: Refusal): void {
    const { router, cluster } = this.#context;
    const key = this.#rpc.keyOf?.(this.#request) ?? 0n;
    const canMove = partitionOfKey(key) > 0 && (cluster.upgrade?.level ?? 0) >= FLEET_LEVEL && followsMoves(this.#rpc.operation);
    if (canMove && (isProblem(router.ofKey(key)) || new Set(keysOf(this.#request, key).map(partitionOfKey)).size > 1))
      void this.#follow(refusal, undefined);
    else this.#end(refusal, undefined);
  }

  /** Repeats the command where its instance runs now. `missed` is the answer if it has not moved. */
  async #follow(missed: Response | Refusal, written: WrittenCommand | undefined): Promise<void> {
    const { repairs, timers, link, cluster } = this.#context;
    const { keyOf } = this.#rpc;
    if (keyOf === undefined) return this.#end(missed, written);
    this.#startTimeout();
    const found = await followKeys(this.#request, keyOf(this.#request), { locate: repairs.locate, timers, isOver: () => this.#isOver });
    if (this.#isOver) return;
    if (isProblem<Refusal>(found)) return this.#end(found, undefined);
    const request = found?.request ?? this.#request;
    const clusterId = clusterOfKey(keyOf(request));
    // A query with an old key answers with the keys of the target, so these work here, too.
    const isAbroad = clusterId !== cluster.clusterId && (await link?.moved.others())?.some(([id]) => id === clusterId) === true;
    // With the same keys, only a command that has met a frozen instance can get another answer.
    if (!isAbroad && (found === undefined || (request === this.#request && written === undefined))) return this.#end(missed, written);
    this.#request = request;
    if (link === undefined || clusterId === cluster.clusterId) return this.#submit();
    const [result, there] = await link.moved.forward(clusterId, this.#rpc, request, this.#caller);
    if (!this.#isOver) this.#end(result, there);
  }

  #redirect(command: AnyCommand, partition: Partition, answer: Answer): void {
    const send = (next: Partition): Promise<Answer> => this.#send(command, next);
    const final = followRedirections({ partition, answer }, this.#context, send, () => this.#isOver);
    void final.then((answered) => this.#receive(command, answered.partition, answered.answer));
  }

  /** A command that is bound to its partition is tried once more when that has all definitions. */
  #waitsForDefinitions(command: AnyCommand, partition: Partition, answer: Answer): boolean {
    if (this.#isMovable || this.#hasWaited || this.#rpc.operation.routing !== 'anywhere' || !lacksDefinition(answer)) return false;
    const { router, timers } = this.#context;
    const deployment = router.deployment();
    if (isProblem(deployment) || deployment === partition) return false;
    this.#hasWaited = true;
    void hasCaughtUp(partition, deployment, timers, () => this.#isOver).then((isThere) => {
      if (this.#isOver) return;
      if (isThere) this.#try(command, partition);
      else this.#receive(command, partition, { kind: 'unavailable', reason: LATE_REASON, written: 'no' });
    });
    return true;
  }

  /** Returns the partition that gets the command after this answer; undefined if the answer is final. */
  #failOver(partition: Partition, answer: Answer): Partition | undefined {
    const isMissing = lacksDefinition(answer);
    if (!isMissing && !isNotWritten(answer)) return undefined;
    const { router } = this.#context;
    this.#tried = [...(this.#tried ?? []), partition];
    if (!isMissing) return this.#triesLeft > 0 ? router.untried(this.#tried) : undefined;
    // A partition that was unavailable may not have received the definition yet.
    const deployment = router.deployment();
    return isProblem(deployment) || deployment === partition ? undefined : deployment;
  }

  #result(partition: Partition, answer: Answer): Response | Refusal {
    if (answer.kind === 'record' && answer.record.recordType === 'COMMAND_REJECTION' && this.#rpc.rejected !== undefined)
      return this.#rpc.rejected(answer.record);
    const record = recordOrRefusal(answer);
    if (isProblem(record)) return isNotWritten(answer) ? { ...record, isUnwritten: true } : record;
    try {
      return this.#rpc.respond(record, partition, this.#context, this.#request, answer.kind === 'record' ? answer.position : 0);
    } catch (bug) {
      // The call fails, the process goes on.
      return refuse(status.INTERNAL, `internal error: the command took effect, but its response could not be written: ${String(bug)}`);
    }
  }

  #expire(timeoutMs: number): void {
    if (this.#isAnswered) return;
    this.#end(refuse(status.DEADLINE_EXCEEDED, `no answer within ${timeoutMs} ms; the command may still take effect`), undefined);
    this.#abort?.abort();
  }

  #end(result: Response | Refusal, written: WrittenCommand | undefined): void {
    this.#isAnswered = true;
    if (this.#index === undefined) {
      const { metrics, clock } = this.#context;
      this.#cancelTimeout?.();
      metrics.method(this.#rpc.name).ended(isProblem(result) ? result.code : status.OK, clock.monotonicMs() - this.#startedMs);
    }
    this.#caller.answer(result, written, this.#index);
  }
}

/** Of a rejection which says that the instance may have moved: the same without that remark. */
function withoutRemark(answer: Answer): Answer | undefined {
  if (answer.kind !== 'record' || answer.record.rejectionType !== 'NOT_FOUND') return undefined;
  const { record } = answer;
  if (reasonOfRecord(record)?.name !== 'MAY_HAVE_MOVED') return undefined;
  return { ...answer, record: { ...record, rejectionReason: withoutMoveRemark(record.rejectionReason), typedReason: undefined } };
}

function withActor(command: AnyCommand, actor: string | undefined): AnyCommand {
  return actor === undefined ? command : { ...command, actor };
}

function isNotWritten(answer: Answer): boolean {
  return answer.kind === 'exhausted' || (answer.kind === 'unavailable' && answer.written === 'no');
}

/**
 * Whether a rejection may mean that a definition is missing. EvaluateDecision then says
 * INVALID_ARGUMENT, all others say NOT_FOUND.
 */
function lacksDefinition(answer: Answer): boolean {
  if (answer.kind !== 'record' || answer.record.recordType !== 'COMMAND_REJECTION') return false;
  return answer.record.rejectionType === 'NOT_FOUND' || answer.record.valueType === 'DECISION_EVALUATION';
}
