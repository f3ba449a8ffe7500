/** Under the edition, the result of a run records that it was nothing or one value: see docs/reference/jobs.md. */
import type { Edition } from '@millrace/client';
import type { RawJob } from '../connection/gateway.ts';
import { isRun, isSingleValue, type Outcome } from './outcome.ts';

const KIND = 'millrace:kind';

/**
 * Adds the record as the outcome leaves, so that interceptors and output schemas do not see it. A run that was started without
 * the edition gets none, because its caller may have a released SDK.
 */
export function recorded(end: Outcome, job: Pick<RawJob, 'processId' | 'elementId' | 'runEdition'>, edition: Edition | undefined): Outcome {
  if (edition === undefined || job.runEdition === 0 || end.kind !== 'complete' || !isRun(job)) return end;
  if (end.variables === undefined) return { ...end, variables: { [KIND]: 'nothing' } };
  return isSingleValue(end) ? { ...end, variables: { [KIND]: 'value', ...end.variables } } : end;
}

/** What a caller gets: under the edition what the handler has returned, and else the object without its record. */
export function resultOfCall(stored: unknown, edition: Edition | undefined): unknown {
  const members = (stored ?? {}) as Readonly<Record<string, unknown>>;
  if (members[KIND] !== 'nothing' && members[KIND] !== 'value') return members;
  const { [KIND]: _, ...plain } = members;
  return edition === undefined ? plain : plain['value'];
}
