/**
 * Keeps the state of each run (an enqueued job: waiting, running, retrying, ...) in the history's row of its job. It is derived with the
 * engine's own function, so that both agree. It also counts the job's consecutive failures.
 */
import type { JobState } from '../../../../core/engine/state/jobs.ts';
import { dueAtOf, JOB_STATE_AFTER, lacksWorker, runStateOf } from '../../../../core/engine/state/run-state.ts';
import type { Value, ValueTypeName } from '../../../../core/protocol/value-types.ts';
import { job } from '../../../../core/protocol/values/job.ts';
import { LACKS_WORKER, runStateNumber } from '../run-collection.ts';
import { change } from '../statements.ts';
import type { Project, Projection } from './projection.ts';
import type { Tables } from './tables.ts';

type Projections = { readonly [T in ValueTypeName]?: Projection<T> };

const COUNT_FAILURE = 'UPDATE job SET failing = coalesce(failing, 0) + 1 WHERE key = ?1';
const SET_RETRY_DUE = 'UPDATE job SET retry_due = ?2 WHERE key = ?1';
const FORGET_FAILURES = 'UPDATE job SET failing = NULL WHERE key = ?1 AND failing IS NOT NULL';

/** Stores the run's state. Only events of jobs carry the job's value; for the others, the default stands for a job without a delay. */
function note(tables: Tables, jobKey: number, state: JobState, value: Value<'JOB'> = job.codec.initial): void {
  if (jobKey < 0) return;
  const runState = runStateOf({ state, value });
  const run_state = runStateNumber(runState) + (lacksWorker({ state, value }) ? LACKS_WORKER : 0);
  const created = tables.jobs.created(jobKey);
  if (created === undefined) tables.jobs.change(jobKey, { run_state });
  else created['run_state'] = run_state;
  if (runState === 'RETRYING') tables.add(change(SET_RETRY_DUE, [jobKey, dueAtOf({ state, value })]));
}

function countFailure(tables: Tables, jobKey: number, hasFailed: boolean): void {
  if (jobKey >= 0) tables.add(change(hasFailed ? COUNT_FAILURE : FORGET_FAILURES, [jobKey]));
}

const ofJobs = Object.entries(JOB_STATE_AFTER).map(([intent, after]): [string, Project<'JOB'>] => [
  intent,
  (tables, { key, value }) => {
    note(tables, key, after(value), value);
    if (intent === 'FAILED') countFailure(tables, key, true);
    // A job is also parked between the attempts of a durable step. That counts as a failure, while any other parking resets the count.
    else if (intent === 'PARKED') countFailure(tables, key, runStateOf({ state: 'PARKED', value }) === 'RETRYING');
  },
]);

/** These must run after the projection that creates the job's row. */
export const runStates: Projections = {
  JOB: Object.fromEntries(ofJobs),
  JOB_BATCH: {
    ACTIVATED(tables, { value }) {
      for (const key of value.jobKeys) note(tables, key, 'ACTIVATED');
    },
  },
  INCIDENT: {
    CREATED: (tables, { value }) => note(tables, value.jobKey, 'FAILED'),
    RESOLVED(tables, { value }) {
      note(tables, value.jobKey, 'ACTIVATABLE');
      countFailure(tables, value.jobKey, false);
    },
  },
  HELD_COMMAND: { HELD: (tables, { value }) => note(tables, value.kind === 'OUTCOME' ? value.targetKey : -1, 'REPORTED') },
};

/** For a snapshot of the state, which describes a leased job as CREATED with its deadline. */
export const foundRunStates: Projections = {
  ...runStates,
  JOB: {
    ...runStates.JOB,
    CREATED: (tables, { key, value, timestampMs }) => note(tables, key, value.deadline < timestampMs ? 'ACTIVATABLE' : 'ACTIVATED', value),
  },
};
