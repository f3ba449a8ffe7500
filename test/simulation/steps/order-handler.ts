/** One execution of the handler of an order, or of a child, in a worker. It enters what it does into the ledger. */
import { NonRetryable } from '../../../workers/src/job/errors.ts';
import type { Branches, DurableContext, RunningStep } from '../../../workers/src/steps/steps.ts';
import { pause, realTiming } from '../../../workers/src/time/timing.ts';
import { BAD_RELEASE, JOB_ATTEMPTS, type OrderLedger } from './order-ledger.ts';
import {
  type Calls,
  type Operands,
  type Operation,
  type OrderProgram,
  type Patch,
  patchId,
  perform,
  STAGES,
  type Step,
  scopesOf,
  WrappedError,
} from './order-program.ts';

export type OrderContext = DurableContext & Branches;
export type Release = 'old' | 'new' | 'bad';
/** An order has the empty scope. */
export type OrderInput = { readonly order: number; readonly scope: string; readonly given: number };

export const JOB_OPTIONS = { attempts: JOB_ATTEMPTS, backoff: { from: 200 }, onExhausted: 'fail' } as const;

export interface Host {
  readonly release: Release;
  readonly hasEdition: boolean;
  /** Called when the code of a step has begun. The process may die in it. */
  onStep(): void;
  /** Called when a step without an undo has run for all its time, and was not aborted. */
  onUnaborted(): void;
}

export class OrderHandler implements Calls {
  readonly #ctx: OrderContext;
  readonly #input: OrderInput;
  readonly #ledger: OrderLedger;
  readonly #host: Host;
  readonly #read = new Set<string>();
  /** How many operations had begun when the handler got each error. */
  readonly #begunAtError = new Map<unknown, number>();
  #begun = 0;

  constructor(ctx: OrderContext, input: OrderInput, ledger: OrderLedger, host: Host) {
    this.#ctx = ctx;
    this.#input = input;
    this.#ledger = ledger;
    this.#host = host;
  }

  async runOrder({ parts, badAt }: OrderProgram): Promise<object> {
    const isBad = this.#host.release === 'bad';
    let value: number;
    try {
      value = await perform({ kind: 'sequence', parts: isBad ? parts.slice(0, badAt) : parts }, 0, this);
    } catch (error) {
      const cause = error instanceof WrappedError ? 'wrapped failure' : 'failure';
      this.#ledger.interruptions += 1;
      this.#ledger.noteThrow({ cause, isAhead: this.#hasBegunAfter(error) });
      throw error;
    }
    if (!isBad) return { value };
    const isAhead = [...this.#ledger.confirmed].some((name) => !name.includes('/') && !this.#read.has(name));
    this.#ledger.noteThrow({ cause: 'bad release', isAhead });
    throw new TypeError(BAD_RELEASE);
  }

  async runChild({ calls }: OrderProgram): Promise<object> {
    const { scope, given } = this.#input;
    const value = await perform(calls.find((call) => scopesOf(call).includes(scope))?.child, given, this);
    this.#ledger.returned.add(scope);
    return { value };
  }

  begin(operation: Operation, given: number): Promise<unknown> {
    const ctx = this.#ctx;
    const { name } = operation;
    this.#begun += 1;
    if (operation.kind === 'sleep') return ctx.sleep(name, operation.ms);
    if (operation.kind === 'receive') return ctx.receive(name);
    if (operation.kind === 'step') return this.#step(operation, given);
    const inputs = scopesOf(operation).map((scope): OrderInput => ({ order: this.#input.order, scope, given }));
    return operation.kind === 'call'
      ? ctx.call(name, { job: 'child' }, inputs[0], JOB_OPTIONS)
      : ctx.callAll(name, 'child', inputs, JOB_OPTIONS);
  }

  onResult({ name }: Operation): void {
    this.#read.add(name);
    this.#ledger.confirmed.add(this.#input.scope + name);
  }

  onError(error: unknown, operation?: Operation): void {
    if (!this.#begunAtError.has(error)) this.#begunAtError.set(error, this.#begun);
    if (operation?.kind === 'step') this.#ledger.noteFailure(operation, this.#input.scope);
  }

  all(branches: readonly (() => Promise<number>)[], isNative: boolean): Promise<readonly number[]> {
    return isNative || !this.#host.hasEdition ? Promise.all(branches.map((branch) => branch())) : this.#ctx.all(branches);
  }

  async race(name: string, operands: Operands): Promise<{ winner: string; value: unknown }> {
    const won = await this.#ctx.race(operands);
    this.#ledger.noteWinner(name, won.winner);
    return won;
  }

  patched(patch: Patch): Promise<boolean> | boolean {
    const { name, key, oldStage } = patch;
    const stage = STAGES[oldStage + (this.#host.release === 'old' ? 0 : 1)];
    if (stage === 'absent' || stage === 'removed') return stage === 'removed';
    const answer = this.#ctx.patched(name, { ...(key !== undefined && { key }), deprecated: stage === 'deprecated' });
    if (stage !== 'asked') return answer.then(() => true);
    return answer.then((isNew) => {
      if (!isNew && oldStage > 0) this.#ledger.oldWays.add(patchId(patch));
      return isNew;
    });
  }

  #hasBegunAfter(error: unknown): boolean {
    return error instanceof WrappedError ? this.#hasBegunAfter(error.cause) : this.#begun > (this.#begunAtError.get(error) ?? 0);
  }

  #step(step: Step, given: number): Promise<unknown> {
    const { scope } = this.#input;
    const code = async ({ id, signal }: RunningStep): Promise<number> => {
      const result = this.#ledger.attempt(step, scope, id, given);
      this.#host.onStep();
      if (step.ms > 0) await pause(realTiming, result === undefined ? 20 : step.ms, signal);
      // As with a request whose effect has happened, but whose answer is slow.
      if (step.ms > 0) signal.throwIfAborted();
      if (step.ms > 0 && step.undo === undefined && scope === '') this.#host.onUnaborted();
      if (result === undefined) throw step.mode === 'refused' ? new NonRetryable('refused') : new Error('unavailable');
      return result;
    };
    const undo = async (result: unknown, { id }: RunningStep): Promise<void> => {
      const isUndone = this.#ledger.undo(step, scope, id, result);
      this.#host.onStep();
      if (!isUndone) throw new Error('unavailable');
    };
    const { attempts } = step;
    return this.#ctx.step(step.name, code, { ...(attempts && { attempts, backoff: { from: 100 } }), ...(step.undo && { undo }) });
  }
}
