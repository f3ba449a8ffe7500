/**
 * Marks are rows of a journal that are no entries, so no worker replays them. EDITION has the rules of the journal. STARTED names a
 * step with an undo whose outcome is not known. FAILED names the failure that has ended the last attempt.
 * `runs/kept-children.ts` explains KEPT_CHILD, `ending-children.ts` ENDING_CHILD, and `step-checkpoints.ts` CHECKPOINT.
 */
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import type { Entry } from '../state/journals.ts';
import { entryOfJob } from './entries.ts';

type Named = Pick<Entry, 'name' | 'occurrence'>;

export function addMark(p: Processing, jobKey: number, members: Partial<Entry> & Pick<Entry, 'form' | 'name'>): void {
  const owner = entryOfJob(p, jobKey, p.state.jobs.known(jobKey).value);
  p.emit('JOURNAL_ENTRY', 'SETTLED', p.nextKey(), { ...members, ...owner, order: -1, endTime: p.nowMs });
}

export function dropMarks(p: Processing, jobKey: number, form: Entry['form']): void {
  for (const [key] of p.state.journals.of(jobKey).marks(form)) dropMark(p, key);
}

export function dropMark(p: Processing, key: number | undefined): void {
  if (key !== undefined) p.emit('JOURNAL_ENTRY', 'WITHDRAWN', key, { ...p.state.journals.entries.get(key)?.value, value: '', endTime: -1 });
}

/** Whether the end of a job's run undoes its steps, or has begun to. */
export function needsUndo({ state: { jobs, journals } }: Processing, jobKey: number): boolean {
  const journal = journals.of(jobKey);
  if (!journal.mayUndo) return false;
  const hasSteps = journal.undoableCount + journal.marks('STARTED').length > 0;
  if (hasSteps || journal.undoing !== undefined || jobs.get(jobKey)?.state === 'ACTIVATED') return true;
  return journal.open().some(([, entry]) => journal.hasChildrenToUndo(entry));
}

/**
 * Whether a step without an outcome is all that there is to undo, and no step has failed. An undo could only ask a person to take it
 * back, while a retry repeats it with its idempotency key.
 */
export function lacksOnlyOutcomes({ state: { journals } }: Processing, jobKey: number): boolean {
  const journal = journals.of(jobKey);
  return journal.undoableCount === 0 && journal.marks('STARTED').length > 0 && journal.marks('FAILED').length === 0;
}

/** The code of the step's or call's failure that has ended the handler. Only in format 2027 does its mark name an entry. */
export function failureCodeOf({ state: { journals } }: Processing, jobKey: number): string {
  const journal = journals.of(jobKey);
  const named = journal.marks('FAILED').flatMap(([, mark]) => [journal.keyOf(mark), journal.keyOf({ ...mark, kind: 'CALL' })]);
  return named.map((key) => journals.entries.get(key)?.value).find((entry) => entry?.isFailed)?.failureCode ?? '';
}

/** The step has an outcome. */
export function unmarkStep(p: Processing, jobKey: number, { name, occurrence }: Named): void {
  const journal = p.state.journals.of(jobKey);
  if (journal.size === journal.settledCount + journal.openCount) return;
  for (const form of ['STARTED', 'FAILED'] as const) dropMark(p, journal.markKeyOf(form, { kind: 'STEP', name, occurrence }));
}

/** Applies `StepMarks` of `journal.proto`. */
export function markSteps(p: Processing, jobKey: number, { startedSteps, failedSteps, abortedSteps, known }: Value<'JOURNAL'>): void {
  const journal = (): ReturnType<typeof p.state.journals.of> => p.state.journals.of(jobKey);
  const lacks = (form: Entry['form'], step: Named): boolean => journal().markKeyOf(form, { ...step, kind: 'STEP' }) === undefined;
  const hasEntry = (step: Named): boolean => journal().has({ ...step, kind: 'STEP' });
  for (const step of abortedSteps) unmarkStep(p, jobKey, step);
  if (failedSteps.length > 0) dropMarks(p, jobKey, 'FAILED');
  for (const step of failedSteps) {
    unmarkStep(p, jobKey, step);
    // In format 0, a step with an entry may run again under another name, so its mark would stay for ever.
    if (journal().edition > 0 || !hasEntry(step)) addMark(p, jobKey, { ...step, form: 'FAILED' });
  }
  if (journal().undoing !== undefined || !journal().mayUndo) return;
  for (const step of startedSteps)
    if (!hasEntry(step) && lacks('STARTED', step)) addMark(p, jobKey, { ...step, form: 'STARTED', openedAfter: known });
}
