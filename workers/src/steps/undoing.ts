/** Undoes the steps of a run that was canceled or has failed for good. A replay of its handler supplies their code. */

import type { NewJournalEntry } from '@millrace/client';
import type { AttemptScope } from '../execution/attempt.ts';
import type { JobContext } from '../job/context.ts';
import { failureOf } from '../job/errors.ts';
import { type FailOutcome, type Outcome, outcome, outcomeOfError } from '../job/outcome.ts';
import { askedPauseMs, type Tries } from './entries.ts';
import { idOf, type Journal } from './journal.ts';
import { type Identity, sequelOf } from './names.ts';
import { refusalOf } from './refusal.ts';
import { storedValue } from './results.ts';
import { type EndedTry, runTry, StepArgument, type StepCode } from './step-code.ts';
import { endsTries, journalFailureOf, retryMark, retryMarkOf } from './step-failed.ts';

const FINISHED: NewJournalEntry = { kind: 'step', name: 'millrace:undone', occurrence: 1, value: '', undo: 'finished' };

/** In the message of a failed undo. */
const NAMED_UNDOS_MAX = 10;

/** A step as the handler has asked for it. `id` is its idempotency key. */
type Undoable = { readonly name: string; readonly id: string; readonly tries: Tries };

export class Undoing {
  readonly #journal: Journal;
  readonly #ctx: JobContext;
  /** The steps that are not undone yet, the last first. */
  readonly #due = new Map<string, { readonly name: string; readonly value: string; readonly mark: Identity }>();
  readonly #supplied = new Map<string, Undoable>();
  hasBegun = false;

  constructor(journal: Journal, ctx: JobContext) {
    this.#journal = journal;
    this.#ctx = ctx;
    for (const [position, entry] of [...journal.settled.entries()].reverse()) {
      const mark = sequelOf(entry.name, 'undo', position);
      if (entry.hasUndo && journal.positionOf(idOf(mark)) === undefined) this.#due.set(idOf(entry), { ...entry, mark });
    }
  }

  /** The handler has supplied each undo, and is not needed any more. */
  get isReady(): boolean {
    return this.#supplied.size === this.#due.size;
  }

  note(step: Identity, undoable: Undoable): void {
    if (undoable.tries.undo && this.#due.has(idOf(step))) this.#supplied.set(idOf(step), undoable);
  }

  /** For a handler that gets no further before it is ready. */
  refusal(): FailOutcome {
    const [, missing] = [...this.#due].findLast(([id]) => !this.#supplied.has(id)) ?? [];
    const remedy = 'Deploy code that does. If the run has an incident, retry it, or cancel it again to end it without undo';
    return refusalOf('to end the run', `The handler does not reach the step '${missing?.name}' with its undo. ${remedy}`);
  }

  /** Never rejects. After the last write, the job counts as parked. */
  async run(owner: object, scope: AttemptScope, signal: AbortSignal): Promise<Outcome> {
    this.hasBegun = true;
    for (const [key, { value, mark }] of this.#due) {
      scope.checkLease();
      if (scope.isDraining || signal.aborted) return outcome.giveBack();
      const { name, id, tries } = this.#supplied.get(key) as Undoable;
      const code: StepCode = (running) => tries.undo?.(storedValue({ name, value }, scope.codec), running);
      const ended = await runTry(owner, scope, `${name} (undo)`, code, new StepArgument(`${id}:undo`, () => signal), tries);
      if (ended.hasFailed) return this.#afterFailure(name, ended, tries, signal);
      if (!signal.aborted) await this.#write({ ...mark, kind: 'step', value: '', durationMs: ended.durationMs });
      if (this.#journal.positionOf(idOf(mark)) === undefined) return outcome.giveBack();
    }
    await this.#write(FINISHED);
    return outcome.giveBack();
  }

  /** The journal counts the tries of a step that has its own `attempts`. Any other undo uses the job's. */
  async #afterFailure(name: string, { result, durationMs }: EndedTry, tries: Tries, signal: AbortSignal): Promise<Outcome> {
    const { settled } = this.#journal;
    const [end, failure] = [outcomeOfError(result), journalFailureOf(result)];
    const message = `The undo of '${name}' failed: ${failureOf(result)}`;
    const last = outcome.fail(this.#withRemedy(message), { retries: 0, cause: result });
    const count = settled.length - settled.findLastIndex((entry) => retryMarkOf(entry) !== true);
    const isRetried = count < tries.attempts;
    if (!tries.hasOwnAttempts || endsTries(failure) || signal.aborted)
      return end.kind === 'fail' ? { ...end, message: last.message } : last;
    await this.#write({ ...sequelOf(name, 'undo failed', settled.length), kind: 'step', value: retryMark(isRetried), failure, durationMs });
    return isRetried ? { ...outcome.giveBack(), backoff: Math.max(tries.pauseMs(count), askedPauseMs(result, this.#ctx)) } : last;
  }

  #withRemedy(problem: string): string {
    const left = [...this.#due.values()].filter(({ mark }) => this.#journal.positionOf(idOf(mark)) === undefined);
    const names = left.slice(0, NAMED_UNDOS_MAX).map(({ name }) => `'${name}'`);
    if (left.length > names.length) names.push(`${left.length - names.length} more`);
    return `${problem.replace(/\.$/, '')}. Fix the cause and retry the run. Canceling it now ends it without the undo of ${names.join(', ')}`;
  }

  async #write(entry: NewJournalEntry): Promise<void> {
    this.#journal.write([entry], false);
    await this.#journal.writing;
  }
}
