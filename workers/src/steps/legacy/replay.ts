/**
 * Drives one run of a handler over its journal: docs/reference/worker-protocol.md, "Durable steps". It hands results over in the
 * journal's order, writes what is new, and parks the job. A handler that must not go on stands still: its promises never settle.
 */
import type { JournalEntry, NewJournalEntry } from '@millrace/client';
import { type AttemptScope, isFinished } from '../../execution/attempt.ts';
import { whenAborted } from '../../execution/handler-context.ts';
import type { JobContext } from '../../job/context.ts';
import { type Outcome, outcome, outcomeOfError, parkedOutcome } from '../../job/outcome.ts';
import type { Cancel } from '../../time/timing.ts';
import { isInsideStep } from '../inside-step.ts';
import { idOf, type Journal } from '../journal.ts';
import { type Identity, UNDO_ANNOUNCED } from '../names.ts';
import type { StepEntry } from '../step-code.ts';
import { retryMarkOf } from '../step-failed.ts';
import { Undoing } from '../undoing.ts';
import { rerunMarkOf, rerunOf } from './names.ts';
import { ReplayedPast } from './replayed-past.ts';

/** How long a handler that waits for a new use gets to reach the steps that are to be undone, in milliseconds. */
const STUCK_MS_MAX = 10_000;

/** The states of the step machine, which all SDKs share. */
type State = 'replaying' | 'running' | 'committing' | 'waiting' | 'undoing' | 'ending' | 'ended';

/** What the handler waits for. */
export interface Request {
  readonly id: string;
  /** A sleep, wait or call, which only the broker can end. */
  readonly isOpen: boolean;
  readonly handOver: (entry: JournalEntry) => void;
}

const isWait = ({ kind }: NewJournalEntry): boolean => kind === 'wait';

export class Replay {
  readonly #journal: Journal;
  readonly #scope: AttemptScope;
  readonly #stopListening: Cancel;
  /** Set when the signal of the attempt has aborted. */
  #abort: { readonly reason: unknown } | undefined;
  readonly #onEnd: (end: Outcome) => void;
  /** Requests whose entries have not settled, by id. */
  readonly #waiting = new Map<string, Request>();
  /** The others with their positions in the journal. When sorted, the first one is at the end. */
  readonly #ready: { readonly position: number; readonly request: Request }[] = [];
  #isSorted = true;
  /** How many settled entries were compared with the requests. */
  #seen: number;
  #openCount = 0;
  /** New entries, in the order in which they came about. */
  #unsent: NewJournalEntry[] = [];
  /** The failures among them that go to the handler first. The journal gets them only if the handler goes on. */
  readonly #withheld = new Set<NewJournalEntry>();
  /** Such failures that the handler has got. */
  #unwritten: StepEntry[] = [];
  /** Such failures that are being written. */
  #committing: readonly StepEntry[] = [];
  /** The handler has got a settled entry after a failure that is not written. */
  #isOvertaken = false;
  /** What the handler has asked for, and may not begin yet. */
  readonly #held: (() => void)[] = [];
  /** Steps that may cause the message of a wait, and begin when the broker has opened that. */
  readonly #behindWaits: (() => void)[] = [];
  /** New uses that are checked when the handler has got all that it asks for from the journal. */
  readonly #behindPast: (() => void)[] = [];
  /** Marks that are written although the run ends. */
  readonly #marks = new Set<NewJournalEntry>();
  /** Steps with an undo whose start is not marked yet. */
  #starts: Identity[] = [];
  /** Steps that have failed, and that the next attempt runs again. */
  #failed: Identity[] = [];
  /** The last write has a wait or a start mark. */
  #lastWriteHasWait = false;
  #hasAnnouncedUndo = false;
  /** A write decides whether this run may begin anything: one that parks, or one of an earlier run. */
  #blockedBy: 'park' | 'earlier run' | undefined;
  /** After the park was sent, the handler has gone on. It had been idle for so many milliseconds. */
  #wentOnAfterMs: number | undefined;
  #mayResume = true;
  #isTickDue = false;
  #cancelTimer: Cancel | undefined;
  #activeAtMs: number;
  #controller: AbortController | undefined;
  #undoable: AbortController | undefined;
  #keepsResults = true;
  #hasHandlerEnded = false;
  /** The outcome, once running steps and writes have ended. */
  #ending: Outcome | undefined;
  #hasEnded = false;
  /** How many settled entries the journal had when this run began. */
  readonly #replayedCount: number;
  /** The handler has got the last of those, or the code of a step has begun. */
  isPastJournal: boolean;
  /** Steps whose code runs. */
  running = 0;
  /** Counts the moments at which the handler was idle. */
  turn = 0;
  readonly past: ReplayedPast;
  readonly undoing: Undoing | undefined;
  /** Nothing new begins. */
  readonly isDry: boolean;

  constructor(journal: Journal, scope: AttemptScope, ctx: JobContext, onEnd: (end: Outcome) => void) {
    this.#journal = journal;
    this.#scope = scope;
    this.past = new ReplayedPast(journal, scope.stepRules.trial === 'dry');
    this.undoing = journal.isUndoing ? new Undoing(journal) : undefined;
    this.isDry = journal.isUndoing || scope.stepRules.trial === 'dry';
    this.#onEnd = onEnd;
    this.#seen = journal.settled.length;
    this.#replayedCount = journal.settled.length;
    this.isPastJournal = this.#replayedCount === 0;
    this.#blockedBy = journal.writing || journal.isParked ? 'earlier run' : undefined;
    this.#activeAtMs = scope.timing.now();
    journal.onChange = this.#onChange;
    this.#stopListening = whenAborted(ctx, this.#onAbort);
  }

  get #state(): State {
    if (this.#hasEnded) return 'ended';
    if (this.#ending) return 'ending';
    if (this.#blockedBy) return 'waiting';
    if (this.undoing) return 'undoing';
    if (this.#committing.length > 0 || (this.#held.length > 0 && this.#unwritten.length > 0)) return 'committing';
    return this.#ready.length + this.#behindPast.length > 0 ? 'replaying' : 'running';
  }

  /** Those of a fan-out that has been handed over. */
  outcomesOf(entry: JournalEntry): readonly JournalEntry[] | undefined {
    return this.#journal.outcomes.get(entry);
  }

  /** Whether the run has ended while this execution had its job. */
  get isCanceled(): boolean {
    return this.#journal.isRunOver && !this.undoing;
  }

  /** Aborts when the result of a running step is not wanted any more. A cancellation lets a step with an undo finish. */
  stepSignal(hasUndo: boolean): AbortSignal {
    const controller = hasUndo ? (this.#undoable ??= new AbortController()) : (this.#controller ??= new AbortController());
    if (!this.#keepsResults) this.dropRunningSteps();
    this.#abortIfCanceled();
    return controller.signal;
  }

  #abortIfCanceled(): void {
    if (this.isCanceled) this.#controller?.abort(new Error('The run has ended, so the result of this step is not needed any more'));
  }

  /** Whether the next attempt would run this failed step again. */
  isUnwritten(entry: JournalEntry): boolean {
    return this.#unwritten.includes(entry as StepEntry);
  }

  /** Lets the next attempt run a step again whose failure is in the journal. Returns false if it is not there yet. */
  markForRerun(entry: JournalEntry): boolean {
    const position = this.#journal.positionOf(idOf(entry));
    if (position === undefined) return false;
    const mark = { ...rerunMarkOf(position), durationMs: 0 };
    this.#failed.push(rerunOf(entry.name, position));
    this.#marks.add(mark);
    this.#unsent.push(mark);
    return true;
  }

  /** Returns a promise while other branches may still ask for entries of the past; it may never resolve. */
  pastReplayed(kind: JournalEntry['kind']): Promise<void> | undefined {
    return this.#behindPast.length > 0 || this.past.wasPassed(kind) ? new Promise((resolve) => this.#behindPast.push(resolve)) : undefined;
  }

  /** The handler makes a step, sleep, wait or call. Returns a promise if that may not begin at once; it may never resolve. */
  admit(): Promise<void> | undefined {
    this.#noteActivity();
    const { refusal, isClosed } = this.#journal;
    const mustWait = this.#ending || this.#blockedBy || refusal || isClosed || this.#unwritten.length + this.#committing.length > 0;
    return mustWait ? new Promise((resolve) => this.#held.push(resolve)) : undefined;
  }

  /** Returns whether the entry has settled already. */
  request(request: Request): boolean {
    const position = this.#journal.positionOf(request.id);
    if (request.isOpen) this.#openCount += 1;
    if (position === undefined) this.#waiting.set(request.id, request);
    else this.#makeReady(position, request);
    return position !== undefined;
  }

  send(entry: NewJournalEntry): void {
    if (!this.isDry) this.#unsent.push(entry);
  }

  /** A cancellation must wait for the step that begins next, so the broker learns of its undo first. */
  markStart(step: Identity): void {
    if (this.isDry) return;
    if (this.#scope.isDraining) return this.end(outcome.giveBack());
    this.#starts.push(step);
    if (this.#hasAnnouncedUndo) return;
    this.#hasAnnouncedUndo = true;
    if (this.#isAnnouncingUndo()) this.send({ ...UNDO_ANNOUNCED, value: '', undo: 'announced' });
  }

  #isAnnouncingUndo(): boolean {
    return this.#hasAnnouncedUndo && this.#journal.positionOf(idOf(UNDO_ANNOUNCED)) === undefined;
  }

  /** Returns a promise while the broker has not confirmed a wait or an undo of the handler; it may never resolve. */
  waitsOpened(): Promise<void> | undefined {
    return this.#isOpeningWait() ? new Promise((resolve) => this.#behindWaits.push(resolve)) : undefined;
  }

  #isOpeningWait(): boolean {
    if (this.#isAnnouncingUndo() || this.#starts.length > 0) return true;
    return (this.#lastWriteHasWait && this.#journal.writing !== undefined) || (this.#openCount > 0 && this.#unsent.some(isWait));
  }

  /** Returns whether the code of a step may run. If so, {@link stepEnded} must follow. */
  stepBegins(id: string, isMarked: boolean): boolean {
    if (this.isDry) return false;
    this.#scope.checkLease();
    // Another worker can go on from here, so no step is cut off at the deadline of the drain.
    if ((this.#scope.isDraining && !isMarked) || this.#scope.lost || this.#journal.isRunOver) this.end(outcome.giveBack());
    if (this.#scope.stepRules.trial === 'replay each step' && !this.#ending && this.running === 0 && this.#seen > this.#replayedCount) {
      this.#journal.needsReplay = true;
      this.end(outcome.giveBack());
    }
    // Another worker may have finished the step while it was behind a wait.
    if (this.#ending || !this.#waiting.has(id)) return false;
    this.running += 1;
    this.isPastJournal = true;
    return true;
  }

  stepEnded(entry: StepEntry | undefined, isWithheld = false): void {
    this.running -= 1;
    if (entry && this.#keepsResults) this.#unsent.push(entry);
    if (entry && isWithheld) this.#withheld.add(entry);
    this.#noteActivity();
  }

  /** The handler has returned or thrown. */
  handlerEnded(end: Outcome): void {
    this.#hasHandlerEnded = true;
    if (this.undoing) return this.end(end.kind === 'fail' ? end : this.undoing.refusal());
    // The losers of a race are dropped. After an error, the next attempt needs the results of the other steps.
    if (end.kind === 'complete' || end.kind === 'later') {
      this.#unsent = [];
      this.dropRunningSteps();
    }
    this.#ending ??= end;
    const isAllDone = isFinished(end) && !this.#hasEnded && !this.#blockedBy && !this.#journal.writing;
    if (isAllDone && this.running + this.#unsent.length === 0) this.#finish(this.#ending);
    else this.#noteActivity();
  }

  /** Nothing more begins or is handed over. The first outcome counts. */
  end(end: Outcome): void {
    // Once all undos are known, only their own code can end the run.
    if (!this.undoing?.isReady || isInsideStep(this)) this.#ending ??= end;
    this.#noteActivity();
  }

  /** A later run of the handler takes over. */
  supersede(): void {
    this.#mayResume = false;
    this.dropRunningSteps();
    this.#finish(outcome.giveBack());
  }

  readonly #onAbort = (reason: unknown): void => {
    this.#abort = { reason };
    // A step that obeys its signal may return half of its work.
    this.dropRunningSteps();
    this.#ending ??= outcomeOfError(reason);
    this.#schedule();
  };

  /** Their signal aborts, and their results are not written. */
  dropRunningSteps(): void {
    this.#keepsResults = false;
    for (const controller of [this.#controller, this.#undoable])
      controller?.abort(this.#abort ? this.#abort.reason : new Error('The result of this step is not needed any more'));
  }

  #noteActivity(): void {
    const nowMs = this.#scope.timing.now();
    if (this.#blockedBy === 'park') this.#wentOnAfterMs ??= nowMs - this.#activeAtMs;
    this.#activeAtMs = nowMs;
    this.#resumeIfParkedEarly();
    this.#schedule();
  }

  #resumeIfParkedEarly(): void {
    if (!this.#journal.isParked || this.#wentOnAfterMs === undefined || !this.#mayResume) return;
    this.#mayResume = false;
    void this.#journal.resume(this.#wentOnAfterMs);
  }

  /** The tick comes when the handler has done all that it can do without input. */
  #schedule(): void {
    if (this.#isTickDue || this.#hasEnded) return;
    this.#isTickDue = true;
    this.#scope.timing.soon(this.#tick);
  }

  readonly #tick = (): void => {
    this.#isTickDue = false;
    this.turn += 1;
    this.#advance();
  };

  readonly #onChange = (): void => {
    if (!this.#isTickDue) this.#advance();
  };

  /** Takes the next action. The handler is idle. */
  #advance(): void {
    if (this.#hasEnded) return;
    const journal = this.#journal;
    this.#cancelTimer?.();
    this.#resumeIfParkedEarly();
    if (journal.isParked) return this.#finish(parkedOutcome());
    this.#takeSettled();
    this.#ending ??= journal.failure;
    this.#abortIfCanceled();
    if (this.#scope.lost || journal.isClosed || this.isCanceled) this.#ending ??= outcome.giveBack();
    if (!journal.writing) this.#blockedBy = this.#wentOnAfterMs = undefined;
    const state = this.#state;
    if (state === 'ending') return this.#windDown(this.#ending as Outcome);
    if (state === 'waiting') return;
    if (state === 'committing') return this.#goOnCommitting();
    if (this.#held.length > 0) return this.#release(this.#held);
    if (this.#behindWaits.length > 0 && !this.#isOpeningWait()) return this.#release(this.#behindWaits);
    if (state === 'undoing') return this.#goOnUndoing(this.undoing as Undoing);
    if (state === 'replaying') return this.#ready.length > 0 ? this.#handOver() : this.#release(this.#behindPast);
    this.#goOnRunning();
  }

  #goOnRunning(): void {
    if (this.isDry) return this.#waiting.size > 0 ? this.end(outcome.giveBack()) : undefined;
    if (this.#journal.writing) return;
    const first = this.#unsent[0];
    if (first?.kind === 'step' && this.#withheld.delete(first)) return this.#handOverFailure(first);
    this.#writeOrWait();
  }

  #goOnUndoing(undoing: Undoing): void {
    if (undoing.hasBegun || this.#journal.writing) return;
    // An undo may use any variable of the handler, also the one that gets the result of its step.
    if (this.#ready.length > 0) this.#handOver();
    else if (undoing.isReady) {
      this.running += 1;
      void undoing.run(this, this.#scope, this.stepSignal(true)).then((end) => {
        this.#ending ??= end;
        this.stepEnded(undefined);
      });
    } else if (this.#waiting.size > 0) this.#cancelTimer = this.#scope.timing.after(STUCK_MS_MAX, () => this.end(undoing.refusal()));
  }

  #takeSettled(): void {
    const { settled } = this.#journal;
    for (; this.#seen < settled.length; this.#seen += 1) {
      const request = this.#waiting.get(idOf(settled[this.#seen] as JournalEntry));
      if (request) this.#makeReady(this.#seen, request);
    }
  }

  #makeReady(position: number, request: Request): void {
    this.#waiting.delete(request.id);
    this.past.noteAsked(position);
    this.#isSorted = this.#ready.push({ position, request }) === 1;
  }

  #handOver(): void {
    if (!this.#isSorted) this.#ready.sort((one, other) => other.position - one.position);
    this.#isSorted = true;
    const journal = this.#journal;
    const next = this.#ready.at(-1);
    if (!next) return;
    const entry = journal.settled[next.position] as JournalEntry;
    // What follows the last entry may never have run, and need not be in a step.
    const isLast = next.position === this.#replayedCount - 1 && journal.open.length === 0;
    if (isLast && this.isDry && !this.undoing) return this.end(outcome.giveBack());
    if (entry.fanOut && !journal.outcomes.has(entry)) return journal.readOutcomes(entry);
    this.#ready.pop();
    if (next.request.isOpen) this.#openCount -= 1;
    this.past.place = next.position;
    this.isPastJournal ||= next.position >= this.#replayedCount - 1;
    this.#isOvertaken ||= this.#unwritten.length > 0;
    this.#noteActivity();
    next.request.handOver(entry);
  }

  #handOverFailure(entry: StepEntry): void {
    this.#unsent.shift();
    this.#noteActivity();
    const request = this.#waiting.get(idOf(entry));
    // Another worker may have finished the step meanwhile.
    if (!request) return;
    this.#waiting.delete(request.id);
    this.#unwritten.push(entry);
    this.past.place = this.#journal.settled.length;
    request.handOver(entry);
  }

  #commitFailures(): void {
    if (this.#unwritten.length === 0) return;
    this.#committing = this.#unwritten;
    this.#unwritten = [];
    this.#unsent = [...this.#committing, ...this.#unsent];
  }

  /** Writes the failures that the handler has caught. If a replay would go another way, this run must not act on what it has seen. */
  #goOnCommitting(): void {
    const journal = this.#journal;
    if (this.#held.length > 0) this.#commitFailures();
    if (journal.writing) return;
    if (this.#unsent[0] === this.#committing[0]) return this.#write(false);
    journal.needsReplay = !this.agreesWithJournal();
    if (journal.needsReplay) return this.end(outcome.giveBack());
    this.#committing = [];
    this.#release(this.#held);
  }

  /** The handler got its failures before they had a place in the journal. Whether a replay would see them at the same place. */
  agreesWithJournal(): boolean {
    const journal = this.#journal;
    const positions = this.#committing.map((entry) => journal.positionOf(idOf(entry)) ?? -1);
    const isSame = this.#committing.every(({ failure }, at) => {
      const position = positions[at] ?? -1;
      const written = journal.settled[position];
      return written && position > (positions[at - 1] ?? -1) && written.failure?.type === failure?.type && retryMarkOf(written) !== true;
    });
    const isPreceded = this.#ready.some(({ position }) => position < (positions.at(-1) ?? -1));
    return isSame && !isPreceded && !this.#isOvertaken;
  }

  #release(held: (() => void)[]): void {
    for (const resolve of held.splice(0)) resolve();
    this.#noteActivity();
  }

  #writeOrWait(): void {
    const { timing } = this.#scope;
    const { parkDelayMs, pollAtMs, mayUndo } = this.#journal;
    const nowMs = timing.now();
    const onlyWaits =
      this.#openCount > 0 && this.running + this.#behindWaits.length === 0 && !this.#unsent.some(({ kind }) => kind === 'step');
    const parkAtMs = onlyWaits ? this.#activeAtMs + parkDelayMs : Number.POSITIVE_INFINITY;
    if (nowMs >= parkAtMs && this.#unwritten.length === 0) return this.#write(true);
    if (nowMs >= parkAtMs) this.#commitFailures();
    if (this.#unsent.length + this.#starts.length > 0) return this.#write(false);
    if (this.#openCount === 0 && !(mayUndo && this.running > 0)) return;
    if (nowMs >= pollAtMs) return this.#write(false);
    this.#cancelTimer = timing.after(Math.min(pollAtMs, parkAtMs) - nowMs, this.#onChange);
  }

  #write(park: boolean, failed: readonly Identity[] = []): void {
    const withheldAt = this.#withheld.size === 0 ? -1 : this.#unsent.findIndex((entry) => this.#withheld.has(entry));
    const entries = this.#unsent.splice(0, withheldAt < 0 ? this.#unsent.length : withheldAt);
    const started = this.#ending ? [] : this.#starts.splice(0);
    this.#lastWriteHasWait = entries.some(isWait) || started.length > 0;
    if (park) this.#blockedBy = 'park';
    this.#journal.write(entries, park, { started, failed });
  }

  #windDown(ending: Outcome): void {
    const journal = this.#journal;
    if (journal.writing) return;
    const isKept = (entry: NewJournalEntry): boolean => (entry.kind === 'step' ? !this.#withheld.has(entry) : this.#marks.has(entry));
    // The broker renews no attempts until the run has passed these steps, and knows that their outcome is not lost.
    const unwritten = this.#unwritten
      .splice(0)
      .concat(this.#unsent.filter((entry): entry is StepEntry => entry.kind === 'step' && !isKept(entry)));
    const isGoingOn = ending.kind !== 'complete' && ending.kind !== 'later' && !journal.refusal && !this.isDry;
    const failed = isGoingOn ? unwritten : [];
    this.#failed.push(...failed);
    this.#unsent = journal.refusal ? [] : this.#unsent.filter(isKept);
    if (this.#unsent.length + failed.length > 0) return this.#write(false, this.#failed);
    // After a signal the next attempt should not run beside code of this one. The worker limits that wait.
    const isInOwnCode = !this.#hasHandlerEnded && this.#waiting.size + this.#ready.length + this.#held.length === 0;
    const mustWait = this.#abort ? this.running > 0 || isInOwnCode : this.running > 0 && this.#keepsResults;
    if (!mustWait) this.#finish(ending);
  }

  #finish(end: Outcome): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#ending ??= end;
    this.#cancelTimer?.();
    this.#stopListening();
    this.#onEnd(end);
  }
}
