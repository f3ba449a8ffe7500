/**
 * Completes elements: everything between ELEMENT_COMPLETING and the next elements. The README of
 * the engine shows the order.
 */

import { type RecordOf, type Rejection, rejection } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { contextOf, type ElementContext, innerScopeOf } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import type { ElementBehavior } from '../elements/behavior.ts';
import { behaviorOf } from '../elements/index.ts';
import { takeFlow } from './activation.ts';
import { compensationHandled, openCompensation } from './compensation.ts';
import { raiseIncident } from './incident.ts';
import { recheckJoins } from './joins.ts';
import { createListenerJob, nextListener } from './listeners.ts';
import { applyOutputs } from './mappings.ts';
import { childEnded, isScopeOpen, mayComplete } from './scope.ts';
import { closeSubscriptions, maySubscribe } from './subscriptions.ts';
import { endInstance, endsInstance } from './termination.ts';
import { pendingBoundary } from './trigger.ts';

/**
 * Processes COMPLETE_ELEMENT: the event or result that the element waits for (its "trigger") has arrived, the scope is empty, or a
 * completion continues after an incident.
 */
export function completeElementCommand(p: Processing, command: RecordOf<'PROCESS_INSTANCE'>): Rejection | undefined {
  const context = contextOf(p, command.key);
  const isOpen = context !== undefined && isScopeOpen(context) && !isCallerEnding(context);
  if (isOpen && context.instance.state === 'COMPLETING' && !isHeld(context)) continueCompletion(context, undefined);
  else if (isOpen && context.instance.state === 'ACTIVATED' && mayComplete(context) && pendingBoundary(context) === undefined)
    completeElement(context, undefined);
  else
    return rejection('INVALID_STATE', `Expected to complete element instance ${command.key}, but it is not active or still has work to do`);
  return undefined;
}

/** Whether a completion waits for the job of a listener or for an incident. A COMPLETE_ELEMENT that arrives then is a duplicate. */
function isHeld({ p, key, instance }: ElementContext): boolean {
  return instance.jobKey >= 0 || p.state.incidents.ofElement(key).length > 0;
}

/** Whether the caller of a process is terminating. The process must not complete then. */
function isCallerEnding({ p, instance }: ElementContext): boolean {
  if (instance.flowScopeKey >= 0 || instance.parentElementInstanceKey < 0 || p.state.journals.isCalled(instance.key)) return false;
  return contextOf(p, instance.parentElementInstanceKey)?.instance.state === 'TERMINATING';
}

/** Starts the completion of an activated element. */
export function completeElement(context: ElementContext, plan: unknown): void {
  context.p.emitWhole('PROCESS_INSTANCE', 'ELEMENT_COMPLETING', context.key, context.value);
  continueCompletion(context, plan);
}

/** Continues a completion: from the start, after a listener, or after an incident. */
export function continueCompletion(context: ElementContext, plan: unknown): void {
  const behavior = behaviorOf(context.instance.elementType);
  if (context.instance.listenersDone === 0) {
    const refused = behavior.completing?.(context) ?? mapAndClose(context, behavior) ?? behavior.mapped?.(context);
    if (refused !== undefined) return raiseIncident(context, refused);
  }
  const listener = nextListener(context, 'end');
  if (listener !== undefined) {
    const refused = createListenerJob(context, listener);
    if (refused !== undefined) raiseIncident(context, refused);
    return;
  }
  finishCompletion(context, behavior, plan);
}

function mapAndClose(context: ElementContext, behavior: ElementBehavior): ReturnType<typeof applyOutputs> {
  const takes = behavior.takesTrigger?.(context) ?? true;
  const refused = applyOutputs(context, behavior.mappings !== 'none', takes);
  // Also after a failure: an element that completes takes no more triggers.
  if (maySubscribe(context.element)) closeSubscriptions(context.p, context.key);
  return refused;
}

function finishCompletion(context: ElementContext, behavior: ElementBehavior, plan: unknown): void {
  const { p } = context;
  const scopeCell = p.state.elements.cell(context.instance.flowScopeKey);
  const scope = innerScopeOf(context);
  const around = scope === undefined ? undefined : behaviorOf(scope.instance.elementType);
  const refused = scope === undefined ? undefined : (around?.childMapped?.(scope, context) ?? around?.childFinishing?.(scope, context));
  if (refused !== undefined) return raiseIncident(context, refused);
  openCompensation(context);
  behavior.finishing?.(context);
  const pending = p.state.triggers.first(context.key);
  p.emitWhole('PROCESS_INSTANCE', 'ELEMENT_COMPLETED', context.key, completedValue(context, scope));
  if (context.element.forCompensation) compensationHandled(context);
  if (endsInstance(context)) endInstance(context);
  else if (behavior.leave !== undefined) behavior.leave(context, plan, pending);
  else takeAllFlows(context);
  if (scopeCell !== undefined) recheckJoins(p, scopeCell.row);
}

/**
 * The value of ELEMENT_COMPLETED. A child of a multi-instance loop that fulfils the completion condition (`endsLoop`) lowers the size of
 * the loop, so that no further children begin: to the number of children so far, or to 0 in a sequential loop. A child of a large loop
 * carries its output, because such a loop writes its output collection only at the end.
 */
function completedValue(context: ElementContext, scope: ElementContext | undefined): Value<'PROCESS_INSTANCE'> {
  const value = context.value;
  if (!context.endsLoop && context.loopOutput === '') return value;
  const { loopOutput } = context;
  if (!context.endsLoop || scope === undefined) return { ...value, loopSize: -1, loopOutput };
  return { ...value, loopSize: scope.element.loop?.sequential === true ? 0 : scope.instance.loopCounter, loopOutput };
}

/**
 * Takes every outgoing flow in the order of the file. Without a flow, this path of the scope has
 * ended.
 */
export function takeAllFlows(context: ElementContext): void {
  const scope = context.p.state.elements.get(context.instance.flowScopeKey);
  const isInner = scope?.elementType === 'MULTI_INSTANCE_BODY' && scope.elementId === context.element.id;
  if (scope === undefined) return;
  if (isInner || context.element.outgoing.length === 0) return childEnded(context, 'completed');
  for (const flow of context.element.outgoing) takeFlow(context.p, scope, flow);
}
