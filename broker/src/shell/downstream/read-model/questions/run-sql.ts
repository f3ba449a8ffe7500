/** Where runs are. `later-columns.ts` fills in the placeholders. */
import { JOB_VERSION_TAG } from '../../../../core/protocol/job-definition.ts';
import { RUN_STATES, type RunState } from '../../../../core/protocol/values/run.ts';
import { BACKING_OFF, PARKED_JOB } from '../collections.ts';
import { JOB_PHASES } from '../job-phase-collection.ts';

const numberOf = (state: RunState): number => RUN_STATES.indexOf(state);
const ofRun = (column: string): string => `(SELECT r.${column} FROM :runRows r WHERE r.key = x.key)`;
const ofReport = (column: string): string => `(SELECT p.${column} FROM :reportedJobs p WHERE p.key = j.key)`;

/** The plus keeps SQLite from the index of all open incidents. */
const ofIncident = (column: string): string =>
  `CASE WHEN x.incidents > 0 THEN (SELECT min(n.${column}) FROM incident n WHERE n.instance = x.key AND +n.state = 0) END`;
const INCIDENT = ofIncident('message');

/** Of the row `r` of a run. It has an index. */
export const IS_UNRETRIED_FAILURE = 'r.failed = 1 AND r.retried_as IS NULL';

/** A parked job is delayed if it has a timer of its own, and waits for its turn if its journal has no open entry. */
const STATE_OF_JOB = `SELECT CASE WHEN o.state = ${PARKED_JOB} THEN
    CASE WHEN (SELECT 1 FROM timer t WHERE t.key = o.key) = 1 THEN ${numberOf('DELAYED')}
      WHEN (SELECT min(e.state) FROM :journalEntries e WHERE e.instance = x.key AND e.job = o.key) = 0 THEN ${numberOf('SLEEPING')} ELSE ${numberOf('WAITING')} END
  WHEN o.deadline IS NOT NULL THEN ${numberOf('RUNNING')} WHEN o.state >= ${BACKING_OFF} THEN ${numberOf('RETRYING')} ELSE ${numberOf('WAITING')} END
  FROM job o WHERE o.instance = x.key ORDER BY o.key DESC LIMIT 1`;

/** The row of a job has only its last phase. A run that restarts has several jobs. */
const FIRST_LEASE = `(SELECT min(coalesce(
    (SELECT p.started FROM :jobPhases p WHERE p.instance = x.key AND p.job = o.key AND p.phase = ${JOB_PHASES.indexOf('RUNNING')} ORDER BY p.key LIMIT 1),
    CASE WHEN o.deadline IS NOT NULL THEN o.updated END)) FROM job o WHERE o.instance = x.key)`;

/** The runs without their jobs, which the state of one that has ended does not need. */
export const RUN_TABLES = `(SELECT * FROM instance WHERE +definition IN (SELECT key FROM definition WHERE version_tag = '${JOB_VERSION_TAG}')) x LEFT JOIN definition d ON d.key = x.definition`;

export const runSource = {
  from: `${RUN_TABLES} LEFT JOIN job j ON j.key = (SELECT max(o.key) FROM job o WHERE o.instance = x.key)`,
  key: 'x.key',
  time: 'x.started',
  tenant: 'd.tenant',
  columns: {
    processInstanceKey: 'x.key',
    processDefinitionId: 'x.process',
    type: 'd.name',
    businessId: 'x.business',
    state: `CASE WHEN x.state = 1 THEN ${numberOf('COMPLETED')}
      WHEN x.state = 2 THEN CASE WHEN ${ofRun('failed')} = 1 THEN ${numberOf('FAILED')} ELSE ${numberOf('CANCELED')} END
      WHEN ${INCIDENT} IS NOT NULL THEN ${numberOf('FAILED')} ELSE coalesce((${STATE_OF_JOB}), ${numberOf('WAITING')}) END`,
    isOpen: 'x.state = 0',
    isEndUnknown: 'x.end_unknown = 1',
    isSuperseded: `coalesce(${ofRun('superseded')}, 0) = 1`,
    attempt: 'coalesce(j.:runAttempt, 1)',
    tags: 'x.tags',
    queue: ofRun('queue'),
    errorMessage: `coalesce(${INCIDENT}, j.error_message)`,
    errorHashCode: `coalesce(${ofIncident('hash')}, ${ofRun('error_hash')})`,
    done: ofReport('done'),
    of: ofReport('total'),
    progressMessage: ofReport('progress_message'),
    startDate: 'x.started',
    firstLeaseDate: FIRST_LEASE,
    dueDate: '(SELECT t.due FROM timer t WHERE t.key = j.key)',
    endDate: 'x.ended',
    changeDate: `coalesce(x.ended, CASE WHEN ${ofReport('reported')} > j.updated THEN ${ofReport('reported')} END, j.updated, x.started)`,
    parentProcessInstanceKey: 'x.parent',
    nextKey: `coalesce(:movedTo, ${ofRun('retried_as')})`,
    options: ofRun('options'),
    jobKey: 'j.key',
    tenantId: 'd.tenant',
  },
};
