/**
 * Says what each event of the log adds to the time series of the history: counters, backlog and durations by minute, which feed the
 * statistics over time. A snapshot of the state adds nothing, because it does not say when things happened.
 */
import { NO_CATCH_EVENT_FOUND } from '../../../../core/engine/state/appliers/job.ts';
import type { AnyRecord, RecordOf } from '../../../../core/protocol/record.ts';
import type { ValueTypeName } from '../../../../core/protocol/value-types.ts';
import { EFFECTS } from '../time-sums/stopwatches.ts';
import { addTo, COUNTERS } from '../time-sums/sum-rows.ts';
import type { Project, Projection } from './projection.ts';
import type { Tables } from './tables.ts';

type Effect = (typeof EFFECTS)[keyof typeof EFFECTS];

/** Adds 1 to a counter, if there is one, and changes the backlog. */
function countInstance({ sums }: Tables, record: RecordOf<'PROCESS_INSTANCE'>, counter: number | undefined, opened: number): void {
  const added = sums.additions.at(record.value.processDefinitionKey, null, record.timestampMs);
  if (counter !== undefined) addTo(added, counter, 1);
  addTo(added, COUNTERS.openInstances, opened);
  if (opened > 0) sums.stopwatches.start(record.key, record.value.processDefinitionKey, null, record.timestampMs, true);
}

/** The same for a job. */
function countJob({ sums }: Tables, { key, value, timestampMs }: RecordOf<'JOB'>, counter: number | undefined, opened: number): void {
  const added = sums.additions.at(value.processDefinitionKey, value.type, timestampMs);
  if (counter !== undefined) addTo(added, counter, 1);
  addTo(added, COUNTERS.openJobs, opened);
  if (opened > 0) sums.stopwatches.start(key, value.processDefinitionKey, value.type, timestampMs, value.deadline >= timestampMs);
}

function instanceEnded(counter: number, effect: Effect): Project<'PROCESS_INSTANCE'> {
  return (tables, record) => {
    if (record.value.flowScopeKey >= 0) return;
    countInstance(tables, record, counter, -1);
    tables.sums.stopwatches.note('instance', record.key, effect, record.timestampMs);
  };
}

function jobChanged(effect: Effect, counter?: number, opened = 0): Project<'JOB'> {
  return (tables, record) => {
    if (counter !== undefined || opened !== 0) countJob(tables, record, counter, opened);
    tables.sums.stopwatches.note('job', record.key, effect, record.timestampMs);
  };
}

const errorCaught = jobChanged(EFFECTS.finished, COUNTERS.failedJobs, -1);
const errorNotCaught = jobChanged(EFFECTS.attemptEnded, COUNTERS.failedJobs);

export const timeEvents: { readonly [T in ValueTypeName]?: Projection<T> } = {
  PROCESS_INSTANCE: {
    ELEMENT_ACTIVATING(tables, record) {
      if (record.value.flowScopeKey < 0) countInstance(tables, record, COUNTERS.startedInstances, 1);
    },
    ELEMENT_COMPLETED: instanceEnded(COUNTERS.completedInstances, EFFECTS.finished),
    ELEMENT_TERMINATED: instanceEnded(COUNTERS.canceledInstances, EFFECTS.canceled),
    ELEMENT_MIGRATED({ sums }, { key, value, timestampMs }) {
      if (value.flowScopeKey < 0) sums.stopwatches.migrated('instance', key, value.processDefinitionKey, timestampMs);
    },
  },
  INCIDENT: {
    CREATED: ({ sums }, { value, timestampMs }) =>
      addTo(sums.additions.at(value.processDefinitionKey, null, timestampMs), COUNTERS.incidents, 1),
    RESOLVED({ sums }, { value, timestampMs }) {
      if (value.jobKey >= 0) sums.stopwatches.note('job', value.jobKey, EFFECTS.offered, timestampMs);
    },
  },
  JOB: {
    CREATED: (tables, record) => countJob(tables, record, COUNTERS.createdJobs, 1),
    COMPLETED: jobChanged(EFFECTS.finished, COUNTERS.completedJobs, -1),
    CANCELED: jobChanged(EFFECTS.canceled, undefined, -1),
    ERROR_THROWN: (tables, record) => (record.value.elementId === NO_CATCH_EVENT_FOUND ? errorNotCaught : errorCaught)(tables, record),
    FAILED: jobChanged(EFFECTS.attemptEnded, COUNTERS.failedJobs),
    TIMED_OUT: jobChanged(EFFECTS.attemptEnded),
    PARKED: jobChanged(EFFECTS.attemptEnded),
    YIELDED: jobChanged(EFFECTS.offered),
    RECURRED_AFTER_BACKOFF: jobChanged(EFFECTS.offered),
    POSTPONED: jobChanged(EFFECTS.offered),
    UNPARKED: jobChanged(EFFECTS.offered),
    MIGRATED: ({ sums }, { key, value, timestampMs }) => sums.stopwatches.migrated('job', key, value.processDefinitionKey, timestampMs),
  },
  RUN: {
    FAILED({ sums }, { value: { processDefinitionKey }, timestampMs }) {
      if (processDefinitionKey >= 0) addTo(sums.additions.at(processDefinitionKey, null, timestampMs), COUNTERS.failedRuns, 1);
    },
  },
  JOB_BATCH: {
    ACTIVATED({ sums }, { value, timestampMs }) {
      for (const key of value.jobKeys) sums.stopwatches.note('job', key, EFFECTS.activated, timestampMs);
    },
  },
};

/** An instance or job that has moved here from another partition joins the backlog. Its start was counted at the source. */
export function countArrival(tables: Tables, record: AnyRecord): void {
  if (record.valueType === 'JOB') countJob(tables, record, undefined, 1);
  else if (record.valueType === 'PROCESS_INSTANCE' && record.value.flowScopeKey < 0) countInstance(tables, record, undefined, 1);
}
