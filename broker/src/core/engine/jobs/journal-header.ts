/**
 * Encodes a job's journal for the header in which a worker gets it: `JournalState` of journal.proto, in base64. A journal records the
 * steps, sleeps, waits and calls of a job's handler as entries, so that a replay gets their results again. Settled entries have a result,
 * and open ones do not yet.
 */
import { ByteWriter } from '../../protocol/bytes.ts';
import { ENTRY_KINDS, isUndoable } from '../../protocol/values/journal.ts';
import type { Entry, Journals } from '../state/journals.ts';

/** Field numbers and wire types. */
const STATE = { settled: 0x0a, parkDelayMs: 0x10, open: 0x1a, undoing: 0x20, edition: 0x28 } as const;
const ENTRY = { kind: 0x08, name: 0x12, occurrence: 0x18, value: 0x22, failure: 0x2a, hasUndo: 0x30, fanOut: 0x3a } as const;
const OPEN = { entries: 0x0a } as const;
const FAN_OUT = { number: 0x08, total: 0x10, digest: 0x18 } as const;
const FAILURE = { type: 0x0a, message: 0x12, code: 0x1a } as const;

const [stateOut, openOut, entryOut, failureOut, fanOutOut] = [
  new ByteWriter(),
  new ByteWriter(),
  new ByteWriter(),
  new ByteWriter(),
  new ByteWriter(),
];

export function journalHeader(settled: readonly Entry[], parkDelayMs: number, open: readonly Entry[] = [], edition?: number): string {
  stateOut.reset();
  for (const entry of settled) {
    writeEntry(entry);
    writeMessage(stateOut, STATE.settled, entryOut);
  }
  writeNumber(stateOut, STATE.parkDelayMs, parkDelayMs);
  openOut.reset();
  for (const entry of open) {
    writeEntry(entry);
    writeMessage(openOut, OPEN.entries, entryOut);
  }
  if (open.length > 0) writeMessage(stateOut, STATE.open, openOut);
  if (settled.some(({ form }) => form === 'UNDOING')) writeNumber(stateOut, STATE.undoing, 1);
  if (edition !== undefined) {
    stateOut.byte(STATE.edition);
    stateOut.varint(edition);
  }
  return stateOut.view(0, stateOut.length).toBase64();
}

/**
 * The format to send, if any. A worker infers the old format 0 from settled entries without a format. It cannot infer that from open ones,
 * because it gets only some of them, so 0 is sent then.
 */
export function formatOf({ edition, settledCount, openCount }: ReturnType<Journals['of']>): number | undefined {
  return edition > 0 || (settledCount === 0 && openCount > 0) ? edition : undefined;
}

/** The open entries. A fan-out (one call with many inputs) that lacks inputs is left out, so that the worker sends it again. */
export function openEntriesOf(journal: ReturnType<Journals['of']>): Entry[] {
  return journal.open().flatMap(([, entry]) => (journal.fanOuts.lacksInputs(entry) ? [] : entry));
}

function writeEntry(entry: Entry): void {
  entryOut.reset();
  writeNumber(entryOut, ENTRY.kind, ENTRY_KINDS.indexOf(entry.kind) + 1);
  writeText(entryOut, ENTRY.name, entry.name);
  writeNumber(entryOut, ENTRY.occurrence, entry.occurrence);
  writeText(entryOut, ENTRY.value, entry.value);
  if (isUndoable(entry) || (entry.hasUndo && entry.order === 0)) writeNumber(entryOut, ENTRY.hasUndo, 1);
  if (entry.form === 'FAN_OUT') {
    fanOutOut.reset();
    writeNumber(fanOutOut, FAN_OUT.number, entry.fanOutNumber);
    writeNumber(fanOutOut, FAN_OUT.total, entry.fanOut.total);
    writeNumber(fanOutOut, FAN_OUT.digest, entry.fanOut.digest);
    writeMessage(entryOut, ENTRY.fanOut, fanOutOut);
  }
  if (!entry.isFailed) return;
  failureOut.reset();
  writeText(failureOut, FAILURE.type, entry.failureType);
  writeText(failureOut, FAILURE.message, entry.failureMessage);
  writeText(failureOut, FAILURE.code, entry.failureCode);
  writeMessage(entryOut, ENTRY.failure, failureOut);
}

function writeNumber(out: ByteWriter, tag: number, value: number): void {
  if (value === 0) return;
  out.byte(tag);
  out.varint(value);
}

function writeText(out: ByteWriter, tag: number, text: string): void {
  if (text === '') return;
  out.byte(tag);
  out.text(text);
}

function writeMessage(out: ByteWriter, tag: number, message: ByteWriter): void {
  out.byte(tag);
  out.bytes(message.view(0, message.length));
}
