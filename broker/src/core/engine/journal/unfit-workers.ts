/**
 * Postpones a job whose worker cannot replay its journal of durable steps, so that a worker with matching code can take it. That uses no
 * attempt, and holds up no other job.
 */
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';

/** The pause grows from the first value to the second with each worker in a row that cannot replay the job. Milliseconds. */
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 60_000;
/** Must be below 2. If half of the workers have matching code, a doubling pause would let the expected wait diverge. */
const GROWTH = 1.5;

export function formatProblem(edition: number): string {
  return `Its journal follows the edition ${edition}, which the workers that ask for it do not know. Upgrade their SDK.`;
}

/** Postpones a job that is waiting in its queue. The pause has jitter, so that the job does not meet the same worker each time. */
export function awaitFittingWorker(p: Processing, key: number, job: Value<'JOB'>, errorMessage: string): void {
  const retryBackoff = Math.ceil(Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * GROWTH ** job.handBacks) * (1 - p.random() / 4));
  const handBacks = job.handBacks + 1;
  p.emit('JOB', 'POSTPONED', key, { ...job, errorMessage, handBacks, retryBackoff, deadline: -1, recurringTime: p.nowMs + retryBackoff });
  p.effects.push({ kind: 'noFittingWorker', type: job.type, tenantId: job.tenantId });
}
