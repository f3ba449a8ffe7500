/** The collection of the entries of journals. `collections.ts` explains how a collection is declared. */
import { ENTRY_KINDS } from '../../../core/protocol/values/journal.ts';
import { date, enumValue, flag, integer, key, nullable, text } from './field.ts';

/** WITHDRAWN: the job has ended before the entry. */
export const ENTRY_STATES = ['OPEN', 'COMPLETED', 'FAILED', 'TIMED_OUT', 'WITHDRAWN'] as const;

export const journalEntries = {
  entryKey: key,
  kind: enumValue(ENTRY_KINDS),
  name: text,
  occurrence: integer,
  state: enumValue(ENTRY_STATES),
  /** Its place among the settled entries of its job, from 1. */
  order: nullable(integer),
  startTime: date,
  endTime: nullable(date),
  /** JSON text, or its beginning. */
  value: nullable(text),
  isValueCut: flag,
  failureType: nullable(text),
  failureMessage: nullable(text),
  failureCode: nullable(text),
  /** The message of a wait, or the process of a call. */
  target: nullable(text),
  correlationKey: nullable(text),
  dueDate: nullable(date),
  calledInstanceKey: nullable(key),
  jobKey: key,
  elementInstanceKey: key,
  processInstanceKey: key,
  tenantId: text,
} as const;

/** The entries whose value is cut. `outline`: the whole JSON with its long strings emptied; null if it is from before feature level 4. */
export const cutEntries = { entryKey: key, outline: nullable(text), processInstanceKey: key, tenantId: text } as const;
