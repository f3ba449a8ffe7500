/**
 * Ends a run before it has a result: when it is canceled or replaced, and when it fails for good. A run is the process instance of an
 * enqueued job. If its durable steps have undo functions, a worker runs those first.
 */

import { isJobDefinition } from '../../protocol/job-definition.ts';
import type { Value } from '../../protocol/value-types.ts';
import { ENTRY_TEXT_LENGTH_MAX } from '../../protocol/values/journal.ts';
import { raiseIncident } from '../bpmn/lifecycle/incident.ts';
import { terminateElement } from '../bpmn/lifecycle/termination.ts';
import { settleCall } from '../journal/calls.ts';
import { loseRaces } from '../journal/mailbox.ts';
import { failureCodeOf, lacksFanOut, lacksOnlyOutcomes } from '../journal/marks.ts';
import { endStepCheckpoints } from '../journal/step-checkpoints.ts';
import { contextOf, type ElementContext, type Failure } from '../processing/element-context.ts';
import type { Processing } from '../processing/processing.ts';
import type { ElementInstanceRow } from '../state/element-instances.ts';
import { packOutcomes } from '../state/fan-out-outcomes.ts';
import { keepFailedRun } from './failed-runs.ts';
import { keepChild, keepOpenChildren } from './kept-children.ts';
import { beginUndo } from './undo.ts';

/** Cancels a run. It ends when its steps are undone. */
export function endRun(p: Processing, key: number): void {
  if (!beginUndo(p, key)) terminateRun(p, key);
}

/** Terminates a run and frees its id. The task is terminated at once and not in a follow-up, so the same command can start the next run. */
export function terminateRun(p: Processing, key: number): void {
  const root = contextOf(p, key);
  if (root === undefined || root.instance.state === 'TERMINATING') return;
  root.freesId = true;
  const [taskKey = -1] = p.state.elements.children(key);
  terminateElement(root);
  const task = contextOf(p, taskKey);
  if (task !== undefined && task.instance.state !== 'TERMINATING') terminateElement(task);
}

/** Handles a job without further attempts: its run ends as failed if its options say so. Otherwise the job gets an incident. */
export function exhaustJob(context: ElementContext, failure: Failure, jobKey: number, elementId?: string): void {
  const { p } = context;
  const { processInstanceKey, processDefinitionKey } = context.instance;
  const ends = p.state.jobs.get(jobKey)?.value.run.failsWhenExhausted === true && p.state.journals.of(jobKey).undoing === undefined;
  const root = p.state.elements.get(processInstanceKey);
  const needsRetry = lacksOnlyOutcomes(p, jobKey) || lacksFanOut(p, jobKey);
  // After a migration the job may be a task of a deployed process, which cannot end as failed.
  if (!ends || needsRetry || root?.state !== 'ACTIVATED' || !isJobDefinition(p.models.process(processDefinitionKey)))
    return raiseIncident(context, failure, jobKey, elementId);
  if (!beginUndo(p, processInstanceKey, { failureType: 'Failed', failureMessage: failure.problem }))
    failRun(p, root, jobKey, failure.problem);
}

export function failRun(p: Processing, root: ElementInstanceRow, jobKey: number, failureMessage: string): void {
  const { run, type, processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId } = p.state.jobs.known(jobKey).value;
  // Settles the receives that have lost a race. Otherwise a retry would open them again, and they would consume a message.
  loseRaces(p, jobKey, Number.POSITIVE_INFINITY, p.nowMs);
  // Drops the checkpoint of the failed step, because a retry could not tell it from the job's own variables.
  endStepCheckpoints(p, jobKey);
  keepOpenChildren(p, jobKey);
  const errorMessage = p.redacted(failureMessage);
  const failed = { jobKey, errorMessage, keepMs: run.keepFailedMs, longEntries: longEntriesOf(p, jobKey, processInstanceKey) };
  p.emit('RUN', 'FAILED', processInstanceKey, {
    processInstanceKey,
    bpmnProcessId,
    tenantId,
    businessId: run.id,
    ...failed,
    processDefinitionKey,
  });
  keepFailedRun(p, processInstanceKey, errorMessage);
  p.effects.push({ kind: 'runFailed', type, tenantId });
  keepChild(p, root, jobKey);
  settleCall(p, root, () => ({
    isFailed: true,
    failureType: 'Failed',
    failureMessage,
    failureCode: failureCodeOf(p, jobKey),
  }));
  terminateRun(p, processInstanceKey);
}

function longEntriesOf(p: Processing, jobKey: number, instanceKey: number): Value<'RUN'>['longEntries'] {
  const { journals } = p.state;
  const messages = journals
    .mailboxOf(instanceKey)
    .keys()
    .sort((one, other) => one - other);
  return [...journals.of(jobKey).keys(), ...messages].flatMap((entryKey) => {
    const entry = journals.entries.known(entryKey).value;
    const { value, failureMessage } = entry;
    if (entry.form === 'KEPT_CHILD') return [];
    const outcomes = entry.form === 'FAN_OUT' && entry.order > 0 ? packOutcomes(journals, entry) : undefined;
    if (outcomes !== undefined) return [{ entryKey, value: outcomes, failureMessage }];
    return Math.max(value.length, failureMessage.length) > ENTRY_TEXT_LENGTH_MAX ? [{ entryKey, value, failureMessage }] : [];
  });
}
