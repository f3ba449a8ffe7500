/**
 * Puts off the end of a run until a worker has undone its steps. The entry UNDOING has the failure with which it will end, and as
 * its correlation key the lease token of the attempt that was interrupted.
 */
import type { Value } from '../../protocol/value-types.ts';
import { raiseIncident, resolveIncidents } from '../bpmn/lifecycle/incident.ts';
import { allAttempts } from '../jobs/attempt-numbers.ts';
import { announceJob, NO_RETRIES } from '../jobs/jobs.ts';
import { tokenAfterAttempt } from '../jobs/lease-tokens.ts';
import { settleCall } from '../journal/calls.ts';
import { noteCanceledChildren } from '../journal/ending-children.ts';
import { entryOfJob, withdrawEntries } from '../journal/journal.ts';
import { dropMarks, needsUndo } from '../journal/marks.ts';
import { contextOf, failure } from '../processing/element-context.ts';
import type { Processing } from '../processing/processing.ts';
import type { JobRow } from '../state/jobs.ts';
import type { Entry } from '../state/journals.ts';
import { openRun } from './open-run.ts';
import { keepId } from './reserved-ids.ts';
import { failRun, terminateRun } from './run-end.ts';

/** Without a type, the run was canceled. */
type Ending = Partial<Pick<Entry, 'failureMessage' | 'failureCode' | 'keptValue'>> & { readonly failureType?: 'Failed' | 'BpmnError' };

/** In the text of an incident. */
const LOST_NAMES_MAX = 10;

export const UNDO_UNKNOWN =
  'Expected the worker to undo the steps of a run that was canceled or has failed, but it went on with the handler. ' +
  'Upgrade the workers and retry the run, or cancel it again to end it without an undo.';

/** Returns true if the run goes on for its undo. A leased job stays with its worker, because a step may be running. */
export function beginUndo(p: Processing, key: number, ending: Ending = {}): boolean {
  const { job, jobKey = -1 } = openRun(p, key) ?? {};
  const journal = p.state.journals.of(jobKey);
  if (job === undefined || !needsUndo(p, jobKey) || p.state.partition.isBanned(key)) return false;
  if (journal.undoing !== undefined) return true;
  const { value } = job;
  const children = journal.calledKeys();
  withdrawEntries(p, jobKey);
  noteCanceledChildren(p, jobKey, children);
  const entry = { ...entryOfJob(p, jobKey, value), ...ending, name: 'millrace:undoing', correlationKey: value.leaseToken };
  p.emit('JOURNAL_ENTRY', 'SETTLED', p.nextKey(), { ...entry, form: 'UNDOING', order: journal.settledCount + 1, endTime: p.nowMs });
  keepId(p, key, true);
  resolveIncidents(p, value.elementInstanceKey);
  renew(p, jobKey, value);
  return true;
}

function renew(p: Processing, jobKey: number, job: Value<'JOB'>): void {
  const { state } = p.state.jobs.get(jobKey) as JobRow;
  const intent = state === 'PARKED' ? 'UNPARKED' : state === 'FAILED' || state === 'ERROR_THROWN' ? 'RECURRED_AFTER_BACKOFF' : 'UPDATED';
  p.emit('JOB', intent, jobKey, {
    ...job,
    retries: allAttempts(job),
    recurringTime: -1,
    lostLeases: 0,
    handBacks: 0,
    stepDueAt: -1,
    run: { ...job.run, renewedIn: job.attempt },
  });
  if (state !== 'ACTIVATED') announceJob(p, job);
}

/** Whether the last attempt of a job began before its undo did. */
export function isInterrupted(p: Processing, jobKey: number, { leaseToken }: Value<'JOB'>): boolean {
  return leaseToken !== '' && p.state.journals.of(jobKey).undoing?.correlationKey === leaseToken;
}

/** No step of the interrupted attempt runs any more, so the next worker can undo them all. */
export function offerUndo(p: Processing, jobKey: number): void {
  const { state, value } = p.state.jobs.get(jobKey) as JobRow;
  if (state === 'ACTIVATED') p.emit('JOB', 'YIELDED', jobKey, { ...value, deadline: -1 });
  if (p.state.journals.of(jobKey).undoableCount === 0) finishUndo(p, jobKey);
  else announceJob(p, value);
}

/** All recorded steps are undone. Ends the run, unless a step may have had an effect that nobody has recorded. */
export function finishUndo(p: Processing, jobKey: number): void {
  const lost = p.state.journals.of(jobKey).marks('STARTED');
  const { value: job } = p.state.jobs.get(jobKey) as JobRow;
  const context = lost.length === 0 ? undefined : contextOf(p, job.elementInstanceKey);
  if (context === undefined) return endUndoneRun(p, jobKey);
  const names = lost.slice(0, LOST_NAMES_MAX).map(([, { name }]) => `'${name}'`);
  const errorMessage =
    `Expected the outcome of each step with an undo, but it was lost for ${names.join(', ')}${lost.length > names.length ? ' and more' : ''}. ` +
    'The other steps are undone. Check whether it has had an effect, take that back by hand, and then cancel the run to end it.';
  dropMarks(p, jobKey, 'STARTED');
  p.emit('JOB', 'FAILED', jobKey, {
    ...job,
    retries: 0,
    errorMessage,
    deadline: -1,
    recurringTime: -1,
    leaseToken: tokenAfterAttempt(job),
  });
  raiseIncident(context, failure(NO_RETRIES[job.jobKind], errorMessage), jobKey);
}

/** Ends a run in the way that was put off. */
export function endUndoneRun(p: Processing, jobKey: number): void {
  const { processInstanceKey, failureType, failureMessage, failureCode, keptValue: value } = p.state.journals.of(jobKey).undoing as Entry;
  const job = p.state.jobs.get(jobKey) as JobRow;
  const root = p.state.elements.get(processInstanceKey);
  if (root === undefined) return;
  // Otherwise its worker would be told of a cancellation.
  if (job.state === 'ACTIVATED') p.emit('JOB', 'PARKED', jobKey, { ...job.value, deadline: -1 });
  if (failureType === 'Failed') return failRun(p, root, jobKey, failureMessage);
  if (failureType !== '') settleCall(p, root, () => ({ isFailed: true, failureType, failureMessage, failureCode, value }));
  terminateRun(p, processInstanceKey);
}
