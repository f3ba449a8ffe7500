/**
 * Updates schedules from the events of the runs that they have started: ends, incidents and failed attempts. An occurrence that waits for
 * such a run starts later, in an engine step of its own.
 */

import { saysGivenBack } from '../../../protocol/legacy-texts.ts';
import type { AnyRecord, RecordOf } from '../../../protocol/record.ts';
import { RETRIED } from '../../../protocol/values/journal.ts';
import { scheduleName, scheduleRoutingKey } from '../../../protocol/values/schedule.ts';
import type { Processing } from '../../processing/processing.ts';
import type { BusinessId } from '../../state/creations.ts';
import { isRetrying } from './run-obstacle.ts';
import { ScheduleDraft } from './schedule-draft.ts';

const ROUTING_KEY_PREFIX = scheduleRoutingKey('');

/** Must be called after each command with the index of its first record. */
export function noteRunEvents(p: Processing, from: number): void {
  if (p.state.schedules.table.size === 0) return;
  for (let at = from; at < p.records.length; at++) {
    const record = p.records[at] as AnyRecord;
    if (record.intent === 'ELEMENT_COMPLETED' || record.intent === 'ELEMENT_TERMINATED') noteEnd(p, record);
    else if (record.valueType === 'INCIDENT') noteIncident(p, record);
    else if (record.valueType === 'JOB') noteAttempt(p, record);
    else if (record.valueType === 'JOURNAL_ENTRY') noteStep(p, record);
    else if (record.valueType === 'RUN' && record.intent === 'FAILED') noteFailedEnd(p, record);
  }
}

function noteEnd(p: Processing, { key, intent }: AnyRecord): void {
  const draft = ScheduleDraft.of(p, p.state.schedules.ofRun(key));
  draft?.runEnded(intent === 'ELEMENT_COMPLETED' ? 'COMPLETED' : 'CANCELED');
  draft?.save();
}

/** The schedule forgets the run here, so the termination that follows does not count as a cancellation. */
function noteFailedEnd(p: Processing, { key, value }: RecordOf<'RUN'>): void {
  const draft = ScheduleDraft.of(p, p.state.schedules.ofRun(key));
  if (draft === undefined) return noteFailure(p, key, value);
  draft.runEnded('FAILED');
  draft.runFailed(key);
  draft.save();
}

function noteIncident(p: Processing, { intent, value }: RecordOf<'INCIDENT'>): void {
  const runKey = value.elementInstancePath[0]?.[0] ?? value.processInstanceKey;
  const draft = ScheduleDraft.of(p, p.state.schedules.ofRun(runKey));
  draft?.noteIncidents();
  draft?.save();
  if (draft === undefined && intent === 'CREATED') noteFailure(p, runKey, p.state.creations.get(runKey)?.value);
}

/** Notes the failure of a run that is not its schedule's last one. A schedule tracks only the last, so it is found by the business id. */
function noteFailure(p: Processing, runKey: number, run: BusinessId | undefined): void {
  const { schedules } = p.state;
  if (run?.businessId.startsWith(ROUTING_KEY_PREFIX) !== true) return;
  const draft = ScheduleDraft.of(p, schedules.keyOf(scheduleName(run.tenantId, run.businessId.slice(ROUTING_KEY_PREFIX.length))));
  if (draft?.value.settings.processId !== run.bpmnProcessId) return;
  draft.runFailed(runKey);
  draft.save();
}

function noteAttempt(p: Processing, { intent, value }: RecordOf<'JOB'>): void {
  const isFailure = intent === 'FAILED' && value.retries > 0 && !saysGivenBack(value.errorMessage);
  if (isFailure || intent === 'COMPLETED' || intent === 'PARKED' || intent === 'CANCELED')
    countFailures(p, value.processInstanceKey, isFailure);
}

function noteStep(p: Processing, { intent, value }: RecordOf<'JOURNAL_ENTRY'>): void {
  if (intent === 'SETTLED' && value.kind === 'STEP' && value.order > 0)
    countFailures(p, value.processInstanceKey, value.isFailed && value.value === RETRIED);
}

/**
 * Counts the failed attempts of a run and its descendants, and resets the count when none is being retried. The error text is not copied to
 * the schedule, because an erasure of personal data would not find it there.
 */
function countFailures(p: Processing, instanceKey: number, isFailure: boolean): void {
  const { schedules, sizes } = p.state;
  const runKey = sizes.rootOf(instanceKey);
  const key = schedules.ofRun(runKey);
  const before = schedules.table.get(key)?.value.progress.lastRun.failedAttempts ?? 0;
  const draft = isFailure || (before > 0 && !isRetrying(p, runKey)) ? ScheduleDraft.of(p, key) : undefined;
  if (draft === undefined) return;
  draft.progress.lastRun = { ...draft.progress.lastRun, failedAttempts: isFailure ? before + 1 : 0 };
  draft.save();
}
