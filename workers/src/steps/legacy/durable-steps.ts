/** The steps, sleeps, waits and calls of one run of a handler: their names, their tries, and the promises that the handler gets. */
import type { JournalEntry } from '@millrace/client';
import type { AttemptScope } from '../../execution/attempt.ts';
import { failureOf, isError, NonRetryable } from '../../job/errors.ts';
import { type Outcome, outcome, outcomeOfError } from '../../job/outcome.ts';
import { isUnopened } from '../../job/unopened.ts';
import type { Logger } from '../../telemetry/log.ts';
import { type Branch, currentBranches, hasLost, runAsBranch } from '../branches.ts';
import { askedPauseMs, type Opening, operandsOf, patchOf, receiveOf, type Tries, triesOf } from '../entries.ts';
import { isInsideStep, NESTED } from '../inside-step.ts';
import { idOf } from '../journal.ts';
import type { StepMachine } from '../machine.ts';
import { DEPRECATED_PATCH, entryName, type Identity } from '../names.ts';
import { refusalOf } from '../refusal.ts';
import { checkInputs, resultOf } from '../results.ts';
import { type EndedTry, entryOfTry, runTry, StepArgument, type StepCode } from '../step-code.ts';
import { endsTries, errorOf, retryMark, StepFailed } from '../step-failed.ts';
import type { KeyOption, PatchOptions, ReceiveOptions, StepOptions } from '../steps.ts';
import { FORGOTTEN, never, Use } from '../use.ts';
import type { CheckpointWatch } from './checkpoint-watch.ts';
import { Departure } from './departure.ts';
import type { Replay } from './replay.ts';
import { ReplayChecks } from './replay-checks.ts';

type Kind = JournalEntry['kind'];
type HandOver = (entry: JournalEntry) => void;

/** The uses of one kind and name. */
interface Counter {
  readonly kind: Kind;
  readonly name: string;
  count: number;
  isInUse: boolean;
  /** The wait that the latest try has asked for, in milliseconds. A replay has it in the sleep that follows. */
  askedPauseMs: number;
}

/** A use that has no result yet. */
interface Pending {
  branches: readonly Branch[];
  counter?: Counter;
}

const nextOf = ({ kind, name, count }: Counter): Identity => ({ kind, name, occurrence: count + 1 });

const begun = async (operand: unknown): Promise<unknown> => (typeof operand === 'function' ? (operand as () => unknown)() : operand);

function freeing(counter: Counter, handOver: HandOver): HandOver {
  return (entry) => {
    counter.isInUse = false;
    handOver(entry);
  };
}

export class DurableSteps implements StepMachine {
  readonly #replay: Replay;
  readonly #jobId: string;
  readonly #scope: AttemptScope;
  readonly #checks: ReplayChecks;
  readonly #counters = new Map<string, Counter>();
  readonly #patches = new Map<string | undefined, Promise<unknown>>();
  readonly #pending = new Map<unknown, Pending>();
  /** Uses that the handler may not have awaited. */
  #unawaited: Use[] = [];
  #last: Use | undefined;
  #lastTurn = -1;
  /** What the code of failed steps has thrown. */
  readonly #originals = new Map<JournalEntry, unknown>();
  /** The entries of the errors that the handler has got for those. */
  readonly #entriesByError = new Map<unknown, JournalEntry>();
  /** Failures of steps that have no tries of their own, and so are repeated by the attempts of the job. */
  readonly #repeatable = new Set<JournalEntry>();

  constructor(replay: Replay, jobId: string, scope: AttemptScope, log: () => Logger, watch: CheckpointWatch | undefined) {
    this.#replay = replay;
    this.#jobId = jobId;
    this.#scope = scope;
    this.#checks = new ReplayChecks(replay, scope.stepRules, log, watch);
  }

  step(name: string, code: StepCode, options: StepOptions | undefined): Promise<unknown> {
    return this.#use('step', name, (onEntry, pending) => {
      const counter = this.#begin('step', name, options);
      const tries = triesOf(code, options);
      if (this.#replay.past.isUnmarkedTry(nextOf(counter), this.#nextPause(counter)))
        throw new Departure('Its last round had more tries than its attempts allow now. Restore them until this run has ended');
      void this.#tryAll(counter, code, tries, pending).then(freeing(counter, onEntry));
    });
  }

  /** `describe` throws for bad arguments. */
  open(kind: Kind, name: string, options: KeyOption | undefined, describe: () => Opening): Promise<unknown> {
    return this.#use(kind, name, (onEntry, pending) => {
      const counter = (pending.counter = this.#begin(kind, name, options));
      const opening = describe();
      this.#open(counter, opening, (entry) => {
        try {
          checkInputs(opening, entry);
        } catch (error) {
          return this.#refuse(`the call '${name}'`, error);
        }
        onEntry(entry);
      });
    });
  }

  /** Messages come in their order, so it needs no key. One that has lost a race may still be open. */
  receive(names: string | readonly string[], options: ReceiveOptions | undefined): Promise<unknown> {
    return this.#use('wait', 'receive', (onEntry) => {
      const [name, opening] = receiveOf(names, options);
      this.#open(this.#counterOf('wait', name), opening, onEntry);
    });
  }

  /** Only a true answer is written. A false one stays false, because the entries that show it stay. */
  patched(name: string, options: PatchOptions | undefined): Promise<unknown> {
    // Each call has its own marker here, so the key only says which calls share an answer.
    const shared = options?.key === undefined ? undefined : `${name}[${options.key}]`;
    const answer = this.#patches.get(shared) ?? this.#askPatch(name, options);
    if (shared !== undefined) this.#patches.set(shared, answer);
    return answer;
  }

  #askPatch(name: string, options: PatchOptions | undefined): Promise<unknown> {
    const before = [this.#last, this.#lastTurn] as const;
    return this.#use('patch', name, (onEntry) => {
      const replay = this.#replay;
      const counter = this.#counterOf('step', patchOf(name, options && { ...options, key: undefined }));
      const value = options?.deprecated ? DEPRECATED_PATCH : 'true';
      const entry = { kind: 'step', name: counter.name, occurrence: ++counter.count, value } as const;
      const handOver = (): void => onEntry({ ...entry, value: 'true' });
      if (replay.past.has(entry) || !replay.past.wasPassed('call'))
        return this.#whenAdmitted(() => replay.request({ id: idOf(entry), isOpen: false, handOver }) || replay.send(entry));
      // It ends at once, so the handler may return in this turn.
      [this.#last, this.#lastTurn] = before;
      onEntry({ ...entry, value: String(options?.deprecated === true) });
    });
  }

  async all(branches: readonly unknown[]): Promise<unknown> {
    return Promise.all(operandsOf('all', branches).map(([, operand]) => begun(operand)));
  }

  /** The losers never go on. The broker is not told, so it treats their waits as those of any race. */
  async race(branches: Readonly<Record<string, unknown>>): Promise<unknown> {
    const [outer, group] = [currentBranches(this), {}];
    const forks = operandsOf('race', branches).map(([winner, operand]) => {
      const branch = { group, isPlain: false, isLost: false };
      const pending = this.#pending.get(operand);
      if (pending) pending.branches = [...outer, branch];
      return { winner, branch, ended: runAsBranch(this, [...outer, branch], () => begun(operand)) };
    });
    const first = await Promise.race(forks.map((fork) => Promise.allSettled([fork.ended]).then(() => fork)));
    for (const { branch } of forks) branch.isLost = branch !== first.branch;
    for (const [use, pending] of this.#pending) {
      if (!hasLost(pending)) continue;
      this.#pending.delete(use);
      if (pending.counter) pending.counter.isInUse = false;
    }
    return { winner: first.winner, value: await first.ended };
  }

  get isPastJournal(): boolean {
    return this.#replay.isPastJournal;
  }

  handlerEnded(end: Outcome): void {
    this.#replay.handlerEnded(end);
  }

  supersede(): void {
    this.#replay.supersede();
  }

  /** Returns whether a checkpoint of the handler is to be saved. */
  admitCheckpoint(variables: object): boolean {
    return this.#checks.admitCheckpoint(variables);
  }

  /** The outcome of a handler that has returned. */
  outcomeOfReturn(end: Outcome): Outcome {
    this.#checks.stopIfShifted();
    if (end.kind !== 'complete' && end.kind !== 'later') return end;
    // What was made since the handler was last idle has lost no race. It belongs to a function that nobody awaits.
    const forgotten =
      this.#unawaited.find(({ isAwaited }) => !isAwaited) ?? (this.#lastTurn === this.#replay.turn ? this.#last : undefined);
    if (!forgotten) return end;
    return outcomeOfError(new NonRetryable(`The handler has returned, but it never awaited ${forgotten.label}. ${FORGOTTEN}`));
  }

  /** The outcome of a handler that has thrown. */
  outcomeOfThrow(error: unknown): Outcome {
    if (this.#replay.isDry) return outcomeOfError(error);
    this.#checks.stopIfShifted();
    // Pools such as p-map go on after a failure, and throw all of them at their end.
    if (isError(error) && error.name === 'AggregateError' && 'errors' in error && Array.isArray(error.errors))
      for (const one of error.errors) this.#runsAgain(one);
    if (!StepFailed.is(error)) return this.#replay.past.guarded(outcomeOfError(error));
    const entry = this.#entriesByError.get(error);
    const message = `'${error.step}' failed: ${failureOf(error)}`;
    const runsAgain = this.#runsAgain(error);
    // A handler without strict steps may have taken back its earlier steps, and rely on the incident.
    if (entry && runsAgain && (this.#scope.stepRules.isStrict || this.#replay.isUnwritten(entry))) {
      const end = outcomeOfError(this.#originals.has(entry) ? this.#originals.get(entry) : error);
      return end.kind === 'fail' ? { ...end, message: `Step ${message}` } : end;
    }
    const cure = runsAgain
      ? "The failure is in the journal, because another step followed it. A retry runs it again, as each attempt does with steps: 'strict'"
      : 'The failure is in the journal, so each attempt gets it again. Catch it, or repeat it with fromStep of runs.retry';
    return outcome.fail(`The step or call ${message.replace(/\.$/, '')}. ${cure}`, { retries: 0, cause: error });
  }

  /** An error ends the attempt. Lets the next one run its step again if it may, and returns whether it will. */
  #runsAgain(error: unknown): boolean {
    const entry = this.#entriesByError.get(error);
    return entry !== undefined && (this.#replay.isUnwritten(entry) || (this.#repeatable.has(entry) && this.#replay.markForRerun(entry)));
  }

  #use(kind: Kind | 'patch', name: string, begin: (onEntry: HandOver, pending: Pending) => void): Promise<unknown> {
    const pending: Pending = { branches: currentBranches(this) };
    if (hasLost(pending)) return never();
    const use = Use.of(kind, name);
    this.#pending.set(use, pending);
    // Sequential steps leave nothing behind.
    if (this.#unawaited.at(-1)?.isAwaited) void this.#unawaited.pop();
    this.#unawaited.push(use);
    this.#last = use;
    this.#lastTurn = this.#replay.turn;
    try {
      if (this.#replay.running > 0 && isInsideStep(this.#replay)) {
        // The outer step would never end.
        this.#replay.dropRunningSteps();
        throw new Error(NESTED);
      }
      begin((entry) => {
        if (!this.#pending.delete(use)) return;
        if (kind !== 'step' && entry.failure?.type === 'JournalFull') return this.#refuse(use.label, entry.failure.message);
        try {
          const value = resultOf(name, entry, this.#replay.outcomesOf(entry), this.#scope);
          if (entry.failure) use.reject(this.#errorOf(name, entry, entry.failure, value as object | undefined));
          else use.resolve(value);
        } catch (error) {
          this.#refuse(`the result of ${use.label}`, error);
        }
      }, pending);
    } catch (error) {
      const refusal = refusalOf(use.label, error);
      const isIncident = error instanceof Departure || isUnopened(error);
      this.#replay.end(isIncident ? refusal : outcome.fail(refusal.message, { retries: 0, cause: refusal.cause }));
    }
    return use;
  }

  #refuse(label: string, error: unknown): void {
    this.#replay.end(refusalOf(label, error));
  }

  /** Takes the name of a use of the handler. Throws if it may not be made. */
  #begin(kind: Kind, name: string, options: KeyOption | undefined): Counter {
    const counter = this.#take(kind, entryName(kind, name, options?.key));
    this.#checks.checkName(nextOf(counter), options?.key !== undefined);
    return counter;
  }

  #counterOf(kind: Kind, name: string): Counter {
    const key = `${kind}:${name}`;
    const counter = this.#counters.get(key) ?? { kind, name, count: 0, isInUse: false, askedPauseMs: 0 };
    this.#counters.set(key, counter);
    return counter;
  }

  #take(kind: Kind, name: string): Counter {
    const counter = this.#counterOf(kind, name);
    if (counter.isInUse)
      throw new Error('Another one of that name has not ended. Give those that overlap different names or keys, such as { key: order.id }');
    counter.isInUse = true;
    return counter;
  }

  #errorOf(name: string, entry: JournalEntry, failure: NonNullable<JournalEntry['failure']>, variables: object | undefined): Error {
    // A replay has no original, so a handler that decides by it would go another way.
    const hasCause = this.#originals.has(entry) && !this.#scope.stepRules.isStrict;
    const error = errorOf(name, failure, variables, hasCause ? { cause: this.#originals.get(entry) } : {});
    this.#entriesByError.set(error, entry);
    return error;
  }

  /** What has to wait keeps the asynchronous context of the handler, such as its span. */
  #whenAdmitted(begin: () => void): void {
    const admitted = this.#replay.admit();
    if (admitted) void admitted.then(begin);
    else begin();
  }

  #open(counter: Counter, opening: Opening, onEntry: HandOver, isChecked = true): void {
    const entry = { ...opening, name: counter.name, occurrence: ++counter.count };
    this.#request(entry, isChecked, freeing(counter, onEntry), () => this.#replay.send(entry));
  }

  /** Calls `begin` unless the broker has the entry, or it is refused. What only continues a step of the journal is not checked. */
  #request(entry: Identity, isChecked: boolean, handOver: HandOver, begin: () => void): void {
    this.#whenAdmitted(() => {
      const replay = this.#replay;
      const isOpenAlready = replay.past.takeOpen(entry);
      if (replay.request({ id: idOf(entry), isOpen: entry.kind !== 'step', handOver }) || isOpenAlready || replay.undoing) return;
      if (this.#checks.stopIfShifted()) return;
      if (isChecked) this.#checks.whenItFits(entry, begin);
      else begin();
    });
  }

  async #tryAll(counter: Counter, code: StepCode, tries: Tries, pending: Pending): Promise<JournalEntry> {
    const { attempts, pauseMs, undo } = tries;
    const { past } = this.#replay;
    const argument = new StepArgument(`${this.#jobId}:${counter.name}:${counter.count + 1}`, () =>
      this.#replay.stepSignal(undo !== undefined),
    );
    for (let count = 1; ; count += 1) {
      const own = nextOf(counter);
      counter.count += 1;
      const step = past.latestOf(own);
      const isLast = count >= attempts || step !== own;
      const attempt = (): Promise<EndedTry> => runTry(this.#replay, this.#scope, counter.name, code, argument, tries);
      const run = (): void => this.#try(counter, step, attempt, isLast, undo !== undefined);
      const begin = (): unknown => {
        if (undo) this.#replay.markStart(step);
        return this.#replay.waitsOpened()?.then(run) ?? run();
      };
      if (undo) past.noteUndoable(step);
      this.#replay.undoing?.note(step, { name: counter.name, id: argument.id, tries });
      const entry = await new Promise<JournalEntry>((resolve) => this.#request(step, count === 1 && step === own, resolve, begin));
      if (!entry.failure || hasLost(pending)) return entry;
      if (attempts === 1 && !endsTries(entry.failure)) this.#repeatable.add(entry);
      if (!past.isTriedAgain(entry, this.#nextPause(counter), !isLast)) return entry;
      await new Promise((resolve) => this.#pause(entry, Math.max(pauseMs(count), counter.askedPauseMs), resolve));
    }
  }

  #nextPause({ name }: Counter): Identity {
    return nextOf(this.#counterOf('sleep', name));
  }

  #pause(failed: JournalEntry, durationMs: number, onEnd: HandOver): void {
    try {
      this.#open(this.#take('sleep', failed.name), { kind: 'sleep', durationMs }, onEnd, failed.value !== retryMark(true));
    } catch (error) {
      this.#refuse(`the sleep '${failed.name}' between two tries of its step`, error);
    }
  }

  #try(counter: Counter, step: Identity, run: () => Promise<EndedTry>, isLast: boolean, hasUndo: boolean): void {
    const replay = this.#replay;
    if (!replay.stepBegins(idOf(step), hasUndo)) return;
    void run().then((ended) => {
      try {
        const entry = entryOfTry(step, ended, { isLast, hasUndo }, this.#scope.codec);
        const { failure } = entry;
        if (failure) this.#originals.set(entry, ended.result);
        counter.askedPauseMs = failure && !isLast ? askedPauseMs(ended.result) : 0;
        // A cancellation has aborted it.
        replay.stepEnded(replay.isCanceled && !hasUndo ? undefined : entry, failure && (isLast || endsTries(failure)));
      } catch (error) {
        replay.stepEnded(undefined);
        this.#refuse(`the result of the step '${counter.name}'`, error);
      }
    });
  }
}
