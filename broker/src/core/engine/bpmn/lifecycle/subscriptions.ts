/**
 * Opens and closes the subscriptions of an element instance. All expressions are evaluated before
 * the first one opens.
 */
import type { ExecutableElement, Trigger } from '../../../model/executable.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { ElementContext, Failure } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import type { ElementBehavior } from '../elements/behavior.ts';
import {
  conditionalSubscriptions,
  messageSubscriptions,
  type Opening,
  type SubscriptionKind,
  signalSubscriptions,
  timerSubscriptions,
} from './subscription-kinds.ts';

const kinds: { readonly [K in Trigger['kind']]?: SubscriptionKind } = {
  timer: timerSubscriptions,
  message: messageSubscriptions,
  signal: signalSubscriptions,
  conditional: conditionalSubscriptions,
};

const everyKind: readonly SubscriptionKind[] = Object.values(kinds);

/** Opens the subscriptions of an element instance: those of its boundary events, or its own. */
export function openSubscriptions(context: ElementContext, which: ElementBehavior['subscribes']): Failure | undefined {
  if (which === 'none' || (which === 'boundary-of-job' && context.element.job === undefined)) return undefined;
  if (!mayWait(context.element)) return undefined;
  const isInner = isInnerInstance(context);
  // Boundary events belong to the body of a loop; the trigger of the element itself, such as the
  // message of a receive task, belongs to each child.
  const events = which !== 'self' && !isInner ? [...context.element.boundaryEvents] : [];
  const waitsItself =
    context.element.trigger !== undefined && context.instance.elementType !== 'MULTI_INSTANCE_BODY' && isWaiting(context.element);
  if (waitsItself) events.push(context.element);
  if (context.element.type === 'EVENT_BASED_GATEWAY') for (const flow of context.element.outgoing) events.push(flow.target);
  return openAll(context, events);
}

/** Whether an element can have subscriptions at all. */
export function maySubscribe(element: ExecutableElement): boolean {
  return mayWait(element) || element.eventSubProcesses.length > 0;
}

/** Whether subscriptions can open when an element is activated. */
function mayWait({ boundaryEvents, trigger, type }: ExecutableElement): boolean {
  return boundaryEvents.length > 0 || trigger !== undefined || type === 'EVENT_BASED_GATEWAY';
}

/**
 * Opens the subscriptions of a scope when its start event completes, or when it begins without one: those of its event sub-processes, and
 * the boundary events of a sub-process.
 */
export function openScopeSubscriptions(scope: ElementContext): Failure | undefined {
  if (scope.element.eventSubProcesses.length === 0 && scope.element.boundaryEvents.length === 0) return undefined;
  const starts = scope.element.eventSubProcesses.flatMap((subProcess) => [...subProcess.startEvents]);
  const boundaries = isInnerInstance(scope) ? [] : scope.element.boundaryEvents;
  // As in Zeebe 8.6: the last boundary event of the file comes first, but the first event
  // sub-process.
  return openAll(scope, [...boundaries, ...starts.reverse()]);
}

/** Opens the given events for an element instance, all or none. */
export function openAll(context: ElementContext, events: readonly ExecutableElement[]): Failure | undefined {
  const openings: Opening[] = [];
  // As in Zeebe 8.6: messages, timers, signals, conditions, and within a kind the last in the file
  // first.
  for (const event of [...events].reverse().sort((a, b) => rankOf(a) - rankOf(b))) {
    const kind = event.trigger === undefined ? undefined : kinds[event.trigger.kind];
    if (kind === undefined) continue;
    const opening = kind.prepare(context, event);
    if (isProblem(opening)) return opening;
    openings.push(opening);
  }
  for (const open of openings) open();
  return undefined;
}

const order: readonly (Trigger['kind'] | undefined)[] = ['message', 'timer', 'signal', 'conditional'];

function rankOf(event: ExecutableElement): number {
  return order.indexOf(event.trigger?.kind);
}

/** Closes the subscriptions of an element instance, except those of some events. */
export function closeSubscriptions(p: Processing, elementInstanceKey: number, except: readonly ExecutableElement[] = []): void {
  for (const kind of everyKind) kind.close(p, elementInstanceKey, except);
}

/** Whether an element instance is a child of a loop. */
export function isInnerInstance(context: ElementContext): boolean {
  const scope = context.p.state.elements.get(context.instance.flowScopeKey);
  return scope?.elementType === 'MULTI_INSTANCE_BODY' && scope.elementId === context.element.id;
}

function isWaiting(element: ExecutableElement): boolean {
  return element.type === 'RECEIVE_TASK' || (element.type === 'INTERMEDIATE_CATCH_EVENT' && !isBehindEventGateway(element));
}

/** Whether an event-based gateway waits for this event. */
export function isBehindEventGateway(event: ExecutableElement): boolean {
  return event.incoming.some((flow) => flow.source.type === 'EVENT_BASED_GATEWAY');
}
