/**
 * The rules for continuing an "old journal": one of format 0, which an earlier SDK release has begun. A journal is the broker's record of a
 * handler's durable steps, sleeps, waits and calls, from which a replay of the handler gets their results. One instance of this class
 * serves one execution (one call) of the handler.
 *
 * In format 0, names may repeat, as in the rounds of a loop, and races have no entries. A step is by default tried once: its failure is
 * recorded only if the handler goes on after it, and otherwise the job's next attempt runs the step again. A recorded failure cannot be
 * deleted, so such a step runs again under another name, as a "rerun". See docs/reference/worker-protocol.md, "Old journals".
 */
import type { JournalEntry, NewJournalEntry } from '@millrace/client';
import { failureOf, isError } from '../job/errors.ts';
import { asIncident, type Outcome, outcome, outcomeOfError } from '../job/outcome.ts';
import { idOf, type Journal } from './journal.ts';
import { followUpOf, type Identity, SEALED_PREFIX, splitName } from './names.ts';
import type { StepEntry } from './step-code.ts';
import { retryMarkOf, StepFailed } from './step-failed.ts';
import type { UnreadEntries } from './unread-entries.ts';

export const CHECKPOINT_BETWEEN_STEPS =
  'An old journal may depend on it, but only a step can save one. Remove the call, return the value from a step, ' +
  'and let a loop begin at its first item: finished steps return at once';

const LOWERED_ATTEMPTS = 'Its last round had more tries than its attempts allow. Restore them until this run has ended';

/** The entry which says that the failure at this position has ended an attempt, so that its step gets a rerun. */
const rerunMarkOf = (position: number) => ({ kind: 'sleep', name: 'millrace:rerun', occurrence: position + 1 }) as const;

export const isFinalFailure = (entry: NewJournalEntry): entry is StepEntry =>
  entry.kind === 'step' && entry.failure !== undefined && retryMarkOf(entry) !== true;

export class OldJournal {
  readonly #journal: Journal;
  readonly #unread: UnreadEntries;
  readonly #isDry: boolean;
  /** The handler need not ask for the entries before this position. Their steps may have been removed from the code. */
  #passed = 0;
  /** Final failures that the handler has received but that are not written yet, with the positions at which a replay must find them. */
  #unwritten = new Map<StepEntry, number>();
  /** The same, for the failures in the latest write. */
  #written = new Map<StepEntry, number>();
  /** The failures of steps with a single try, which can get a rerun, with the names of those steps. */
  readonly #rerunnable = new Map<Identity, string>();
  readonly #reruns: { readonly name: string; readonly position: number }[] = [];
  /** `ctx.patched` has answered false, so the handler runs the code from before a change, which no new run reaches. */
  #isOnOldWay = false;
  /** The first thing that this journal allows, and that a new run of the handler would be refused for. */
  newRunProblem: string | undefined;

  constructor(journal: Journal, unread: UnreadEntries, isDry: boolean) {
    this.#journal = journal;
    this.#unread = unread;
    this.#isDry = isDry;
  }

  get hasUnwritten(): boolean {
    return this.#unwritten.size > 0;
  }

  /** Whether a written failure has landed at another position than expected, so that a replay would get it in another order. */
  get isOutOfOrder(): boolean {
    const journal = this.#journal;
    return [...this.#written].some(([entry, at]) => journal.positionOf(idOf(entry)) !== at || !journal.settled[at]?.failure);
  }

  /** Records a mistake that only an old journal allows, so that `checkReplay` can warn of it. Code that no new run reaches is exempt. */
  allow(problem: string): void {
    if (!this.#isOnOldWay) this.newRunProblem ??= problem;
  }

  /**
   * The handler has received the entry at this position, so earlier ones become optional. Encrypted entries stay required, and in
   * `checkReplay` (`isDry`) so do those with an undo.
   */
  pass(position: number): void {
    for (; this.#passed < position; this.#passed += 1) {
      const entry = this.#journal.settled[this.#passed] as JournalEntry;
      if (!entry.name.startsWith(SEALED_PREFIX) && !(this.#isDry && entry.hasUndo)) this.#unread.skip(idOf(entry));
    }
  }

  /** The handler has gone back to this position, as a loop in another order may. The later entries become required again. */
  returnTo(position: number): void {
    for (const entry of this.#journal.settled.slice(position, this.#passed)) this.#unread.add(entry);
    this.#passed = Math.min(this.#passed, position);
  }

  /**
   * Whether an entry is a new item of a loop (`name[key]`) that the journal already has. It may start although entries of other items are
   * unread, because the loop may visit its items in another order.
   */
  isFurtherItem({ name }: Identity): boolean {
    const { base, key } = splitName(name);
    const { settled, open } = this.#journal;
    if (key === undefined || this.#unread.hasPatch) return false;
    const isPassed = this.#unread.some((entry) => entry.name === base || splitName(entry.name).key === key);
    return !isPassed && [...settled, ...open].some((entry) => splitName(entry.name).base === base);
  }

  /** The answer of `ctx.patched`. Only true is recorded. The answer is false while later entries are unread, which holds in each replay. */
  takesPatch(marker: Identity): boolean {
    const isTaken = this.#positionOf(marker) !== undefined || (this.#unread.isEmpty && !this.#journal.isUndoing);
    this.#isOnOldWay ||= !isTaken;
    return isTaken;
  }

  /**
   * The entry that has the result of a try: its own, or that of its last rerun. What the handler did to clean up after an earlier failure
   * becomes optional, since the rerun may succeed.
   */
  latestOf(step: Identity): Identity {
    for (let latest = step; ;) {
      const position = this.#positionOf(latest);
      const markAt = position === undefined ? undefined : this.#positionOf(rerunMarkOf(position));
      if (position === undefined || markAt === undefined) return latest;
      for (const entry of this.#journal.settled.slice(position, markAt + 1)) this.#unread.take(idOf(entry));
      latest = followUpOf(step.name, 'rerun', position);
    }
  }

  /**
   * Rounds of a loop and tries of a step are numbered by one counter. If the step's `attempts` were lowered, a new round could take the
   * entry of a retry of the round before for its own. This throws in that case.
   */
  checkRound(step: Identity, pause: Identity): void {
    const before = this.#journal.settled[this.#positionOf({ ...step, occurrence: step.occurrence - 1 }) ?? -1];
    if (before?.failure && retryMarkOf(before) === undefined && this.#followsPause(step, pause)) throw new Error(LOWERED_ATTEMPTS);
  }

  /** Whether another try follows a failed one. Release 0.4.0 did not record that, so the step's attempts decide (`isWanted`). */
  isRetried(failed: JournalEntry, pause: Identity, isWanted: boolean): boolean {
    const next = { ...failed, occurrence: failed.occurrence + 1 };
    return retryMarkOf(failed) ?? (isWanted && (this.#positionOf(next) === undefined || this.#followsPause(next, pause)));
  }

  noteSingleTry(failed: JournalEntry, name: string): void {
    this.#rerunnable.set(failed, name);
  }

  /** The handler gets this failure before it is written. Unless the handler goes on, the job's next attempt runs the step again. */
  withhold(entry: StepEntry): void {
    this.pass(this.#journal.settled.length);
    this.#journal.unrecorded.delete(idOf(entry));
    this.#unwritten.set(entry, this.#journal.settled.length + this.#unwritten.size);
  }

  /** Writes the withheld failures: the handler has gone on after them, so each replay must get them too. */
  writeFailures(): void {
    [this.#written, this.#unwritten] = [this.#unwritten, new Map()];
    this.#journal.write([...this.#written.keys()], false);
  }

  /**
   * The job's outcome if the handler has thrown the failure of a step that will run again, else undefined. `entryOf` finds the entry that
   * an error came from.
   */
  outcomeOfThrow(error: unknown, entryOf: (error: unknown) => Identity | undefined): Outcome | undefined {
    // Pools such as p-map go on after a failure, and throw all of them at their end.
    if (isError(error) && error.name === 'AggregateError' && 'errors' in error && Array.isArray(error.errors))
      for (const one of error.errors) this.#rerun(entryOf(one));
    if (!StepFailed.is(error)) return undefined;
    const [entry, message] = [entryOf(error), `Step '${error.step}' failed: ${failureOf(error)}`];
    if (this.#unwritten.has(entry as StepEntry)) {
      const end = outcomeOfError(error.cause);
      return end.kind === 'fail' ? { ...end, message } : end;
    }
    // The steps after the failure may have reverted earlier ones, so a rerun is not safe by itself. An incident lets a person decide.
    const remedy = 'The failure is in the journal, because another step followed it. A retry runs it again';
    if (!this.#rerun(entry)) return undefined;
    return asIncident(outcome.fail(`${message.replace(/\.$/, '')}. ${remedy}`, { retries: 0, cause: error }));
  }

  /** What an execution that ends writes in place of `unsent`, and the steps that the next attempt runs again. */
  lastWrite(unsent: readonly NewJournalEntry[]): { readonly entries: NewJournalEntry[]; readonly failed: Identity[] } {
    const [failures, reruns] = [[...this.#unwritten.keys(), ...unsent.filter(isFinalFailure)], this.#reruns.splice(0)];
    this.#unwritten.clear();
    const marks = reruns.map(({ position }) => ({ ...rerunMarkOf(position), durationMs: 0 }));
    return {
      entries: [...unsent.filter((entry): boolean => !isFinalFailure(entry)), ...marks],
      failed: [...failures, ...reruns.map(({ name, position }) => followUpOf(name, 'rerun', position))],
    };
  }

  #rerun(entry: Identity | undefined): boolean {
    const [name, position] = entry ? [this.#rerunnable.get(entry), this.#positionOf(entry)] : [];
    if (name === undefined || position === undefined || this.#isDry || this.#journal.isUndoing) return false;
    this.#reruns.push({ name, position });
    return true;
  }

  #followsPause(step: Identity, pause: Identity): boolean {
    const order = [{ ...step, occurrence: step.occurrence - 1 }, pause, step];
    const [failedAt = 0, pausedAt = -1, stepAt = Number.POSITIVE_INFINITY] = order.map((one) => this.#positionOf(one));
    return failedAt < pausedAt && pausedAt < stepAt;
  }

  #positionOf(entry: Identity): number | undefined {
    return this.#journal.positionOf(idOf(entry));
  }
}
