/**
 * Helpers for all kinds of journal entries: the fields that name an entry's job, and the size limit of a journal. A journal records the
 * steps, sleeps, waits and calls of a job's handler as entries, so that a replay gets their results again.
 */
import type { Value } from '../../protocol/value-types.ts';
import { LOST } from '../../protocol/values/journal.ts';
import type { Processing } from '../processing/processing.ts';
import { type Entry, entryBytes } from '../state/journals.ts';

/** A worker gets the journal in base64 with the job, and the job's variables must fit into the same gRPC message. */
const JOURNAL_BYTES_MAX = 2 * 1024 * 1024;

/** How an entry has ended. */
export type Settlement = Partial<Pick<Entry, 'value' | 'isFailed' | 'failureType' | 'failureMessage' | 'failureCode'>>;

/** The fields that tie a new entry to its job, and its start time. */
export function entryOfJob(
  p: Processing,
  jobKey: number,
  { processInstanceKey, elementInstanceKey, tenantId }: Value<'JOB'> | Entry,
): Partial<Entry> {
  return { jobKey, processInstanceKey, elementInstanceKey, tenantId, startTime: p.nowMs };
}

export function journalBytesMax(p: Processing): number {
  return Math.min(JOURNAL_BYTES_MAX, Math.floor(p.config.messageBytesMax / 2));
}

/** Returns the failure that replaces a result which would make the journal too large; undefined if the result fits. */
export function overflowOf(p: Processing, entry: Entry, settlement: Settlement): Settlement | undefined {
  const more = entryBytes({ ...entry, ...settlement }) - entryBytes(entry);
  const max = journalBytesMax(p);
  const { bytes, keptChildBytes } = p.state.journals.of(entry.jobKey);
  if (more === 0 || (settlement.failureType === LOST && entry.races.length > 0) || bytes - keptChildBytes + more <= max) return undefined;
  const what = entry.kind === 'WAIT' ? 'message' : 'result';
  const failureMessage = `Expected a journal of at most ${max} bytes, but it has no room for a ${what} of ${more} bytes. Keep large data outside of it.`;
  return { isFailed: true, failureType: 'JournalFull', failureMessage };
}
