/**
 * The services for journals (the records of durable steps) and for progress reports, as the scripted gateway, a fake for tests, serves
 * them.
 */

import type { ServerUnaryCall, sendUnaryData, UntypedServiceImplementation } from '@grpc/grpc-js';
import type { JournalEntry, NewJournalEntry } from '@millrace/client';
import type { NewEntry, WriteJournalRequest, WriteJournalResponse } from '@millrace/proto/v1/journal';
import type { ReportProgressRequest } from '@millrace/proto/v1/progress';
import { entryToWire, MemoryJournal } from '../memory-journal.ts';
import { type GatewayState, refusal } from './gateway-state.ts';

/** What a scripted gateway keeps of one job's steps. Its clock stands still. */
export interface RecordedJournal {
  /** In the order in which they have settled. */
  readonly settled: readonly JournalEntry[];
  readonly isParked: boolean;
  /** The texts of the job's log. */
  readonly lines: readonly string[];
  /** How old each of them was when the worker sent it, in milliseconds. */
  readonly lineAgesMs: readonly number[];
  /** The latest progress. */
  readonly progress: { readonly done: number; readonly total: number; readonly message: string } | undefined;
  /** Moves the clock. Sleeps and time-outs that are due settle. */
  advance(spanMs: number): void;
}

class JobJournal implements RecordedJournal {
  readonly lines: string[] = [];
  readonly lineAgesMs: number[] = [];
  progress: RecordedJournal['progress'];
  readonly #state: GatewayState;
  readonly #memory: MemoryJournal;
  #nowMs = Date.now();
  /** The lease token with which the job was last parked, that is, released to wait. It stays valid until the next activation. */
  #parkedToken: string | undefined;

  constructor(state: GatewayState) {
    this.#state = state;
    this.#memory = new MemoryJournal(state.script.steps ?? {}, () => this.#nowMs);
  }

  get settled(): readonly JournalEntry[] {
    return this.#memory.settled;
  }

  get isParked(): boolean {
    return this.#memory.isParked;
  }

  advance(spanMs: number): void {
    this.#nowMs += spanMs;
    this.#memory.settleDue();
  }

  /** Whether the token is that of the job's present attempt. */
  accepts(key: string, leaseToken: string): boolean {
    const { store } = this.#state;
    return store.isLatestToken(key, leaseToken) && (store.isLeased(key) || this.#parkedToken === leaseToken);
  }

  write(request: WriteJournalRequest): WriteJournalResponse {
    const entries = request.entries.map((entry) => ({ ...entryFromWire(entry), edition: entry.edition, race: entry.race }));
    const { settled, parked, nextDueInMs, edition } = this.#state.store.writeJournal(String(request.jobKey), this.#memory, {
      ...request,
      entries,
    });
    if (parked) this.#parkedToken = request.leaseToken;
    return { settled: settled.map(entryToWire), parked, edition, nextDueInMs: nextDueInMs === undefined ? undefined : BigInt(nextDueInMs) };
  }

  report({ lines, progress }: ReportProgressRequest): object {
    this.lines.push(...lines.map(({ message }) => message));
    this.lineAgesMs.push(...lines.map(({ ageMs = 0n }) => Number(ageMs)));
    if (progress) this.progress = { done: Number(progress.done), total: Number(progress.total), message: progress.message };
    return {};
  }
}

/** The handlers of both services, and the journals that they write. Without `steps` in the script the gateway has neither service. */
export function journalCalls(state: GatewayState): {
  readonly calls: UntypedServiceImplementation;
  readonly journalOf: (jobKey: bigint) => RecordedJournal;
} {
  const journals = new Map<bigint, JobJournal>();
  const journalOf = (jobKey: bigint): JobJournal => journals.getOrInsertComputed(jobKey, () => new JobJournal(state));
  const fenced =
    <Request extends { jobKey: bigint; leaseToken: string }>(act: (journal: JobJournal, request: Request) => object) =>
    ({ request }: ServerUnaryCall<Request, object>, reply: sendUnaryData<object>): void => {
      if (!state.script.steps) return reply(refusal('UNIMPLEMENTED'));
      const journal = journalOf(request.jobKey);
      if (journal.accepts(String(request.jobKey), request.leaseToken)) reply(null, act(journal, request));
      else reply(refusal('NOT_FOUND'));
    };
  const writeJournal = fenced<WriteJournalRequest>((journal, request) => journal.write(request));
  const reportProgress = fenced<ReportProgressRequest>((journal, request) => journal.report(request));
  return { calls: { writeJournal, reportProgress }, journalOf };
}

function entryFromWire({ name, occurrence, step, sleep, wait, call }: NewEntry): NewJournalEntry {
  const key = { name, occurrence };
  if (sleep?.untilMs !== undefined) return { ...key, kind: 'sleep', untilMs: Number(sleep.untilMs) };
  if (sleep) return { ...key, kind: 'sleep', durationMs: Number(sleep.durationMs) };
  if (call) return { ...key, kind: 'call', jobType: call.jobType, processId: call.processId, variables: call.variables };
  if (!wait) return { ...key, kind: 'step', value: step?.value ?? '', failure: step?.failure };
  const timeoutMs = wait.timeoutMs === undefined ? undefined : Number(wait.timeoutMs);
  return { ...key, kind: 'wait', messageName: wait.messageName || name, correlationKey: wait.correlationKey, timeoutMs };
}
