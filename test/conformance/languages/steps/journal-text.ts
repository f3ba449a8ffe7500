/** Journal entries as the files of transitions write them: `KIND NAME:OCCURRENCE`, and for a failure what all SDKs agree on. */
import { ok } from 'node:assert';
import type { JournalEntryState, NewJournalEntry } from '@millrace/client';
import { CHILD_TYPE } from './stage.ts';

/** Other types are class names of one language. */
const SHARED_TYPES = new Set(['NonRetryable', 'TimeoutError', 'Failed', 'Lost']);
const MARKS: Readonly<Record<string, string>> = { retried: '{"retried":true}', final: '{"retried":false}' };

export function textOf({ kind, name, occurrence, failureType, value }: JournalEntryState): string {
  const failure = failureType && (SHARED_TYPES.has(failureType) ? failureType : 'failed');
  const mark = Object.keys(MARKS).find((word) => MARKS[word] === value);
  return [kind.toLowerCase(), `${name}:${occurrence}`, failure, mark].filter(Boolean).join(' ');
}

/** A step has the value `old NAME:OCCURRENCE`, a sleep is over, and a call starts a child with its name. */
export function entryOf(text: string): NewJournalEntry {
  const [, kind, name, count, failed, mark = ''] = /^(step|sleep|call) (.+):(\d+)( failed(?: (retried|final))?)?$/.exec(text) ?? [];
  ok(name, `Expected an entry such as 'step pay:1 failed', but got '${text}'`);
  const identity = { name, occurrence: Number(count) };
  if (kind === 'sleep') return { ...identity, kind, durationMs: 0 };
  if (kind === 'call') return { ...identity, kind, jobType: CHILD_TYPE, variables: JSON.stringify({ name }) };
  if (failed) return { ...identity, kind: 'step', value: MARKS[mark] ?? '', failure: { type: 'Error', message: 'declined', code: '' } };
  return { ...identity, kind: 'step', value: JSON.stringify(`old ${name}:${count}`) };
}
