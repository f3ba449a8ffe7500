/**
 * Terminates elements: everything between ELEMENT_TERMINATING and ELEMENT_TERMINATED.
 * Subscriptions, jobs, children and incidents end with the element.
 *
 * A "step" is one command with the follow-up commands that the engine queues and processes together with it. A "trigger" is an event that
 * has occurred, and is stored until the BPMN event that it is for takes it.
 */

import { type RecordOf, type Rejection, rejection } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { endedJob, revokeJob } from '../../jobs/jobs.ts';
import { notifyJobOfCancellation } from '../../journal/calls.ts';
import { withdrawEntries } from '../../journal/journal.ts';
import { contextOf, type ElementContext, instanceValue } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { behaviorOf } from '../elements/index.ts';
import { releaseLock } from '../messages/messages.ts';
import { terminateCalled } from './call.ts';
import { compensationHandled, deleteCompensation, keepCompensation } from './compensation.ts';
import { raiseIncident, resolveIncidents } from './incident.ts';
import { createListenerJob, nextListener } from './listeners.ts';
import { deleteProcessWhenUnused } from './process-definition.ts';
import { childEnded, isScopeOpen } from './scope.ts';
import { closeSubscriptions } from './subscriptions.ts';
import { pendingBoundary, startPendingBoundary } from './trigger.ts';

/**
 * Children that one command terminates. The rest follows in further commands, so that each step is
 * bounded.
 */
export const TERMINATE_BATCH_MAX = 100;

/** Callers in a chain of calls that end in one step. The rest follows in further commands. */
const CALLERS_AT_ONCE_MAX = 10;

/** Processes TERMINATE_ELEMENT. For an element that is terminating already, it finishes the termination if nothing is left to wait for. */
export function terminateElementCommand(p: Processing, command: RecordOf<'PROCESS_INSTANCE'>): Rejection | undefined {
  if (terminateByKey(p, command.key)) return undefined;
  return rejection('NOT_FOUND', `Expected to terminate element instance ${command.key}, but it is not active`);
}

function terminateByKey(p: Processing, key: number): boolean {
  const context = contextOf(p, key);
  if (context === undefined) return false;
  // A process instance gets here when its caller ends, or when its schedule replaces it. If it is an enqueued job whose handler must first
  // undo (compensate) its finished work, it goes on for now, and is terminated after that.
  if (context.instance.flowScopeKey < 0 && p.instanceEnd.defersTermination(p, key)) return true;
  if (context.instance.state !== 'TERMINATING') terminateElement(context);
  else if (p.state.elements.childCount(context.key) === 0 && context.instance.calledInstanceKey < 0 && context.instance.userTaskKey < 0)
    finishTermination(context);
  return true;
}

/**
 * Processes queued terminations at once, from index `from` of the queue on, up to the limit of one
 * step.
 */
export function terminateQueued(p: Processing, from: number): void {
  let left = p.config.followUpsMax;
  for (let at = from; at < p.queue.length;) {
    const queued = p.queue[at];
    const isElement = queued?.valueType === 'PROCESS_INSTANCE' && queued.intent === 'TERMINATE_ELEMENT';
    const isBatch = queued?.valueType === 'PROCESS_INSTANCE_BATCH' && queued.intent === 'TERMINATE';
    if (!(isElement || isBatch) || left-- <= 0) {
      at++;
      continue;
    }
    p.queue.splice(at, 1);
    if (isBatch) terminateNextChildren(p, queued.value);
    else terminateByKey(p, queued.key);
  }
}

/** Terminates an element and everything in it. */
export function terminateElement(context: ElementContext): void {
  const { p, key } = context;
  p.emitWhole('PROCESS_INSTANCE', 'ELEMENT_TERMINATING', key, context.value);
  cancelJob(p, context.instance.jobKey);
  const progress = behaviorOf(context.instance.elementType).terminating?.(context);
  closeSubscriptions(p, key);
  if (!context.element.keepsCompensation) deleteCompensation(p, key);
  if (progress === 'wait') return;
  if (p.state.elements.childCount(key) > 0) return queueChildTermination(context);
  if (context.instance.calledInstanceKey >= 0) return terminateCalled(context);
  finishTermination(context);
}

/** Queues the termination of the children of a scope. */
export function queueChildTermination(scope: ElementContext): void {
  scope.p.follow('PROCESS_INSTANCE_BATCH', 'TERMINATE', -1, {
    processInstanceKey: scope.instance.processInstanceKey,
    batchElementInstanceKey: scope.key,
  });
}

/** Terminates the present children of a scope that goes on. Children that begin later stay, even if the termination takes several steps. */
export function terminatePresentChildren(p: Processing, scopeKey: number): void {
  terminateChildren(p, scopeKey, [...p.state.elements.children(scopeKey)]);
}

/** Goes on with a termination that takes several steps. */
export function terminateNextChildren(p: Processing, batch: Value<'PROCESS_INSTANCE_BATCH'>): void {
  terminateChildren(p, batch.batchElementInstanceKey, batch.keys.length > 0 ? batch.keys : undefined);
}

/**
 * Terminates the next children of a scope, at most {@link TERMINATE_BATCH_MAX}: all that it has by
 * then, or only the given ones.
 */
export function terminateChildren(p: Processing, scopeKey: number, only?: readonly number[]): void {
  let left = TERMINATE_BATCH_MAX;
  for (const childKey of only ?? p.state.elements.children(scopeKey)) {
    const child = p.state.elements.get(childKey);
    if (child === undefined || child.state === 'TERMINATING' || isInterruptingHandler(p, scopeKey, child)) continue;
    if (left-- === 0) {
      p.follow('PROCESS_INSTANCE_BATCH', 'TERMINATE', -1, {
        processInstanceKey: child.processInstanceKey,
        batchElementInstanceKey: scopeKey,
        keys: only?.slice(only.indexOf(childKey)) ?? [],
      });
      return;
    }
    p.followWhole('PROCESS_INSTANCE', 'TERMINATE_ELEMENT', childKey, instanceValue(child));
  }
}

/**
 * Whether a child is the event sub-process that interrupted the scope. It must not be terminated.
 */
function isInterruptingHandler(p: Processing, scopeKey: number, child: ElementInstanceRow): boolean {
  const scope = p.state.elements.get(scopeKey);
  if (scope === undefined || scope.state === 'TERMINATING' || child.elementType !== 'EVENT_SUB_PROCESS') return false;
  // The interrupting event sub-process takes the trigger when it begins. If the scope still has the trigger, it has not begun, so this
  // child is an older instance of it, which an operator's modification has started. That one is terminated like everything else.
  if (p.state.triggers.firstFor(scopeKey, scope.interruptedBy) !== undefined) return false;
  const { startEvents } = p.models.element(child.processDefinitionKey, child.elementId);
  return startEvents.some((event) => event.id === scope.interruptedBy);
}

/**
 * Ends an element in which nothing is active any more. Its last listeners run, and the event that
 * interrupted it begins.
 */
export function finishTermination(context: ElementContext): void {
  const { p } = context;
  if (isListening(context)) return;
  resolveIncidents(p, context.key);
  if (context.element.keepsCompensation) keepCompensation(context);
  const pending = pendingBoundary(context);
  if (context.instance.flowScopeKey < 0) {
    notifyJobOfCancellation(context);
    p.instanceEnd.terminated(p, context.key);
  }
  p.emitWhole('PROCESS_INSTANCE', 'ELEMENT_TERMINATED', context.key, context.value);
  if (context.instance.flowScopeKey < 0) {
    deleteProcessWhenUnused(p, context.instance.processDefinitionKey);
    releaseLock(context);
    return terminateCaller(context);
  }
  // A compensation handler that is terminated while its scope goes on will never complete. Its compensation is marked as handled all the
  // same, so that the throw event does not wait for it for ever.
  if (context.element.forCompensation && isScopeOpen(context)) compensationHandled(context);
  if (endsInstance(context)) endInstance(context);
  if (pending !== undefined && startPendingBoundary(context, pending)) return;
  childEnded(context, 'terminated');
}

/**
 * Whether a process must wait for a listener of its cancellation. Creates the job of the listener
 * if there is none.
 */
function isListening(context: ElementContext): boolean {
  const listener = context.instance.elementType === 'PROCESS' ? nextListener(context, 'cancel') : undefined;
  if (listener === undefined) return false;
  if (context.instance.jobKey >= 0) return true;
  // Incidents of an earlier phase end here. An incident of this phase has been resolved already, or the phase would not run again.
  resolveIncidents(context.p, context.key);
  const refused = createListenerJob(context, listener);
  if (refused !== undefined) raiseIncident(context, refused);
  return true;
}

/** Ends the call activity of a terminated process if it is terminating, too. */
function terminateCaller(context: ElementContext): void {
  const { p, instance } = context;
  const caller = contextOf(p, instance.parentElementInstanceKey);
  if (caller?.instance.state !== 'TERMINATING' || context.isCalledByJob) return;
  if (instance.callDepth % CALLERS_AT_ONCE_MAX !== 0) terminateByKey(p, caller.key);
  else p.followWhole('PROCESS_INSTANCE', 'TERMINATE_ELEMENT', caller.key, caller.value);
}

/**
 * Whether the instance was created with a runtime instruction to terminate it after this element. For a multi-instance element, that means
 * after all its iterations.
 */
export function endsInstance({ p, instance, element }: ElementContext): boolean {
  const instructions = p.state.creations.get(instance.processInstanceKey)?.value.runtimeInstructions;
  if (instructions === undefined || instructions.length === 0 || instance.flowScopeKey < 0) return false;
  if (element.loop !== undefined && instance.elementType !== 'MULTI_INSTANCE_BODY') return false;
  return instructions.some(({ afterElementId }) => afterElementId === element.id);
}

/** Terminates the process instance of an element that has ended. No further element begins. */
export function endInstance({ p, instance }: ElementContext): void {
  const root = contextOf(p, instance.processInstanceKey);
  if (root !== undefined && root.instance.state !== 'TERMINATING') terminateElement(root);
}

/** Cancels a job and resolves its incident. Does nothing if the job has already ended. */
export function cancelJob(p: Processing, jobKey: number): void {
  const job = p.state.jobs.get(jobKey);
  if (job === undefined) return;
  revokeJob(p, jobKey, job);
  withdrawEntries(p, jobKey);
  p.emit('JOB', 'CANCELED', jobKey, endedJob(p, jobKey, job.value));
  const incidentKey = p.state.incidents.ofJob(jobKey);
  const incident = incidentKey === undefined ? undefined : p.state.incidents.get(incidentKey);
  if (incidentKey !== undefined && incident !== undefined) p.emit('INCIDENT', 'RESOLVED', incidentKey, incident.value);
}
