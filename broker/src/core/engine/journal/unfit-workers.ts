/** A job waits for another worker when one cannot continue its journal. That uses no attempt, and holds up no other job. */
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';

/** The first pause, which grows up to the longest, in milliseconds. */
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 60_000;
/** Below 2, or the expected wait would have no bound but the longest pause while half of the workers fit. */
const GROWTH = 1.5;

export function formatProblem(edition: number): string {
  return `Its journal follows the edition ${edition}, which the workers that ask for it do not know. Upgrade their SDK.`;
}

/** Only for a job that is in its queue. The pause varies, so that the job does not meet the same worker's turn each time. */
export function awaitFittingWorker(p: Processing, key: number, job: Value<'JOB'>, errorMessage: string): void {
  const retryBackoff = Math.ceil(Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * GROWTH ** job.handBacks) * (1 - p.random() / 4));
  const handBacks = job.handBacks + 1;
  p.emit('JOB', 'POSTPONED', key, { ...job, errorMessage, handBacks, retryBackoff, deadline: -1, recurringTime: p.nowMs + retryBackoff });
  p.effects.push({ kind: 'noFittingWorker', type: job.type, tenantId: job.tenantId });
}
