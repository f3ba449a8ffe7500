/** Below feature level 5, the history has no column for the state of a run, and pieces it together. Nothing else may do that. */
import { BACKING_OFF, JOB_STATES, PARKED_JOB } from './collections.ts';
import { runStateNumber as numberOf } from './run-collection.ts';

/** Of the job `o`. A parked job is delayed if it has a timer of its own, and waits for its turn if its journal has no open entry. */
const stateOfJob = (entries: string): string => `CASE WHEN o.state = ${PARKED_JOB} THEN
    CASE WHEN (SELECT 1 FROM timer t WHERE t.key = o.key) = 1 THEN ${numberOf('DELAYED')}
      WHEN (SELECT min(e.state) FROM ${entries} e WHERE e.instance = o.instance AND e.job = o.key) = 0 THEN ${numberOf('SLEEPING')}
      ELSE ${numberOf('WAITING')} END
  WHEN o.deadline IS NOT NULL THEN ${numberOf('RUNNING')} WHEN o.state >= ${BACKING_OFF} THEN ${numberOf('RETRYING')}
  ELSE ${numberOf('WAITING')} END`;

/** Of the job `o`, which has no incident. */
export const LEGACY_STATE_OF_JOB = stateOfJob(':journalEntries');

/** Of the job `o` of the instance `x`. */
export const LEGACY_STATE_OF_RUN = `CASE WHEN x.incidents > 0 AND EXISTS (SELECT 1 FROM incident n WHERE n.instance = x.key AND +n.state = 0)
  THEN ${numberOf('FAILED')} ELSE ${LEGACY_STATE_OF_JOB} END`;

const STOPPED = 'SELECT job FROM incident WHERE state = 0 AND job IS NOT NULL';

/** Gives a state to the jobs whose last change was below the level. One whose error nobody has caught counts as ended. */
export const FILL_RUN_STATES = `UPDATE job AS o
  SET run_state = CASE WHEN o.key IN (${STOPPED}) THEN ${numberOf('FAILED')} ELSE ${stateOfJob('journal_entry')} END,
    failing = CASE WHEN o.state % ${BACKING_OFF} = ${JOB_STATES.indexOf('FAILED')} THEN o.failures END
  WHERE o.run_state IS NULL AND o.key IN (SELECT key FROM job WHERE ended IS NULL UNION ALL ${STOPPED})`;
