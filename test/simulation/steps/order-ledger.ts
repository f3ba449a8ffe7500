/** The outside world of one order: a bank that counts each effect by its idempotency key. It never looks at a journal. */
import { type Effect, type Facts, resultOfStep } from './order-oracle.ts';
import type { Step } from './order-program.ts';

/** Those of each job, and so of each step that has none of its own. */
export const JOB_ATTEMPTS = 3;

/** How the handler of an order has thrown. A release whose timeout is too short counts as a bad one. */
export interface Throw {
  readonly cause: 'failure' | 'wrapped failure' | 'bad release';
  /** It began an operation after the failure, or it has left results unread. */
  readonly isAhead: boolean;
  /** That of a bad release's error. */
  readonly message?: string;
}

export interface Witness {
  tell(text: string): void;
  fail(problem: string): void;
  mark(name: string): void;
}

export class OrderLedger implements Facts {
  readonly effects = new Map<string, Effect>();
  readonly failures = new Map<string, number>();
  readonly winners = new Map<string, string>();
  /** The effects and other operations whose result a handler has got, in that order. */
  readonly confirmed = new Set<string>();
  /** The scopes whose handler has returned. */
  readonly returned = new Set<string>();
  /** Since the order's last start. */
  readonly throws: Throw[] = [];
  /** An incident has said of these steps that their effect may be left. */
  readonly inDoubt = new Set<string>();
  readonly #witness: Witness;
  readonly #jobIds = new Map<string, string>();
  readonly #effectIdsByKey = new Map<string, string>();
  readonly #keysByEffectId = new Map<string, string>();
  /** Those of effects before a fresh start. The bank would take a new effect with one of them for a repeat. */
  readonly #spentKeys = new Set<string>();
  #hasFailed = false;
  isRepaired = false;
  isCanceled = false;
  /** Crashes and ended attempts. Each may lose the record of one try of a step. */
  interruptions = 0;

  constructor(witness: Witness) {
    this.#witness = witness;
  }

  /** Whether the order has a reason to take its steps back. */
  get mayUndo(): boolean {
    return this.isCanceled || this.#hasFailed;
  }

  /** A handler runs from its top. Only a job that was undone, by a worker or by hand, may start afresh. */
  enter(scope: string, jobId: string): void {
    const isNew = (this.#jobIds.get(scope) ?? jobId) !== jobId;
    this.#jobIds.set(scope, jobId);
    if (!isNew || !this.#effectsIn(scope).some(({ name, undoKey }) => undoKey !== undefined || this.inDoubt.has(name))) return;
    for (const [effectId, { key }] of this.effects) if (effectId.startsWith(scope)) this.#spentKeys.add(key);
    this.#witness.mark(scope === '' ? 'fresh starts' : 'fresh starts of children');
    this.forget(scope);
  }

  /** All in this scope and below it may happen again. */
  forget(scope: string): void {
    for (const book of [this.effects, this.failures, this.winners, this.confirmed, this.returned, this.#keysByEffectId])
      for (const effectId of book.keys()) if (effectId.startsWith(scope)) book.delete(effectId);
    if (scope !== '') return;
    this.#hasFailed = false;
    this.inDoubt.clear();
    this.throws.length = 0;
  }

  /** The code of a step runs. Returns its result, or undefined if it fails. */
  attempt(step: Step, scope: string, key: string, given: number): number | undefined {
    const { fail, tell } = this.#witness;
    const effectId = scope + step.name;
    this.#checkKey(effectId, key);
    if (this.confirmed.has(effectId) || this.effects.get(effectId)?.undoKey) fail(`the finished step ${effectId} runs again`);
    const failures = this.failures.get(effectId) ?? 0;
    const fails = step.mode === 'flaky' ? failures === 0 : step.mode !== 'works' && !this.isRepaired;
    tell(`${effectId} ${fails ? 'fails' : 'happens'} with the key ${key}`);
    if (!fails) {
      if (!this.effects.has(effectId)) this.effects.set(effectId, { scope, name: step.name, key, given, hasUndo: step.undo !== undefined });
      return resultOfStep(effectId, given);
    }
    this.failures.set(effectId, failures + 1);
    if (failures >= attemptsOf(step) + this.interruptions) fail(`${effectId} is tried ${failures + 1} times`);
    return undefined;
  }

  /** The handler has got the failure of a step. */
  noteFailure(step: Step, scope: string): void {
    const failures = this.failures.get(scope + step.name) ?? 0;
    if (failures < attemptsOf(step))
      this.#witness.fail(`the handler sees a failure of ${scope}${step.name} after ${failures} of its tries`);
  }

  noteWinner(race: string, winner: string): void {
    if ((this.winners.get(race) ?? winner) !== winner) this.#witness.fail(`${race} is won by ${this.winners.get(race)} and by ${winner}`);
    this.winners.set(race, winner);
  }

  noteThrow(thrown: Throw): void {
    this.throws.push(thrown);
    this.#hasFailed ||= thrown.cause === 'failure';
  }

  /** The run has ended with this error. A bad release also throws in the replay for an undo, which ends nothing. */
  noteEnd(error: string): void {
    const isBlamed = this.throws.some(({ message }) => message !== undefined && error.includes(message));
    const last = this.throws.findLastIndex(({ cause }) => cause !== 'bad release');
    if (!isBlamed && last >= 0) this.throws.length = last + 1;
  }

  /** The undo of a step runs. Returns whether it succeeds. */
  undo(step: Step, scope: string, key: string, result: unknown): boolean {
    const { fail, tell, mark } = this.#witness;
    const effectId = scope + step.name;
    const effect = this.effects.get(effectId);
    this.#checkKey(`${effectId} (undo)`, key);
    if (scope === '' && !this.mayUndo) fail(`${effectId} is undone, but no step has failed and nobody has canceled`);
    if (effect === undefined || result !== resultOfStep(effectId, effect.given)) fail(`the undo of ${effectId} gets the result ${result}`);
    const order = [...this.confirmed];
    const later = this.#dueIn(scope).find(({ name }) => order.includes(effectId) && order.indexOf(scope + name) > order.indexOf(effectId));
    if (later) fail(`${effectId} is undone before ${later.name}`);
    if (step.undo === 'flaky' && !this.failures.has(`${effectId} (undo)`)) {
      this.failures.set(`${effectId} (undo)`, 1);
      return false;
    }
    tell(`${effectId} is undone`);
    mark('undos');
    if (effect) effect.undoKey = key;
    return true;
  }

  /** The order and its children have ended. Each of them has either completed, or taken all back. */
  checkUndos(isCompleted: boolean): void {
    for (const scope of new Set([...this.effects.values()].map((effect) => effect.scope))) {
      const hasUndone = this.#effectsIn(scope).some(({ undoKey }) => undoKey !== undefined);
      if (scope === '' && isCompleted && hasUndone) this.#witness.fail('the run completes after an undo');
      if (scope === '' ? isCompleted : this.returned.has(scope) && !hasUndone) continue;
      for (const { name } of this.#dueIn(scope))
        if (!this.inDoubt.has(name)) this.#witness.fail(`the effect of ${scope}${name} is left without an undo or an incident`);
    }
  }

  #effectsIn(scope: string): Effect[] {
    return [...this.effects.values()].filter((effect) => effect.scope === scope);
  }

  #dueIn(scope: string): Effect[] {
    return this.#effectsIn(scope).filter(({ hasUndo, undoKey }) => hasUndo && undoKey === undefined);
  }

  #checkKey(effectId: string, key: string): void {
    const { fail } = this.#witness;
    if (this.#spentKeys.has(key)) fail(`${effectId} has the idempotency key of an effect before the fresh start`);
    if ((this.#effectIdsByKey.get(key) ?? effectId) !== effectId)
      fail(`${effectId} has the idempotency key of ${this.#effectIdsByKey.get(key)}`);
    if ((this.#keysByEffectId.get(effectId) ?? key) !== key)
      fail(`${effectId} ${this.effects.has(effectId) ? 'happens twice' : 'has two idempotency keys'}`);
    this.#effectIdsByKey.set(key, effectId);
    this.#keysByEffectId.set(effectId, key);
  }
}

function attemptsOf({ mode, attempts = JOB_ATTEMPTS }: Step): number {
  return mode === 'refused' ? 1 : attempts;
}
