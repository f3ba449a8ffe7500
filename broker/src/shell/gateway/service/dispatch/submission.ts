/**
 * The common path of every command to its target, which is a partition in a broker and a cluster in a proxy: rate, routing, time-out,
 * fail-over, moved keys and counting. Each command is answered exactly once: with the result, a refusal or a time-out.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Cancel } from '../../../platform/timers.ts';
import type { Caller } from '../authorization/caller.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { CommandCaller, ForwardOptions, WrittenCommand } from '../context/submit.ts';
import type { FleetRouting, Routing } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { durationMs } from '../requests/request-fields.ts';
import { followKeys } from '../routing/moved-keys.ts';

const NONE: readonly never[] = [];

/**
 * One command on its way. A subclass knows one kind of target: how to send to it, and how to find the one that issued a key, the owner of
 * an id or correlation key, any one, the home (which takes deployments), or all.
 */
export abstract class Submission<Request, Response, Target, Context extends ServiceContext> implements ForwardOptions {
  protected readonly rpc: CommandRpc<Request, Response>;
  protected readonly context: Context;
  /** Its keys change when their instance has moved. */
  protected request: Request;
  protected readonly asker: CommandCaller<Response>;
  /** Its place in a batch, which has one time-out and is counted once. Undefined for a single command. */
  protected readonly index: number | undefined;
  #startedMs = 0;
  #cancelTimeout: Cancel | undefined;
  #isAnswered = false;
  #hasMoved = false;
  #tried: readonly Target[] = NONE;

  constructor(
    rpc: CommandRpc<Request, Response>,
    context: Context,
    request: Request,
    asker: CommandCaller<Response>,
    index: number | undefined,
  ) {
    this.rpc = rpc;
    this.context = context;
    this.request = request;
    this.asker = asker;
    this.index = index;
  }

  get caller(): Caller | undefined {
    return this.asker.caller;
  }

  get actor(): string | undefined {
    return this.asker.actor;
  }

  get requestBytes(): Buffer | undefined {
    return this.#hasMoved ? undefined : this.asker.requestBytes;
  }

  get isOver(): boolean {
    return this.#isAnswered || this.asker.isOver === true;
  }

  start(): void {
    if (this.index === undefined) this.#startedMs = this.context.clock.monotonicMs();
    const { caller } = this.asker;
    const tooFast = caller?.rates?.spend(caller, this.rpc.operation, this.request);
    if (tooFast === undefined) this.submit();
    else this.end(tooFast, undefined);
  }

  /** Does what must come before a target is chosen, and calls {@link route}. */
  protected abstract submit(): void;
  protected abstract toIssuer(key: bigint): void;
  protected abstract toOwner(routingKey: string): void;
  protected abstract toAny(): void;
  protected abstract toHome(): void;
  protected abstract toAll(): void;
  /** Returns a target that may take a command which the `tried` ones have certainly not written. */
  protected abstract untried(tried: readonly Target[]): Target | undefined;
  /** Returns a target that may have the definition which the last of the `tried` ones lacks. */
  protected abstract withDefinitions(tried: readonly Target[]): Target | undefined;

  /** `routing` is the column of the operation's row for this kind of target. */
  protected route(routing: Routing | FleetRouting): void {
    const { keyOf, routingKeyOf } = this.rpc;
    if (keyOf !== undefined) return this.toIssuer(keyOf(this.request));
    if (routing === 'home') return this.toHome();
    if (routing === 'all') return this.toAll();
    const routingKey = routingKeyOf?.(this.request) ?? '';
    if (routing === 'routingKey' || routingKey !== '') this.toOwner(routingKey);
    else this.toAny();
  }

  /** The targets that did not take the command. */
  protected get tried(): readonly Target[] {
    return this.#tried;
  }

  /** For a command that any target can run, and that `target` has left undone. Returns the next one; undefined if there is none. */
  protected failOver(target: Target, cause: 'unwritten' | 'lacksDefinition'): Target | undefined {
    this.#tried = [...this.#tried, target];
    if (this.isOver) return undefined;
    return cause === 'unwritten' ? this.untried(this.#tried) : this.withDefinitions(this.#tried);
  }

  /**
   * Repeats the command where its instance runs now. `missed` is the answer if it has not moved. `ifUnknown` replaces the
   * refusal of a search that fails.
   */
  protected async follow(missed: Response | Refusal, written: WrittenCommand | undefined, ifUnknown?: Refusal): Promise<void> {
    const { repairs, timers, random } = this.context;
    const { keyOf } = this.rpc;
    if (keyOf === undefined) return this.end(missed, written);
    this.startTimeout();
    const found = await followKeys(this.request, keyOf(this.request), {
      locate: repairs.locate,
      timers,
      random,
      isOver: () => this.isOver,
    });
    if (this.isOver) return;
    if (isProblem<Refusal>(found)) return this.end(ifUnknown ?? found, undefined);
    const request = found?.request ?? this.request;
    // With unchanged keys, a repeat helps only if the command was written and met an instance that was frozen for a move.
    const isSame = found === undefined || (request === this.request && written === undefined);
    if (isSame && (await this.isAbroad?.(keyOf(request))) !== true) return this.end(missed, written);
    this.request = request;
    this.#hasMoved = true;
    this.toMoved(keyOf(request));
  }

  /** Whether a key is of another cluster, which none of these targets serves but {@link toMoved} can reach. */
  protected isAbroad?(key: bigint): Promise<boolean>;
  /** Sends the command with the keys that its instance has after a move. */
  protected abstract toMoved(key: bigint): void;

  /** A batch has one time-out for all its commands. */
  protected startTimeout(): void {
    if (this.index !== undefined || this.#cancelTimeout !== undefined) return;
    const { commandTimeout, timers } = this.context;
    const resultTimeout = this.rpc.resultTimeoutOf?.(this.request) ?? 0n;
    const timeoutMs = resultTimeout > 0n ? durationMs(resultTimeout) : commandTimeout.delayMs;
    const expire = (): void => this.expire(timeoutMs);
    this.#cancelTimeout = timeoutMs === commandTimeout.delayMs ? commandTimeout.schedule(expire) : timers.schedule(timeoutMs, expire);
    this.asker.waits?.(timeoutMs);
  }

  protected expire(timeoutMs: number): void {
    this.end(refuse(status.DEADLINE_EXCEEDED, `no answer within ${timeoutMs} ms; the command may still take effect`), undefined);
  }

  protected end(result: Response | Refusal, written: WrittenCommand | undefined): void {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    if (this.index === undefined) {
      const { metrics, clock } = this.context;
      this.#cancelTimeout?.();
      metrics.method(this.rpc.name).ended(isProblem<Refusal>(result) ? result.code : status.OK, clock.monotonicMs() - this.#startedMs);
    }
    this.asker.answer(result, written, this.index);
  }
}
