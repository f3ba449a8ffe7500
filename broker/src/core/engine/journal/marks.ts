/**
 * Marks: bookkeeping rows that are stored with the entries of a job's journal, but that no worker replays. Most serve the undo, in which a
 * worker compensates the finished steps of a run that has failed or was canceled.
 *
 * - EDITION holds the journal's format: 2027 for all new journals. Old ones without this mark have format 0.
 * - STARTED names a step that has an undo and has begun, but whose outcome is unknown.
 * - FAILED names the step or call whose failure has ended the last attempt.
 * - KEPT_CHILD saves the progress of a called child for a retry (`runs/kept-children.ts`).
 * - ENDING_CHILD names a canceled child that the undo waits for (`ending-children.ts`).
 * - CHECKPOINT holds the variables that a step's checkpoints have replaced (`step-checkpoints.ts`).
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

/** Whether a job's steps must be undone before its run can end, or are being undone already. */
export function needsUndo({ state: { jobs, journals } }: Processing, jobKey: number): boolean {
  const journal = journals.of(jobKey);
  if (!journal.mayUndo) return false;
  const hasSteps = journal.undoableCount + journal.marks('STARTED').length > 0;
  if (hasSteps || journal.undoing !== undefined || jobs.get(jobKey)?.state === 'ACTIVATED') return true;
  return journal.open().some(([, entry]) => journal.hasChildrenToUndo(entry));
}

/**
 * Whether the only things to undo are steps with unknown outcomes, and no step has failed. An undo could then only ask a person to revert
 * them, whereas a retry repeats them safely with their idempotency keys.
 */
export function lacksOnlyOutcomes({ state: { journals } }: Processing, jobKey: number): boolean {
  const journal = journals.of(jobKey);
  return journal.undoableCount === 0 && journal.marks('STARTED').length > 0 && journal.marks('FAILED').length === 0;
}

/**
 * Whether a fan-out has children to undo from before a manual retry, and the handler has not repeated it yet. The worker does not know of
 * it, so it cannot keep an ordinary error from undoing them.
 */
export function lacksFanOut({ state: { journals } }: Processing, jobKey: number): boolean {
  const journal = journals.of(jobKey);
  return journal.open().some(([, entry]) => journal.hasChildrenToUndo(entry) && journal.fanOuts.lacksInputs(entry));
}

/** The error code of the failed step or call that has ended the handler. Empty in format 0, where a FAILED mark names no entry. */
export function failureCodeOf({ state: { journals } }: Processing, jobKey: number): string {
  const journal = journals.of(jobKey);
  const named = journal.marks('FAILED').flatMap(([, mark]) => [journal.keyOf(mark), journal.keyOf({ ...mark, kind: 'CALL' })]);
  return named.map((key) => journals.entries.get(key)?.value).find((entry) => entry?.isFailed)?.failureCode ?? '';
}

/** Removes the STARTED and FAILED marks of a step, once its outcome is known. */
export function unmarkStep(p: Processing, jobKey: number, { name, occurrence }: Named): void {
  const journal = p.state.journals.of(jobKey);
  if (journal.size === journal.settledCount + journal.openCount) return;
  for (const form of ['STARTED', 'FAILED'] as const) dropMark(p, journal.markKeyOf(form, { kind: 'STEP', name, occurrence }));
}

/** Updates the marks from a worker's report of the steps that have started, failed or were aborted (`StepMarks` in `journal.proto`). */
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
