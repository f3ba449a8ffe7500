/** Undoes the steps of a run that was canceled or has failed for good. A replay of its handler supplies their code. */
import type { NewJournalEntry } from '@millrace/client';
import type { AttemptScope } from '../execution/attempt.ts';
import { failureOf } from '../job/errors.ts';
import { type Outcome, outcome, outcomeOfError } from '../job/outcome.ts';
import { idOf, type Journal } from './journal.ts';
import { type Identity, undoOf } from './names.ts';
import { Departure, refusalOf } from './refusal.ts';

const FINISHED: NewJournalEntry = { kind: 'step', name: 'millrace:undone', occurrence: 1, value: '', undo: 'finished' };

/** Gets the JSON text of the step's result. */
type Undo = (value: string) => Promise<unknown>;

export class Undoing {
  readonly #journal: Journal;
  /** The steps that are not undone yet, the last first. */
  readonly #due = new Map<string, { readonly name: string; readonly value: string; readonly mark: Identity }>();
  readonly #undos = new Map<string, Undo>();
  hasBegun = false;

  constructor(journal: Journal) {
    this.#journal = journal;
    for (const [position, entry] of [...journal.settled.entries()].reverse()) {
      const mark = undoOf(entry.name, position);
      if (entry.hasUndo && journal.positionOf(idOf(mark)) === undefined) this.#due.set(idOf(entry), { ...entry, mark });
    }
  }

  /** The handler has supplied each undo, and is not needed any more. */
  get isReady(): boolean {
    return this.#undos.size === this.#due.size;
  }

  note(step: Identity, undo: Undo): void {
    if (this.#due.has(idOf(step))) this.#undos.set(idOf(step), undo);
  }

  /** For a handler that gets no further before it is ready. */
  refusal(): Outcome {
    const [, missing] = [...this.#due].findLast(([id]) => !this.#undos.has(id)) ?? [];
    const cure = 'Deploy code that does, and retry the run; or cancel it again to end it without undo';
    return refusalOf('to end the run', new Departure(`The handler does not reach the step '${missing?.name}' with its undo. ${cure}`));
  }

  /** Never rejects. After the last write, the job counts as parked. */
  async run(scope: AttemptScope, signal: AbortSignal): Promise<Outcome> {
    this.hasBegun = true;
    for (const [id, { name, value, mark }] of this.#due) {
      scope.checkLease();
      if (scope.isDraining || signal.aborted) return outcome.giveBack();
      const beganAtMs = scope.timing.now();
      try {
        await this.#undos.get(id)?.(value);
      } catch (error) {
        const [end, message] = [outcomeOfError(error), `The undo of '${name}' failed: ${failureOf(error)}`] as const;
        return end.kind === 'fail' ? { ...end, message } : outcome.fail(message, { retries: 0, cause: error });
      }
      if (!signal.aborted) await this.#write({ ...mark, kind: 'step', value: '', durationMs: Math.round(scope.timing.now() - beganAtMs) });
      if (this.#journal.positionOf(idOf(mark)) === undefined) return outcome.giveBack();
    }
    await this.#write(FINISHED);
    return outcome.giveBack();
  }

  async #write(entry: NewJournalEntry): Promise<void> {
    this.#journal.write([entry], false);
    await this.#journal.writing;
  }
}
