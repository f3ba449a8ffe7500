/** One execution of the handler of an order, or of a child, in a worker. It enters what it does into the ledger. */
import { NonRetryable } from '../../../workers/src/job/errors.ts';
import type { Branches, DurableContext, RunningStep } from '../../../workers/src/steps/steps.ts';
import { pause, realTiming } from '../../../workers/src/time/timing.ts';
import { JOB_ATTEMPTS, type OrderLedger } from './order-ledger.ts';
import {
  type Calls,
  type Operands,
  type Operation,
  type OrderProgram,
  type Patch,
  perform,
  STAGES,
  type Step,
  scopesOf,
  WrappedError,
} from './order-program.ts';
import type { Moment } from './patch-oracle.ts';

export type OrderContext = DurableContext & Branches;
export type Release = 'old' | 'new' | 'bad';
/** An order has the empty scope. */
export type OrderInput = { readonly order: number; readonly scope: string; readonly given: number };

const BAD_RELEASE = 'a bad release';

export const JOB_OPTIONS = { attempts: JOB_ATTEMPTS, backoff: { from: 200 }, onExhausted: 'fail' } as const;

export interface Host {
  readonly release: Release;
  /** Called when the code of a step has begun. The process may die in it. */
  onStep(): void;
  /** Called before that, except for an undo. */
  onTry(name: string, signal: AbortSignal): void;
  note(moment: Moment): void;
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
    this.#ledger.noteThrow({ cause: 'bad release', isAhead, message: BAD_RELEASE });
    throw new TypeError(BAD_RELEASE);
  }

  async runChild({ calls }: OrderProgram): Promise<object> {
    const { scope, given } = this.#input;
    const value = await perform(calls.find((call) => scopesOf(call).includes(scope))?.child, given, this);
    this.#ledger.returned.add(scope);
    return { value };
  }

  begin(operation: Operation, given: number): Promise<unknown> {
    const name = operation.kind === 'receive' ? `receive:${operation.name}` : operation.name;
    const onEnd = (): void => this.#host.note({ kind: 'gets', name });
    this.#begun += 1;
    this.#host.note({ kind: 'asks', name });
    const result = this.#operate(operation, given);
    result.then(onEnd, onEnd);
    return result;
  }

  #operate(operation: Operation, given: number): Promise<unknown> {
    const ctx = this.#ctx;
    const { name } = operation;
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
    return isNative ? Promise.all(branches.map((branch) => branch())) : this.#ctx.all(branches);
  }

  async race(name: string, operands: Operands): Promise<{ winner: string; value: unknown }> {
    const { note } = this.#host;
    // The end of a function is an entry, unless it throws an error of its own.
    const ends = new Map<unknown, string>();
    const noted = (label: string, run: () => Promise<unknown>) => async (): Promise<unknown> => {
      const [end] = await Promise.allSettled([run()]);
      if (end.status === 'fulfilled' || !(end.reason instanceof WrappedError)) {
        note({ kind: 'asks', race: name, name: label });
        ends.set(end.status === 'fulfilled' ? label : end.reason, label);
      }
      if (end.status === 'rejected') throw end.reason;
      return end.value;
    };
    const onEnd = (end: unknown): void => (ends.has(end) ? note({ kind: 'gets', race: name, name: ends.get(end) ?? '' }) : undefined);
    const watched = Object.entries(operands).map(([label, one]) => [label, typeof one === 'function' ? noted(label, one) : one] as const);
    note({ kind: 'races', race: name });
    const race = this.#ctx.race(Object.fromEntries(watched));
    race.then(({ winner }) => onEnd(winner), onEnd);
    const won = await race;
    this.#ledger.noteWinner(name, won.winner);
    return won;
  }

  patched(patch: Patch): Promise<boolean> | boolean {
    const { name, key, oldStage } = patch;
    const stage = STAGES[oldStage + (this.#host.release === 'old' ? 0 : 1)] as (typeof STAGES)[number];
    const moment: Extract<Moment, { kind: 'passes' }> = { kind: 'passes', patch, stage };
    this.#host.note(moment);
    if (stage === 'absent' || stage === 'removed') return stage === 'removed';
    const answer = this.#ctx.patched(name, { ...(key !== undefined && { key }), deprecated: stage === 'deprecated' });
    return answer.then((isNew) => (moment.answer = isNew) || stage === 'deprecated');
  }

  #hasBegunAfter(error: unknown): boolean {
    return error instanceof WrappedError ? this.#hasBegunAfter(error.cause) : this.#begun > (this.#begunAtError.get(error) ?? 0);
  }

  #step(step: Step, given: number): Promise<unknown> {
    const { scope } = this.#input;
    const code = async ({ id, signal }: RunningStep): Promise<number> => {
      const result = this.#ledger.attempt(step, scope, id, given);
      this.#host.onTry(step.name, signal);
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
