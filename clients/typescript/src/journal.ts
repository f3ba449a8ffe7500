/** Reads and writes the journal of a job. */
import { decodeMessage } from '@millrace/proto/fast-reader';
import { encodeMessage } from '@millrace/proto/fast-writer';
import type { Outcome } from '@millrace/proto/v1/job_stream';
import {
  JournalService,
  JournalState,
  type NewEntry,
  type JournalEntry as WireEntry,
  WriteJournalRequest as WireRequest,
  WriteJournalResponse,
} from '@millrace/proto/v1/journal';
import { invalidArgument } from './errors.ts';
import type { HandOverJobRequest } from './job-commands.ts';
import { keyToWire } from './keys.ts';
import type { CallOptions } from './options.ts';
import type { Transport } from './transport.ts';

/** Why a step or a call has failed. */
export interface JournalFailure {
  /** The name of the error's class; `Canceled` for a call whose instance was canceled. */
  readonly type: string;
  readonly message: string;
  /** Empty for none. */
  readonly code: string;
}

/** A settled entry of a journal. Kind, name and occurrence identify it. */
export interface JournalEntry {
  readonly kind: 'step' | 'sleep' | 'wait' | 'call';
  readonly name: string;
  /** Counts the uses of this kind and name by the handler, from 1. */
  readonly occurrence: number;
  /** JSON text of the result, or of the variables of a message or a BPMN error. Empty for none. */
  readonly value: string;
  readonly failure?: JournalFailure | undefined;
}

/** A step that has ended, or a sleep, wait or call that begins. `value` and `variables` are JSON text; times are whole milliseconds. */
export type NewJournalEntry = Pick<JournalEntry, 'name' | 'occurrence'> &
  (
    | { readonly kind: 'step'; readonly value: string; readonly failure?: JournalFailure | undefined; readonly durationMs?: number }
    | { readonly kind: 'sleep'; readonly durationMs?: number; readonly untilMs?: number }
    | { readonly kind: 'wait'; readonly messageName: string; readonly correlationKey: string; readonly timeoutMs?: number | undefined }
    | {
        readonly kind: 'call';
        readonly jobType?: string | undefined;
        readonly processId?: string | undefined;
        readonly variables: string;
        readonly attempts?: number | undefined;
        readonly backoffFromMs?: number | undefined;
        readonly backoffToMs?: number | undefined;
        readonly priority?: number | undefined;
        readonly failWhenExhausted?: boolean | undefined;
        readonly queue?: string | undefined;
      }
  );

/** What a handler has done since its last write. */
export interface WriteJournalRequest extends HandOverJobRequest {
  /** How many settled entries the caller knows. Default: 0. */
  readonly known?: number | undefined;
  /** Added in this order. Default: none, and the call only reads. */
  readonly entries?: readonly NewJournalEntry[] | undefined;
  /** Ends the lease until an open entry settles, unless the answer has settled entries. Default: false. */
  readonly park?: boolean | undefined;
  /** Above 0: offers a parked job again at once, and tells its workers to wait so long before they park it. */
  readonly resumeWithParkDelayMs?: number | undefined;
}

/** The journal after a write. */
export interface WrittenJournal {
  /** The settled entries after the first `known`, in order. */
  readonly settled: readonly JournalEntry[];
  /** The job is parked, and needs no outcome. */
  readonly parked: boolean;
  /** Time until the next open sleep or time-out is due; undefined if there is none. */
  readonly nextDueInMs?: number | undefined;
}

const METHOD = {
  path: JournalService.writeJournal.path,
  requestSerialize: (message: WireRequest) => encodeMessage(WireRequest, message),
  responseDeserialize: (bytes: Buffer) => decodeMessage(WriteJournalResponse, bytes),
};

export async function writeJournal(transport: Transport, request: WriteJournalRequest, options?: CallOptions): Promise<WrittenJournal> {
  const { leaseToken, known = 0, entries = [], park = false, resumeWithParkDelayMs = 0 } = request;
  const message = { jobKey: keyToWire(request.jobKey), leaseToken, known, entries: entries.map(entryToWire), park, resumeWithParkDelayMs };
  return journalFromWire(await transport.unary(METHOD, message, { idempotent: true }, options));
}

/** Converts a write for the job stream. */
export function journalOutcome({ jobKey, leaseToken, known = 0, entries = [], park = false }: WriteJournalRequest): Outcome {
  return { jobKey: keyToWire(jobKey), leaseToken, writeJournal: { known, entries: entries.map(entryToWire), park } };
}

export function journalFromWire({ settled, parked, nextDueInMs }: WriteJournalResponse): WrittenJournal {
  return { settled: settled.map(entryFromWire), parked, nextDueInMs: nextDueInMs === undefined ? undefined : Number(nextDueInMs) };
}

/** Reads the header `millrace:journal` of a job. `parkDelayMs`: how long its handler must be idle before it is parked. Throws for other text. */
export function readJournal(header: string): { readonly settled: readonly JournalEntry[]; readonly parkDelayMs: number } {
  const { settled, parkDelayMs } = decodeMessage(JournalState, Buffer.from(header, 'base64'));
  return { settled: settled.map(entryFromWire), parkDelayMs };
}

/** By the numbers of `EntryKind`. */
const KINDS: readonly (string | undefined)[] = [undefined, 'step', 'sleep', 'wait', 'call'];

function entryFromWire({ kind, name, occurrence, value, failure }: WireEntry): JournalEntry {
  return { kind: KINDS[kind] as JournalEntry['kind'], name, occurrence, value, failure };
}

function entryToWire(entry: NewJournalEntry): NewEntry {
  const { name, occurrence } = entry;
  switch (entry.kind) {
    case 'step':
      return { name, occurrence, step: { value: entry.value, failure: entry.failure, durationMs: int64(entry.durationMs) ?? 0n } };
    case 'sleep':
      return { name, occurrence, sleep: { durationMs: int64(entry.durationMs), untilMs: int64(entry.untilMs) } };
    case 'wait': {
      const { messageName, correlationKey, timeoutMs } = entry;
      return { name, occurrence, wait: { messageName, correlationKey, timeoutMs: int64(timeoutMs) } };
    }
    case 'call': {
      const { jobType, processId, variables, attempts = 0, priority = 0, failWhenExhausted, queue } = entry;
      const backoff = { backoffFromMs: int64(entry.backoffFromMs) ?? 0n, backoffToMs: int64(entry.backoffToMs) ?? 0n };
      const target = failWhenExhausted || queue !== undefined ? { newerJobType: jobType } : { jobType };
      return { name, occurrence, call: { ...target, processId, variables, attempts, priority, failWhenExhausted, queue, ...backoff } };
    }
    default:
      throw invalidArgument(`Expected the entry '${name}' to be of the kind step, sleep, wait or call`);
  }
}

function int64(milliseconds: number | undefined): bigint | undefined {
  if (milliseconds === undefined) return undefined;
  if (!Number.isSafeInteger(milliseconds)) throw invalidArgument(`Expected a whole number of milliseconds, but got ${milliseconds}`);
  return BigInt(milliseconds);
}
