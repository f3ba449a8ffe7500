/**
 * SQL for which jobs count as open in the history's backlog. A job with an uncaught BPMN error has an end time in its row. It is open all
 * the same, because resolving its incident offers it again.
 */
import { JOB_STATES } from '../collections.ts';

/** SQL that the job `x` is stopped in this way by the incident `c`. */
export const IS_STOPPED_BY_ERROR = `c.job = x.key AND c.state = 0 AND x.ended IS NOT NULL
  AND x.state NOT IN (${JOB_STATES.indexOf('COMPLETED')}, ${JOB_STATES.indexOf('CANCELED')})`;

/** SQL that the job `x` is in the backlog. */
export const IS_OPEN_JOB = `(+x.ended IS NULL OR EXISTS (SELECT 1 FROM incident c WHERE c.instance = x.instance AND ${IS_STOPPED_BY_ERROR}))`;
