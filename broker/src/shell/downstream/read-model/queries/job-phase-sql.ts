/** Where the phases of jobs are. */
import { BACKING_OFF, JOB_STATES, PARKED_JOB, UNPARKED_JOB } from '../collections.ts';
import { JOB_PHASES } from '../job-phase-collection.ts';

const numberOf = (phase: (typeof JOB_PHASES)[number]): number => JOB_PHASES.indexOf(phase);

/** `first` may be null. The databases have different names for this function. */
const later = (first: string, second: string): string => `CASE WHEN ${first} > ${second} THEN ${first} ELSE ${second} END`;

/** A job of a listener of the process has no element. */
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
