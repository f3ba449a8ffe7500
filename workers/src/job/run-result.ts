/**
 * Preserves non-object results of enqueued jobs ("runs"). The broker stores a result as a JSON object, so a handler that returned nothing
 * or a single value gets the marker member `millrace:kind`, by which the caller restores the original.
 */
import type { RawJob } from '../connection/gateway.ts';
import { isRun, isSingleValue, type Outcome } from './outcome.ts';

const KIND = 'millrace:kind';

/**
 * Adds the marker just before the outcome is sent, so that interceptors and output schemas do not see it. A run in format 0, which an
 * earlier SDK release has enqueued, gets no marker, because its caller expects a plain object.
 */
export function recorded(end: Outcome, job: Pick<RawJob, 'processId' | 'elementId' | 'runEdition'>): Outcome {
  if (job.runEdition === 0 || end.kind !== 'complete' || !isRun(job)) return end;
  if (end.variables === undefined) return { ...end, variables: { [KIND]: 'nothing' } };
  return isSingleValue(end) ? { ...end, variables: { [KIND]: 'value', ...end.variables } } : end;
}

/** Restores what the handler has returned from the stored result. */
export function resultOfCall(stored: unknown): unknown {
  const members = (stored ?? {}) as Readonly<Record<string, unknown>>;
  return members[KIND] === 'nothing' || members[KIND] === 'value' ? members['value'] : members;
}
