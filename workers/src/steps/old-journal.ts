/**
 * Continues a journal of format 0, which SDKs of earlier releases have begun, for one execution of a handler. In that format names may
 * repeat, races have no entries, and a step is tried once: its failure is recorded only if the handler goes on after it, and otherwise the
 * job's next attempt runs the step again. See docs/reference/worker-protocol.md, "Old journals".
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

/** Says that the failure at this position has ended an attempt, so that the step runs again under another name. */
const rerunMarkOf = (position: number) => ({ kind: 'sleep', name: 'millrace:rerun', occurrence: position + 1 }) as const;

export const isFinalFailure = (entry: NewJournalEntry): entry is StepEntry =>
  entry.kind === 'step' && entry.failure !== undefined && retryMarkOf(entry) !== true;

export class OldJournal {
  readonly #journal: Journal;
  readonly #unread: UnreadEntries;
  readonly #isDry: boolean;
  /** The entries before this position are optional. */
  #passed = 0;
  /** Final failures that the handler has got before the broker, with the positions at which a replay must find them. */
  #unwritten = new Map<StepEntry, number>();
  #written = new Map<StepEntry, number>();
  /** The names of the failed steps that have a single try. */
  readonly #rerunnable = new Map<Identity, string>();
  readonly #reruns: { readonly name: string; readonly position: number }[] = [];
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

  /** Whether a replay would get a caught failure at another place than this execution has. */
  get isOutOfOrder(): boolean {
    const journal = this.#journal;
    return [...this.#written].some(([entry, at]) => journal.positionOf(idOf(entry)) !== at || !journal.settled[at]?.failure);
  }

  /**
   * Notes a mistake that only an old journal allows, for `checkReplay`. Behind a patch that has answered false, the code is one that no new
   * run reaches.
   */
  allow(problem: string): void {
    if (!this.#isOnOldWay) this.newRunProblem ??= problem;
  }

  /** The handler has got the entry at this position. Earlier ones may be of removed steps, whose undo only a check asks for. */
  pass(position: number): void {
    for (; this.#passed < position; this.#passed += 1) {
      const entry = this.#journal.settled[this.#passed] as JournalEntry;
      if (!entry.name.startsWith(SEALED_PREFIX) && !(this.#isDry && entry.hasUndo)) this.#unread.skip(idOf(entry));
    }
  }

  /** A loop in another order may lead back to this position. The entries beyond it then lie ahead again. */
  returnTo(position: number): void {
    for (const entry of this.#journal.settled.slice(position, this.#passed)) this.#unread.add(entry);
    this.#passed = Math.min(this.#passed, position);
  }

  /** A loop with keys may come in another order, so the unread entries of other items say nothing about this one. */
  isFurtherItem({ name }: Identity): boolean {
    const { base, key } = splitName(name);
    const { settled, open } = this.#journal;
    if (key === undefined || this.#unread.hasPatch) return false;
    const isPassed = this.#unread.some((entry) => entry.name === base || splitName(entry.name).key === key);
    return !isPassed && [...settled, ...open].some((entry) => splitName(entry.name).base === base);
  }

  /** Only `true` is recorded. A `false` stays, because the later entries that show it stay. */
  takesPatch(marker: Identity): boolean {
    const isTaken = this.#positionOf(marker) !== undefined || (this.#unread.isEmpty && !this.#journal.isUndoing);
    this.#isOnOldWay ||= !isTaken;
    return isTaken;
  }

  /** The entry that counts for a try: its own, or its last rerun. The handler may not need the clean-up of earlier ones. */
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
   * Rounds of a loop and tries of a step share one counter. Throws if the next round would get the entry of a further try of the round
   * before.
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

  /** The handler gets a failure that the journal lacks. Unless it goes on, the next attempt of the job runs the step again. */
  withhold(entry: StepEntry): void {
    this.pass(this.#journal.settled.length);
    this.#journal.unrecorded.delete(idOf(entry));
    this.#unwritten.set(entry, this.#journal.settled.length + this.#unwritten.size);
  }

  /** The handler has gone on after its failures, so each replay must get them. */
  writeFailures(): void {
    [this.#written, this.#unwritten] = [this.#unwritten, new Map()];
    this.#journal.write([...this.#written.keys()], false);
  }

  /** Undefined unless the error is that of a step which runs again. `entryOf` finds the entry of an error. */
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
    // What followed the failure may have taken earlier steps back, so a person decides, and nothing is undone.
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
