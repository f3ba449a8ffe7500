/**
 * SQL for the phases of jobs in the history (waiting, running, sleeping, ...). The current phase is derived from the job's row, and past
 * ones are rows of `job_phase`. The stored state of a job has `BACKING_OFF` added while the job backs off.
 */
import { BACKING_OFF, JOB_STATES, PARKED_JOB, UNPARKED_JOB } from '../collections.ts';
import { JOB_PHASES } from '../job-phase-collection.ts';

const numberOf = (phase: (typeof JOB_PHASES)[number]): number => JOB_PHASES.indexOf(phase);

/** SQL for the later of two times; `first` may be null. SQLite and PostgreSQL have different names for this function. */
const later = (first: string, second: string): string => `CASE WHEN ${first} > ${second} THEN ${first} ELSE ${second} END`;

/** Whether an incident stops the job. The job of a process-level listener has no element row, so its retries are checked too. */
const IS_STOPPED = `x.state = ${JOB_STATES.indexOf('FAILED')} AND x.retries <= 0
  OR (SELECT e.incident FROM element e WHERE e.key = x.element_instance) IS NOT NULL`;

/** The columns of the job `x` that follow from its phase. */
export const jobPhaseColumns = {
  state: `CASE WHEN x.state % ${BACKING_OFF} IN (${PARKED_JOB}, ${UNPARKED_JOB}) THEN 0 ELSE x.state % ${BACKING_OFF} END`,
  lastUpdateTime: later('x.ended', later('x.touched', 'x.updated')),
  isParked: `x.state = ${PARKED_JOB}`,
  phase: `CASE WHEN x.ended IS NOT NULL THEN NULL WHEN x.state = ${PARKED_JOB} THEN ${numberOf('SLEEPING')}
    WHEN x.deadline IS NOT NULL THEN ${numberOf('RUNNING')} WHEN ${IS_STOPPED} THEN ${numberOf('STOPPED')}
    WHEN x.state >= ${BACKING_OFF} THEN ${numberOf('BACKING_OFF')} ELSE ${numberOf('WAITING')} END`,
  phaseStartTime: 'CASE WHEN x.ended IS NULL OR x.deadline IS NOT NULL AND x.updated < x.ended THEN x.updated END',
};

export const jobPhaseSource = {
  from: 'job xj JOIN job_phase x ON x.instance = xj.instance AND x.job = xj.key LEFT JOIN definition d ON d.key = xj.definition',
  key: 'x.key',
  tenant: 'd.tenant',
  columns: {
    phaseKey: 'x.key',
    phase: 'x.phase',
    attempt: 'x.attempt',
    startTime: 'x.started',
    endTime: 'x.ended',
    outcome: 'x.outcome',
    worker: 'x.worker',
    errorMessage: 'x.error_message',
    retryTime: 'x.due',
    jobKey: 'xj.key',
    processInstanceKey: 'xj.instance',
    tenantId: 'd.tenant',
  },
};
