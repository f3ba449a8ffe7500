/** The broker's side of one job's journal, in memory. The test answers its waits and calls. */
import {
  encodeVariables,
  type JournalEntry,
  type NewJournalEntry,
  parseJson,
  type WriteJournalRequest,
  type WrittenJournal,
} from '@millrace/client';
import { EntryKind, JournalState, type JournalEntry as WireEntry } from '@millrace/proto/v1/journal';
import { BpmnError } from '../errors.ts';
import { GatewayError } from '../gateway.ts';
import type { Variables } from '../job.ts';
import { idOf, JOURNAL_HEADER } from '../steps/journal.ts';
import { journalFailureOf } from '../steps/step-failed.ts';

const WIRE_KINDS: Readonly<Record<JournalEntry['kind'], EntryKind>> = {
  step: EntryKind.ENTRY_KIND_STEP,
  sleep: EntryKind.ENTRY_KIND_SLEEP,
  wait: EntryKind.ENTRY_KIND_WAIT,
  call: EntryKind.ENTRY_KIND_CALL,
};

export const entryToWire = (entry: JournalEntry): WireEntry => ({ ...entry, kind: WIRE_KINDS[entry.kind] });

/** What a test says to the sleeps, waits and calls of a handler. Each function is called once for each of them, also after replays. */
export interface StepAnswers {
  /** Is told of a sleep, also of one between two tries of a step. */
  readonly onSleep?: (sleep: { readonly name: string; readonly durationMs: number }) => void;
  /** Returns the variables of the message, or nothing if none comes. Default: none comes. */
  readonly onWait?: (wait: {
    readonly name: string;
    readonly message: string;
    readonly correlationKey: string;
  }) => object | undefined | Promise<object | undefined>;
  /** Returns the result of the job or process, or throws its `BpmnError`. Default: no call ends. */
  readonly onCall?: (call: {
    readonly name: string;
    readonly job: string | undefined;
    readonly process: string | undefined;
    readonly variables: Variables;
  }) => object | undefined | Promise<object | undefined>;
}

/** The limits of a broker. */
const ENTRIES_MAX = 10_000;
const BYTES_MAX = 2 * 1024 * 1024;

type Key = Pick<JournalEntry, 'kind' | 'name' | 'occurrence'>;

export class MemoryJournal {
  readonly #answers: StepAnswers;
  readonly #now: () => number;
  readonly #ids = new Set<string>();
  readonly #settled: JournalEntry[] = [];
  /** Open entries with the times at which they are due. */
  readonly #open = new Map<Key, number>();
  #bytes = 0;
  #parkDelayMs = 0;
  /** Answers that the test has promised. */
  readonly promised = new Set<Promise<void>>();
  isParked = false;
  /** Called when a parked job is to be offered again. */
  onWake: () => void = () => {};

  constructor(answers: StepAnswers, now: () => number) {
    this.#answers = answers;
    this.#now = now;
  }

  /** Time until the next sleep or time-out is due; undefined if none is open. */
  get dueInMs(): number | undefined {
    const dueAtMs = [...this.#open.values()].reduce((least, dueMs) => Math.min(least, dueMs), Number.POSITIVE_INFINITY);
    return Number.isFinite(dueAtMs) ? Math.max(0, dueAtMs - this.#now()) : undefined;
  }

  get settled(): readonly JournalEntry[] {
    return this.#settled;
  }

  get open(): readonly Key[] {
    return [...this.#open.keys()];
  }

  /** The headers of a delivery. */
  headersJson(given: string): string {
    if (this.#ids.size === 0) return given;
    const settled = this.#settled.map(entryToWire);
    const bytes = JournalState.encode({ settled, parkDelayMs: this.#parkDelayMs }).finish();
    return JSON.stringify({ ...JSON.parse(given || '{}'), [JOURNAL_HEADER]: Buffer.from(bytes).toString('base64') });
  }

  write(request: Omit<WriteJournalRequest, 'jobKey'>): WrittenJournal {
    const { known = 0, entries = [], park = false, resumeWithParkDelayMs = 0 } = request;
    const added = entries.filter((entry) => !this.#ids.has(idOf(entry)));
    const bytes = added.reduce(
      (sum, entry) => sum + Buffer.byteLength(entry.name + (entry.kind === 'step' ? entry.value : '')),
      this.#bytes,
    );
    if (this.#ids.size + added.length > ENTRIES_MAX || bytes > BYTES_MAX)
      throw new GatewayError(
        'FAILED_PRECONDITION',
        `Expected a journal of at most ${ENTRIES_MAX} entries and 2 MiB, but it would have more`,
      );
    this.#bytes = bytes;
    this.settleDue();
    for (const entry of added) this.#add(entry);
    this.#parkDelayMs = Math.max(this.#parkDelayMs, resumeWithParkDelayMs);
    if (resumeWithParkDelayMs > 0) this.#wake();
    const settled = this.#settled.slice(known);
    const parked = park && settled.length === 0;
    this.isParked ||= parked;
    return { settled, parked, nextDueInMs: this.dueInMs };
  }

  settleDue(): void {
    const due = [...this.#open].filter(([, dueMs]) => dueMs <= this.#now()).sort(([, one], [, other]) => one - other);
    for (const [key] of due) this.#settle(key, { value: '' });
  }

  #add(entry: NewJournalEntry): void {
    const { kind, name, occurrence } = entry;
    const key = { kind, name, occurrence };
    const { onSleep, onWait, onCall } = this.#answers;
    const nowMs = this.#now();
    this.#ids.add(idOf(key));
    this.#open.set(key, Number.POSITIVE_INFINITY);
    if (entry.kind === 'step') this.#settle(key, { value: entry.value, failure: entry.failure });
    else if (entry.kind === 'sleep') {
      const durationMs = Math.max(0, entry.durationMs ?? (entry.untilMs ?? 0) - nowMs);
      this.#open.set(key, nowMs + durationMs);
      onSleep?.({ name, durationMs });
      if (durationMs === 0) this.#settle(key, { value: '' });
    } else if (entry.kind === 'wait') {
      this.#open.set(key, nowMs + (entry.timeoutMs ?? Number.POSITIVE_INFINITY));
      if (onWait) this.#await(key, async () => onWait({ name, message: entry.messageName, correlationKey: entry.correlationKey }));
    } else if (onCall) {
      const call = { name, job: entry.jobType, process: entry.processId, variables: parseJson(entry.variables || '{}') as Variables };
      this.#await(key, async () => (await onCall(call)) ?? {});
    }
  }

  #await(key: Key, answer: () => Promise<object | undefined>): void {
    const promised: Promise<void> = answer()
      .then((variables) => variables && this.#settle(key, { value: encodeVariables(variables) }))
      .catch((error: unknown) => {
        const value = BpmnError.is(error) ? encodeVariables(error.variables) : '';
        this.#settle(key, { value, failure: journalFailureOf(error) });
      })
      .finally(() => this.promised.delete(promised));
    this.promised.add(promised);
  }

  #settle(key: Key, end: Pick<JournalEntry, 'value' | 'failure'>): void {
    if (!this.#open.delete(key)) return;
    this.#settled.push({ ...key, ...end });
    this.#wake();
  }

  #wake(): void {
    if (!this.isParked) return;
    this.isParked = false;
    this.onWake();
  }
}
