/** The steps, sleeps, waits and calls of one run of a handler: their names, their tries, and the promises that the handler gets. */
import { encodeVariables, type JournalEntry, parseJson } from '@millrace/client';
import type { AttemptScope } from '../execution/attempt.ts';
import { BpmnError, failureOf, isError, NonRetryable } from '../job/errors.ts';
import { settle } from '../job/handler.ts';
import { type Outcome, outcome, outcomeOfError } from '../job/outcome.ts';
import { resultOfCall } from '../job/run-result.ts';
import { withoutEnvelopes } from '../job/unopened.ts';
import type { Logger } from '../telemetry/log.ts';
import type { Call } from './call-entries.ts';
import type { CheckpointWatch } from './checkpoint-watch.ts';
import { askedPauseMs, type Opening, receiveOf, resultText, type Tries, triesOf } from './entries.ts';
import { isInsideStep, runAsStep } from './inside-step.ts';
import { idOf } from './journal.ts';
import { entryName, type Identity, PATCH_PREFIX } from './names.ts';
import { Departure, refusalOf } from './refusal.ts';
import type { Replay, StepEntry } from './replay.ts';
import { ReplayChecks } from './replay-checks.ts';
import { endsTries, errorOf, journalFailureOf, retryMark, StepFailed } from './step-failed.ts';
import { type StepCode, withTimeout } from './step-timeout.ts';
import type { ChildOutcome, KeyOption, ReceiveOptions, RunningStep, StepOptions } from './steps.ts';
import { Use } from './use.ts';

type Kind = JournalEntry['kind'];
type HandOver = (entry: JournalEntry) => void;

/** The signal is made when it is read, which most steps never do. */
class StepArgument implements RunningStep {
  readonly #replay: Replay;
  readonly id: string;

  constructor(id: string, replay: Replay) {
    this.id = id;
    this.#replay = replay;
  }

  get signal(): AbortSignal {
    return this.#replay.stepSignal;
  }
}

/** The uses of one kind and name. */
interface Counter {
  readonly kind: Kind;
  readonly name: string;
  count: number;
  isInUse: boolean;
  /** The wait that the latest try has asked for, in milliseconds. A replay has it in the sleep that follows. */
  askedPauseMs: number;
}

const nextOf = ({ kind, name, count }: Counter): Identity => ({ kind, name, occurrence: count + 1 });

function hasSameInputs({ all }: Call, { fanOut, failure }: JournalEntry): boolean {
  if (!all || !fanOut) return !fanOut && (!all || failure !== undefined);
  return all.total === fanOut.total && (all.digest === fanOut.digest || all.digest === 0 || fanOut.digest === 0);
}

function freeing(counter: Counter, handOver: HandOver): HandOver {
  return (entry) => {
    counter.isInUse = false;
    handOver(entry);
  };
}

export class DurableSteps {
  readonly #replay: Replay;
  readonly #jobId: string;
  readonly #scope: AttemptScope;
  readonly #checks: ReplayChecks;
  readonly #counters = new Map<string, Counter>();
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
    return this.#use('step', name, (onEntry) => {
      const counter = this.#begin('step', name, options);
      const tries = triesOf(code, options);
      if (this.#replay.past.isUnmarkedTry(nextOf(counter), this.#nextPause(counter)))
        throw new Departure('Its last round had more tries than its attempts allow now. Restore them until this run has ended');
      void this.#tryAll(counter, code, tries).then(freeing(counter, onEntry));
    });
  }

  /** `describe` throws for bad arguments. */
  open(kind: Kind, name: string, options: KeyOption | undefined, describe: () => Opening): Promise<unknown> {
    return this.#use(kind, name, (onEntry) => {
      const counter = this.#begin(kind, name, options);
      const opening = describe();
      this.#open(counter, opening, (entry) => {
        if (opening.kind !== 'call' || hasSameInputs(opening, entry)) return onEntry(entry);
        const cure = 'Make them in a step, or of the input of the run, in a fixed order';
        this.#refuse(`the call '${name}'`, new Departure(`Its inputs differ from those with which its jobs have run. ${cure}`));
      });
    });
  }

  /** Messages come in their order, so it needs no key. One that has lost a race may still be open. */
  receive(names: string | readonly string[], options: ReceiveOptions | undefined): Promise<unknown> {
    return this.#use('wait', 'receive', (onEntry) => {
      const [name, opening] = receiveOf(names, options);
      this.#open(this.#counterOf('wait', entryName('receive', name)), opening, onEntry);
    });
  }

  /** Only a true answer is written. A false one stays false, because the entries that show it stay. */
  patched(name: string): Promise<unknown> {
    const before = [this.#last, this.#lastTurn] as const;
    return this.#use('patch', name, (handOver) => {
      const replay = this.#replay;
      const counter = this.#counterOf('step', entryName('patch', PATCH_PREFIX + entryName('patch', name)));
      const entry = { kind: 'step', name: counter.name, occurrence: ++counter.count, value: 'true' } as const;
      if (replay.past.has(entry) || !replay.past.wasPassed('call'))
        return this.#whenAdmitted(() => replay.request({ id: idOf(entry), isOpen: false, handOver }) || replay.send(entry));
      // It ends at once, so the handler may return in this turn.
      [this.#last, this.#lastTurn] = before;
      handOver({ ...entry, value: 'false' });
    });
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
    const cure = 'Await it, and each async function that makes it: use for...of or Promise.all in place of forEach';
    return outcomeOfError(new NonRetryable(`The handler has returned, but it never awaited ${forgotten.label}. ${cure}`));
  }

  /** The outcome of a handler that has thrown. */
  outcomeOfThrow(error: unknown): Outcome {
    if (this.#replay.isDry) return outcomeOfError(error);
    this.#checks.stopIfShifted();
    // Pools such as p-map go on after a failure, and throw all of them at their end.
    if (isError(error) && error.name === 'AggregateError' && 'errors' in error && Array.isArray(error.errors))
      for (const one of error.errors) this.#runsAgain(one);
    if (!StepFailed.is(error)) return outcomeOfError(error);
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

  #use(kind: Kind | 'patch', name: string, begin: (onEntry: HandOver) => void): Promise<unknown> {
    let ends!: { resolve(value: unknown): void; reject(error: unknown): void };
    const use = new Use((resolve, reject) => (ends = { resolve, reject }));
    use.label = typeof name === 'string' ? `the ${kind} '${name}'` : `a ${kind}`;
    // Sequential steps leave nothing behind.
    if (this.#unawaited.at(-1)?.isAwaited) void this.#unawaited.pop();
    this.#unawaited.push(use);
    this.#last = use;
    this.#lastTurn = this.#replay.turn;
    try {
      if (this.#replay.running > 0 && isInsideStep(this.#replay)) {
        // The outer step would never end.
        this.#replay.dropRunningSteps();
        throw new Error('It is inside a step, whose code a replay skips. Move it out, or make the outer step a plain function');
      }
      begin((entry) => {
        if (kind !== 'step' && entry.failure?.type === 'JournalFull') return this.#refuse(use.label, entry.failure.message);
        let value: unknown;
        try {
          value = this.#replay.outcomesOf(entry)?.map((one) => this.#outcomeOfChild(name, one)) ?? this.#valueOf(entry);
        } catch (error) {
          return this.#refuse(`the result of ${use.label}`, error);
        }
        try {
          ends.resolve(this.#resultOf(name, entry, value));
        } catch (error) {
          use.markHandled();
          ends.reject(error);
        }
      });
    } catch (error) {
      this.#refuse(use.label, error);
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

  /** Throws for an entry that has failed. */
  #resultOf(name: string, entry: JournalEntry, value: unknown): unknown {
    if (!entry.failure) return entry.kind === 'call' ? resultOfCall(value, this.#scope.stepRules.edition) : value;
    const variables = value as object | undefined;
    // A replay has no original, so a handler that decides by it would go another way.
    const hasCause = this.#originals.has(entry) && !this.#scope.stepRules.isStrict;
    const error = errorOf(name, entry.failure, variables, hasCause ? { cause: this.#originals.get(entry) } : {});
    this.#entriesByError.set(error, entry);
    throw error;
  }

  #outcomeOfChild(name: string, child: JournalEntry): ChildOutcome<object> {
    const value = this.#valueOf(child) as object | undefined;
    return child.failure
      ? { status: 'rejected', reason: errorOf(name, child.failure, value, {}) }
      : { status: 'fulfilled', value: resultOfCall(value, this.#scope.stepRules.edition) as object };
  }

  #valueOf({ name, value }: Pick<JournalEntry, 'name' | 'value'>): unknown {
    if (value === '') return undefined;
    const { codec } = this.#scope;
    return codec ? codec.unpack(parseJson(value)) : withoutEnvelopes(parseJson(value), value, name);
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

  async #tryAll(counter: Counter, code: StepCode, tries: Tries): Promise<JournalEntry> {
    const { attempts, pauseMs, undo } = tries;
    const { past } = this.#replay;
    const argument = new StepArgument(`${this.#jobId}:${counter.name}:${counter.count + 1}`, this.#replay);
    for (let count = 1; ; count += 1) {
      const own = nextOf(counter);
      counter.count += 1;
      const step = past.latestOf(own);
      const isLast = count >= attempts || step !== own;
      const run = (): void => this.#try(counter, step, () => this.#run(counter.name, code, argument, tries), isLast, undo !== undefined);
      const begin = (): unknown => {
        if (undo) this.#replay.announceUndo();
        return this.#replay.waitsOpened()?.then(run) ?? run();
      };
      if (undo) past.noteUndoable(step);
      if (undo)
        this.#replay.undoing?.note(step, (value) => {
          const undoing: StepCode = (running) => undo(this.#valueOf({ name: counter.name, value }), running);
          return this.#run(`${counter.name} (undo)`, undoing, new StepArgument(`${argument.id}:undo`, this.#replay), tries);
        });
      const entry = await new Promise<JournalEntry>((resolve) => this.#request(step, count === 1 && step === own, resolve, begin));
      if (!entry.failure) return entry;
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

  #run(name: string, code: StepCode, argument: RunningStep, { timeoutMs }: Tries): Promise<unknown> {
    const { timing, aroundStep } = this.#scope;
    const settled: StepCode = (step) => settle(code(step), step);
    const limited = timeoutMs === undefined ? settled : withTimeout(settled, timeoutMs, timing);
    return runAsStep(this.#replay, aroundStep ? () => aroundStep(name, () => limited(argument)) : limited, argument);
  }

  #try(counter: Counter, step: Identity, run: () => Promise<unknown>, isLast: boolean, hasUndo: boolean): void {
    const { timing, codec } = this.#scope;
    const replay = this.#replay;
    if (!replay.stepBegins(idOf(step))) return;
    const beganAtMs = timing.now();
    const onEnd = (hasFailed: boolean) => (result: unknown) => {
      try {
        const durationMs = Math.round(timing.now() - beganAtMs);
        const failure = hasFailed ? journalFailureOf(result) : undefined;
        const given = hasFailed ? (BpmnError.is(result) ? result.variables : undefined) : result;
        const packed = codec ? codec.pack(given) : given;
        const text = hasFailed ? encodeVariables(packed as object | undefined) : resultText(packed);
        const value = failure && !endsTries(failure) ? retryMark(!isLast) : text;
        const entry: StepEntry = {
          kind: 'step',
          name: step.name,
          occurrence: step.occurrence,
          value,
          failure,
          durationMs,
          hasUndo: (hasUndo && !failure) || undefined,
        };
        if (failure) this.#originals.set(entry, result);
        counter.askedPauseMs = failure && !isLast ? askedPauseMs(result) : 0;
        replay.stepEnded(entry, failure && (isLast || endsTries(failure)));
      } catch (error) {
        replay.stepEnded(undefined);
        this.#refuse(`the result of the step '${counter.name}'`, error);
      }
    };
    run().then(onEnd(false), onEnd(true));
  }
}
