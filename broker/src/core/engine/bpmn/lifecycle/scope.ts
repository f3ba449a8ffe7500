/**
 * Decides what a scope does when something inside it ends: complete, terminate, or start an
 * interrupting event sub-process.
 */

import { contextOf, type ElementContext } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import { behaviorOf } from '../elements/index.ts';
import { raiseIncident } from './incident.ts';
import { recheckJoins } from './joins.ts';
import { finishTermination } from './termination.ts';
import { startPendingEventSubProcess } from './trigger.ts';

/** Whether an activated element may complete. A container may only when nothing in it is active or about to begin. */
export function mayComplete(context: ElementContext): boolean {
  if (context.p.state.triggers.isAnyStarting(context.key, context.instance.interruptedBy)) return false;
  return behaviorOf(context.instance.elementType).isDone?.(context) ?? true;
}

/**
 * Whether an element may still change: its scope is active and not interrupted. The event
 * sub-process that interrupted the scope may continue.
 */
export function isScopeOpen(context: ElementContext): boolean {
  const scope = context.p.state.elements.get(context.instance.flowScopeKey);
  if (scope === undefined) return context.instance.flowScopeKey < 0;
  return scope.state === 'ACTIVATED' && (scope.interruptedBy === '' || context.instance.elementType === 'EVENT_SUB_PROCESS');
}

/** Whether nothing in the scope is active and no flow waits at a gateway. */
export function isEmpty(p: Processing, scopeKey: number): boolean {
  return p.state.elements.childCount(scopeKey) === 0 && !p.state.elements.hasTakenFlows(scopeKey);
}

/** Tells a scope that a child was terminated, or has completed without taking a flow. */
export function childEnded(child: ElementContext, how: 'completed' | 'terminated'): void {
  const scope = contextOf(child.p, child.instance.flowScopeKey);
  if (scope === undefined) return;
  if (scope.instance.state === 'TERMINATING') {
    if (child.p.state.elements.childCount(scope.key) === 0) finishTermination(scope);
    return;
  }
  const refused = behaviorOf(scope.instance.elementType).childEnded?.(scope, child, how);
  if (refused !== undefined) return raiseIncident(scope, refused);
  continueScope(scope);
}

/** Continues a scope after something in it has ended or was removed. */
export function continueScope(scope: ElementContext): void {
  const { p } = scope;
  if (scope.instance.interruptedBy !== '' && startPendingEventSubProcess(scope)) return;
  if (scope.instance.state !== 'ACTIVATED') return;
  recheckJoins(p, scope.instance);
  if (mayComplete(scope)) p.followWhole('PROCESS_INSTANCE', 'COMPLETE_ELEMENT', scope.key, scope.value);
}
