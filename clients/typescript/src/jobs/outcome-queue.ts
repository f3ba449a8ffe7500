/**
 * Collects outcomes that are reported at the same moment into batches, and gives each its own
 * result.
 */
import { encodeMessage } from '@millrace/proto/fast-writer';
import { type Outcome, WorkRequest } from '@millrace/proto/v1/job_stream';
import type { NewEntry } from '@millrace/proto/v1/journal';
import type { LogLine } from '@millrace/proto/v1/progress';
import type { MillraceError } from '../errors/errors.ts';

interface Waiter<R> {
  readonly resolve: (result: R) => void;
  readonly reject: (error: MillraceError) => void;
  readonly isJournal: boolean;
}

interface QueuedOutcome<R> {
  readonly outcome: Outcome;
  readonly waiter: Waiter<R>;
}

/** Outcomes of one batch; the limit of the contract. */
const BATCH_OUTCOMES_MAX = 1_000;
/**
 * Characters of variables after which a batch is sent, so that it stays below the 4 MB of a
 * gateway.
 */
const BATCH_CHARACTERS_MAX = 500_000;
/** What an entry of a journal or a log line needs besides its texts, at most. */
const ENTRY_CHARACTERS = 64;

/** The largest batch number. It is used to measure a batch whose real number is not known yet. */
const BATCH_NUMBER_MAX = 2n ** 64n - 1n;

/**
 * Sends a batch. Returns whether there is room for another one; if not, the queue waits for
 * `resume`.
 */
export type BatchSender = (batch: bigint, outcomes: Outcome[]) => boolean;

/** The outcomes of one stream. `R` is the type of their results. */
export class OutcomeQueue<R> {
  readonly #send: BatchSender;
  /** Who waits for the result of a sent outcome, by the number of its batch. The variables are not kept. */
  readonly #sent = new Map<bigint, Waiter<R>[]>();
  #queued: QueuedOutcome<R>[] = [];
  #pending = 0;
  #lastBatch = 0n;
  #hasRoom = true;
  #isScheduled = false;
  #onEmpty: (() => void)[] = [];

  constructor(send: BatchSender) {
    this.#send = send;
  }

  /** Outcomes without a result, queued or sent. */
  get pending(): number {
    return this.#pending;
  }

  /**
   * Queues an outcome. Resolves with its result; rejects with its error, or with the error of
   * `fail`.
   */
  add(outcome: Outcome): Promise<R> {
    return new Promise<R>((resolve, reject) => {
      this.#queued.push({ outcome, waiter: { resolve, reject, isJournal: outcome.writeJournal !== undefined } });
      this.#changePending(1);
      if (this.#isScheduled) return;
      this.#isScheduled = true;
      // Handlers that end in this turn of the event loop share a batch. A single outcome is still
      // sent within the turn.
      setImmediate(() => this.#flush());
    });
  }

  /** Gives the outcomes of a batch their results. `resultOf` takes the index in the batch. */
  settle(batch: bigint, resultOf: (index: number, isJournal: boolean) => R | MillraceError): void {
    // Empty the list, because an old hash table of the map can keep it alive until the next full garbage collection.
    const entries = this.#sent.get(batch)?.splice(0);
    if (entries === undefined) return;
    this.#sent.delete(batch);
    entries.forEach(({ resolve, reject, isJournal }, index) => {
      const result = resultOf(index, isJournal);
      if (result instanceof Error) reject(result);
      else resolve(result);
    });
    this.#changePending(-entries.length);
  }

  /** Sends what is queued, because there is room again. */
  resume(): void {
    this.#hasRoom = true;
    this.#flush();
  }

  /** Rejects every outcome without a result. */
  fail(error: MillraceError): void {
    const all = [...[...this.#sent.values()].flat(), ...this.#queued.map(({ waiter }) => waiter)];
    this.#sent.clear();
    this.#queued = [];
    for (const { reject } of all) reject(error);
    this.#changePending(-all.length);
  }

  /** Resolves when no outcome waits for its result, also after `fail`. */
  whenEmpty(): Promise<void> {
    return this.#pending === 0 ? Promise.resolve() : new Promise((resolve) => this.#onEmpty.push(resolve));
  }

  #changePending(change: number): void {
    this.#pending += change;
    if (this.#pending > 0) return;
    for (const resolve of this.#onEmpty) resolve();
    this.#onEmpty = [];
  }

  #flush(): void {
    this.#isScheduled = false;
    while (this.#hasRoom && this.#queued.length > 0) {
      const entries = this.#nextBatch();
      this.#lastBatch += 1n;
      const waiters = entries.map(({ waiter }) => waiter);
      this.#sent.set(this.#lastBatch, waiters);
      const outcomes = entries.map(({ outcome }) => outcome);
      this.#hasRoom = this.#send(this.#lastBatch, outcomes);
    }
  }

  #nextBatch(): QueuedOutcome<R>[] {
    let characters = 0;
    let length = 0;
    for (const { outcome } of this.#queued) {
      characters += charactersOf(outcome);
      if (length > 0 && (length >= BATCH_OUTCOMES_MAX || characters > BATCH_CHARACTERS_MAX)) break;
      length += 1;
    }
    return this.#queued.splice(0, length);
  }
}

function charactersOf({ complete, fail, throwError, writeJournal, reportProgress }: Outcome): number {
  if (reportProgress !== undefined) return reportProgress.lines.reduce(addLine, reportProgress.progress?.message.length ?? 0);
  if (writeJournal !== undefined) return writeJournal.entries.reduce(addEntry, 0);
  const failure = fail ?? throwError;
  const activated = complete?.result?.activateElements.reduce((sum, { variables }) => sum + variables.length, 0) ?? 0;
  const texts = [complete?.variables, failure?.variables, failure?.message, fail?.stackTrace, throwError?.code];
  return texts.reduce((sum, text) => sum + (text?.length ?? 0), activated);
}

function addLine(sum: number, { message }: LogLine): number {
  return sum + ENTRY_CHARACTERS + message.length;
}

function addEntry(sum: number, { name, step, wait, call, receive, callAll, restart }: NewEntry): number {
  const failure = step?.failure;
  const texts = failure ? failure.type + failure.message + failure.code : wait ? wait.messageName + wait.correlationKey : '';
  const ofCall = call ? call.variables.length + (call.jobType ?? call.processId ?? '').length : 0;
  const listed = (callAll?.inputs ?? receive?.names)?.reduce((length, text) => length + text.length, 0) ?? 0;
  return (
    sum + ENTRY_CHARACTERS + listed + (restart?.variables.length ?? 0) + name.length + (step?.value.length ?? 0) + texts.length + ofCall
  );
}

export function canShareBatch(outcome: Outcome): boolean {
  return charactersOf(outcome) <= BATCH_CHARACTERS_MAX;
}

/** The size of a batch with nothing but this outcome, in bytes; 0 if it can share a batch with others. */
export function bytesWhenLarge(outcome: Outcome): number {
  if (canShareBatch(outcome)) return 0;
  return encodeMessage(WorkRequest, { outcomes: { batch: BATCH_NUMBER_MAX, outcomes: [outcome] } }).length;
}
