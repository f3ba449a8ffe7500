/**
 * Finds the event that catches an error or an escalation. The search goes upwards through scopes
 * and calls. At each level a matching code comes before an event without a code. BPMN 2.0.2 section
 * 10.5.7.
 */
import type { ExecutableElement } from '../../../model/executable.ts';
import { contextOf, type ElementContext } from '../../processing/element-context.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { isInnerInstance } from './subscriptions.ts';

/** An event that catches, and the element instance that it belongs to. */
export interface Catch {
  readonly context: ElementContext;
  readonly event: ExecutableElement;
}

/**
 * Finds the nearest event that catches `code`, from `origin` itself upwards; undefined if there is
 * none. From inside an interrupting event sub-process the search continues at the call activity of
 * the process, as in Zeebe 8.6, unless it has `millrace:propagateErrors`.
 */
export function findErrorCatch(origin: ElementContext, code: string): Catch | undefined {
  for (const context of errorScopesOf(origin)) {
    const events = errorCatchesOf(context);
    // With `millrace:propagateErrors`, an event sub-process without a code comes before a boundary event with one, like an inner `catch`.
    const inner = events.filter(({ attachedTo, scope }) => attachedTo === undefined && scope?.propagatesErrors);
    const event = bestCatch(inner, 'error', code) ?? bestCatch(events, 'error', code);
    if (event !== undefined) return { context, event };
  }
  return undefined;
}

/** The element instances that are open for an error of `origin`, the nearest first. */
function* errorScopesOf(origin: ElementContext): Generator<ElementContext> {
  let context: ElementContext | undefined = origin;
  while (context !== undefined) {
    const instance: ElementInstanceRow = context.instance;
    const isOpen: boolean = instance.interruptedBy === '' || propagatesErrors(context);
    if (instance.state === 'ACTIVATED' && isOpen) yield context;
    context = isOpen ? parentContext(context) : callerOf(context);
  }
}

function propagatesErrors({ element, instance }: ElementContext): boolean {
  return element.eventSubProcesses.some((one) => one.propagatesErrors && one.startEvents.some(({ id }) => id === instance.interruptedBy));
}

/** In an interrupted scope no event sub-process starts any more. */
function errorCatchesOf(context: ElementContext): readonly ExecutableElement[] {
  return catchesOf(context).filter((event) => context.instance.interruptedBy === '' || event.attachedTo !== undefined);
}

/** The scope of an element instance, or the call activity of a called process. */
function parentContext(context: ElementContext): ElementContext | undefined {
  const { flowScopeKey, parentElementInstanceKey } = context.instance;
  if (flowScopeKey >= 0) return contextOf(context.p, flowScopeKey);
  return context.p.state.journals.isCalled(context.key) ? undefined : contextOf(context.p, parentElementInstanceKey);
}

/**
 * The events that can catch for an element instance. Event sub-processes come before boundary
 * events, so the inner one wins. The boundary events of a loop belong to its body.
 */
export function catchesOf(context: ElementContext): readonly ExecutableElement[] {
  // An inner instance has the model of its ad-hoc sub-process, but not its boundary events.
  if (context.instance.elementType === 'AD_HOC_SUB_PROCESS_INNER_INSTANCE') return [];
  const isBody = context.instance.elementType === 'MULTI_INSTANCE_BODY';
  const starts = isBody ? [] : context.element.eventSubProcesses.flatMap((subProcess) => [...subProcess.startEvents]);
  return isInnerInstance(context) ? starts : [...starts, ...context.element.boundaryEvents];
}

/** The event for exactly this code, or the one without a code. */
export function bestCatch(events: readonly ExecutableElement[], kind: 'error' | 'escalation', code: string): ExecutableElement | undefined {
  const candidates = events.filter((event) => event.trigger?.kind === kind);
  return candidates.find((event) => codeOf(event) === code) ?? candidates.find((event) => codeOf(event) === undefined);
}

function callerOf(context: ElementContext): ElementContext | undefined {
  const root = contextOf(context.p, context.instance.processInstanceKey);
  return root === undefined ? undefined : parentContext(root);
}

function codeOf(event: ExecutableElement): string | undefined {
  if (event.trigger?.kind !== 'error' && event.trigger?.kind !== 'escalation') return undefined;
  return event.trigger.code?.kind === 'text' ? event.trigger.code.text : undefined;
}

/** Codes that the text of an incident lists, the nearest ones. */
const LISTED_CODES_MAX = 50;

/** The text of the incident of an uncaught error. It lists the codes that would be caught, as Zeebe 8.6 does. */
export function uncaughtErrorText(origin: ElementContext, code: string, message: string): string {
  const events = [...errorScopesOf(origin)].flatMap(errorCatchesOf).filter((event) => event.trigger?.kind === 'error');
  const codes = [...new Set(events.map(codeOf))];
  const listed = codes.length > LISTED_CODES_MAX ? [...codes.slice(0, LISTED_CODES_MAX), '...'] : codes;
  const available =
    codes.length === 0 ? 'No error events are available in the scope.' : `Available error events are [${listed.join(', ')}]`;
  const said = message === '' ? '' : ` with message '${message}'`;
  return `Expected to throw an error event with the code '${code}'${said}, but it was not caught. ${available}`;
}

/**
 * Finds the nearest event that catches `code`, from the scope of `thrower` upwards; undefined if
 * there is none. In an interrupted scope no event sub-process starts any more. A non-interrupting
 * event sub-process never catches what is thrown inside it: in Zeebe 8.6 that loops for ever. An
 * interrupting one that was started by a modification starts again.
 */
export function findEscalationCatch(thrower: ElementContext, code: string): Catch | undefined {
  let inside = thrower;
  for (let context = parentContext(thrower); context !== undefined; context = parentContext(context)) {
    const event = bestCatch(openCatches(context, inside), 'escalation', code);
    if (event !== undefined && context.instance.state === 'ACTIVATED') return { context, event };
    inside = context;
  }
  return undefined;
}

function openCatches(context: ElementContext, inside: ElementContext): readonly ExecutableElement[] {
  const isInterrupted = context.instance.interruptedBy !== '';
  return catchesOf(context).filter(
    (event) => event.attachedTo !== undefined || (!isInterrupted && (event.interrupting || event.scope !== inside.element)),
  );
}
