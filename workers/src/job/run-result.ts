/** The result of a run records that it was nothing or one value: see docs/reference/jobs.md. */
import type { RawJob } from '../connection/gateway.ts';
import { isRun, isSingleValue, type Outcome } from './outcome.ts';

const KIND = 'millrace:kind';

/**
 * Adds the record as the outcome leaves, so that interceptors and output schemas do not see it. A run of format 0 gets none,
 * because its caller expects a plain object.
 */
export function recorded(end: Outcome, job: Pick<RawJob, 'processId' | 'elementId' | 'runEdition'>): Outcome {
  if (job.runEdition === 0 || end.kind !== 'complete' || !isRun(job)) return end;
  if (end.variables === undefined) return { ...end, variables: { [KIND]: 'nothing' } };
  return isSingleValue(end) ? { ...end, variables: { [KIND]: 'value', ...end.variables } } : end;
}

/** What a caller gets: what the handler has returned. */
export function resultOfCall(stored: unknown): unknown {
  const members = (stored ?? {}) as Readonly<Record<string, unknown>>;
  return members[KIND] === 'nothing' || members[KIND] === 'value' ? members['value'] : members;
}
