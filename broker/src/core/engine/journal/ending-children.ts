/**
 * Delays the undo (the compensation of the steps) of a job until the child instances that it has called and canceled have ended, because
 * their steps may depend on the job's own. The journal entry of a call closes at the cancellation, so an ENDING_CHILD mark tracks each
 * child until its end. A mark is a bookkeeping row beside the entries of a journal, which workers do not replay.
 *
 * Old journals of format 0 (`edition` 0) do not wait for their children.
 */
import type { Value } from '../../protocol/value-types.ts';
import { announceJob } from '../jobs/jobs.ts';
import type { Processing } from '../processing/processing.ts';
import type { ElementInstanceRow } from '../state/element-instances.ts';
import { addMark, dropMark } from './marks.ts';

/** Marks canceled children as ending. Must be called when a job's children are canceled while the job itself continues. */
export function noteCanceledChildren(p: Processing, jobKey: number, instanceKeys: readonly number[]): void {
  const { edition, mayUndo } = p.state.journals.of(jobKey);
  if (edition === 0 || !mayUndo) return;
  for (const calledInstanceKey of instanceKeys)
    if (p.state.elements.get(calledInstanceKey) !== undefined)
      addMark(p, jobKey, { form: 'ENDING_CHILD', name: `${p.config.partition}.${p.nextKey()}`, calledInstanceKey });
}

/** Parks a job that is about to be activated for its undo, and returns true, if a child has yet to end. */
export function awaitChildren(p: Processing, jobKey: number, job: Value<'JOB'>): boolean {
  const journal = p.state.journals.of(jobKey);
  if (journal.undoing === undefined || journal.endingKeys().length === 0) return false;
  p.emit('JOB', 'PARKED', jobKey, { ...job, deadline: -1 });
  return true;
}

/** Removes the mark of a called instance that has ended. After the last such child, a job that waits for its undo is offered again. */
export function noteEndOfChild(p: Processing, { key, parentElementInstanceKey }: ElementInstanceRow): void {
  const { elements, jobs, journals } = p.state;
  elements.require(parentElementInstanceKey);
  const jobKey = elements.get(parentElementInstanceKey)?.jobKey;
  // A job does not wait for the children that its own end cancels.
  if (jobKey === undefined) return;
  const marks = journals.of(jobKey).marks('ENDING_CHILD');
  const own = marks.find(([, { calledInstanceKey }]) => calledInstanceKey === key);
  if (own === undefined) return;
  dropMark(p, own[0]);
  const job = jobs.get(jobKey);
  if (marks.length > 1 || job?.state !== 'PARKED' || journals.of(jobKey).undoing === undefined) return;
  p.emitWhole('JOB', 'UNPARKED', jobKey, job.value);
  announceJob(p, job.value);
}
