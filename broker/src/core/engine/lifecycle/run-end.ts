/** Ends a run before it has a result: when it is canceled or replaced, and when it fails for good. */
import { isJobDefinition } from '../../protocol/job-definition.ts';
import type { Value } from '../../protocol/value-types.ts';
import { ENTRY_TEXT_LENGTH_MAX } from '../../protocol/values/journal.ts';
import type { Processing } from '../processing.ts';
import { contextOf, type ElementContext, type Failure } from './element-context.ts';
import { raiseIncident } from './incident.ts';
import { settleCall } from './journal-calls.ts';
import { terminateElement } from './termination.ts';

/** Terminates a run, and frees its id. Its task does not wait for a follow-up, so the same command can start the next run. */
export function endRun(p: Processing, key: number): void {
  const root = contextOf(p, key);
  if (root === undefined || root.instance.state === 'TERMINATING') return;
  root.freesId = true;
  const [taskKey = -1] = p.state.elements.children(key);
  terminateElement(root);
  const task = contextOf(p, taskKey);
  if (task !== undefined && task.instance.state !== 'TERMINATING') terminateElement(task);
}

/** A job gets no further attempt: its run ends as failed if it has asked for that, or else it gets an incident. */
export function exhaustJob(context: ElementContext, failure: Failure, jobKey: number, elementId?: string): void {
  const { p } = context;
  const { processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId } = context.instance;
  const { run, type = '' } = p.state.jobs.get(jobKey)?.value ?? {};
  const root = p.state.elements.get(processInstanceKey);
  // A migration may have made it the task of a deployed process.
  if (run?.failsWhenExhausted !== true || root?.state !== 'ACTIVATED' || !isJobDefinition(p.models.process(processDefinitionKey)))
    return raiseIncident(context, failure, jobKey, elementId);
  const failed = { jobKey, errorMessage: failure.problem, keepMs: run.keepFailedMs, longEntries: longEntriesOf(p, jobKey) };
  p.emit('RUN', 'FAILED', processInstanceKey, { processInstanceKey, bpmnProcessId, tenantId, businessId: run.id, ...failed });
  p.effects.push({ kind: 'runFailed', type, tenantId });
  settleCall(p, root, () => ({ isFailed: true, failureType: 'Failed', failureMessage: failure.problem }));
  endRun(p, processInstanceKey);
}

function longEntriesOf({ state: { journals } }: Processing, jobKey: number): Value<'RUN'>['longEntries'] {
  return journals
    .of(jobKey)
    .keys()
    .flatMap((entryKey) => {
      const { value = '', failureMessage = '' } = journals.entries.get(entryKey)?.value ?? {};
      return Math.max(value.length, failureMessage.length) > ENTRY_TEXT_LENGTH_MAX ? [{ entryKey, value, failureMessage }] : [];
    });
}
