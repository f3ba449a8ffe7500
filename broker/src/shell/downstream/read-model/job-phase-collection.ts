/** The phases of a job (waiting, running, ...), and the fields of the history's collection of past phases, which queries can search. */
import { date, enumValue, integer, key, nullable, text } from './field.ts';

/** What an open job does. SLEEPING: it is parked or delayed. STOPPED: it has an incident. */
export const JOB_PHASES = ['WAITING', 'RUNNING', 'SLEEPING', 'BACKING_OFF', 'STOPPED'] as const;
/** Why a worker has stopped running a job without completing it. */
export const RUN_ENDS = ['FAILED', 'TIMED_OUT', 'GIVEN_BACK', 'PARKED', 'ERROR_THROWN'] as const;
/** The history keeps so many phases of a job: the latest ones. */
export const JOB_PHASES_MAX = 2_000;

/** The SQL for the attempt number of a job's last finished RUNNING phase; null if there is none. The arguments are SQL, too. */
export function attemptOfLastLease(phases: string, instance: string, job: string): string {
  return `(SELECT p.attempt FROM ${phases} p WHERE p.instance = ${instance} AND p.job = ${job}
    AND p.phase = ${JOB_PHASES.indexOf('RUNNING')} ORDER BY p.key DESC LIMIT 1)`;
}

/**
 * One item for each finished phase. Waits for a worker have no item, nor has a job's last phase, so a job that succeeds at once has none.
 */
export const jobPhases = {
  phaseKey: key,
  phase: enumValue(JOB_PHASES),
  attempt: integer,
  startTime: date,
  endTime: date,
  /** The following are those of a RUNNING phase. */
  outcome: nullable(enumValue(RUN_ENDS)),
  worker: nullable(text),
  errorMessage: nullable(text),
  /** When the backoff that follows is due. */
  retryTime: nullable(date),
  jobKey: key,
  processInstanceKey: key,
  tenantId: text,
} as const;
