/**
 * Ad-hoc sub-processes: somebody names the activities that begin. Each runs in an inner instance of
 * its own. BPMN 2.0.2 section 10.3.5.
 */
import type { ExecutableElement } from '../../../model/executable.ts';
import { reachableElements } from '../../../model/reachability.ts';
import { isProblem } from '../../../protocol/problem.ts';
import { JOINING_GATEWAYS } from '../../../protocol/values/process-instance.ts';
import { createJob, type JobPlan, planJob } from '../../jobs/jobs.ts';
import { contextOf, type ElementContext, type Failure } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import { setLocal, setVariable } from '../../processing/variables.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { raiseIncident } from './incident.ts';
import { continueScope } from './scope.ts';
import { queueActivation } from './start.ts';
import { cancelJob, terminateChildren, terminatePresentChildren } from './termination.ts';

/** End of the id of an inner instance. The id of the ad-hoc sub-process stands before it. */
export const INNER_SUFFIX = '#innerInstance';

/** Elements that one command may activate. An element may be named several times, so the model is no limit. */
export const ACTIVATIONS_MAX = 1_000;

/**
 * Sets the variable that tells workers which elements they can activate. A migration sets it again.
 */
export function setElementsVariable({ p, instance, key, element }: ElementContext): void {
  if (element.adHoc !== undefined) setVariable(p, instance, key, 'adHocSubProcessElements', element.adHoc.elements);
}

/** Creates the list in which the results of the inner instances are collected. */
export function createOutputCollection({ p, instance, key, element }: ElementContext): void {
  const name = element.adHoc?.outputCollection ?? '';
  if (name !== '') setVariable(p, instance, key, name, '[]');
}

/** Creates the variables of an ad-hoc sub-process that begins without its own activation. Does nothing for other scopes. */
export function createAdHocVariables(scope: ElementContext): void {
  setElementsVariable(scope);
  createOutputCollection(scope);
}

/** An element to activate. Its variables (a JSON object) are local to its inner instance. */
export interface ElementActivation {
  readonly elementId: string;
  readonly variables: string;
}

/**
 * Checks whether elements can be activated. Returns the reason if not, as "Expected to ..., but
 * ...".
 */
export function activationProblem(adHoc: ExecutableElement, elementIds: readonly string[]): string | undefined {
  if (elementIds.length > ACTIVATIONS_MAX)
    return `Expected to activate at most ${ACTIVATIONS_MAX} elements of ad-hoc sub-process '${adHoc.id}' at once, but ${elementIds.length} are named`;
  const startable = new Set(adHoc.children.filter(isActivatable).map((element) => element.id));
  const unknown = [...new Set(elementIds)].filter((id) => !startable.has(id));
  if (unknown.length === 0) return undefined;
  const names = unknown.map((id) => `'${id}'`).join(', ');
  return `Expected to activate elements ${names} of ad-hoc sub-process '${adHoc.id}', but they do not exist in it, or a flow or a compensation activates them`;
}

function isActivatable(element: ExecutableElement): boolean {
  const isReached = element.incoming.length > 0 || element.attachedTo !== undefined || element.forCompensation;
  return !isReached && element.type !== 'EVENT_SUB_PROCESS';
}

/**
 * Queues the activation of the named elements. The caller has checked them with {@link activationProblem}. Each gets an
 * inner instance. Those whose paths meet at a joining gateway share one, because a gateway waits within one scope.
 */
export function activateElements(context: ElementContext, starts: readonly ElementActivation[]): void {
  for (const group of groupsThatMeet(context.element, starts)) {
    const inner = enterInnerInstance(context, ...group.map(({ variables }) => variables));
    for (const { element } of group) queueActivation(context.p, inner, element);
  }
}

/** An element that begins, with its variables. */
interface Start {
  readonly element: ExecutableElement;
  readonly variables: string;
}

/**
 * The elements in groups: two are in the same one if a joining gateway can be reached from both. The second activation of
 * an element meets only the second ones of others, so that it keeps its own variables.
 */
function groupsThatMeet({ children }: ExecutableElement, starts: readonly ElementActivation[]): readonly (readonly Start[])[] {
  let groups: { readonly starts: readonly Start[]; readonly joins: ReadonlySet<string> }[] = [];
  const rounds = new Map<string, number>();
  for (const { elementId, variables } of starts) {
    const element = children.find((child) => child.id === elementId);
    if (element === undefined) continue;
    const round = (rounds.get(elementId) ?? 0) + 1;
    rounds.set(elementId, round);
    let joined = {
      starts: [{ element, variables }] as readonly Start[],
      joins: new Set(joinsAfter(element).map(({ id }) => `${round} ${id}`)),
    };
    const others: typeof groups = [];
    for (const group of groups) {
      if ([...group.joins].some((join) => joined.joins.has(join)))
        joined = { starts: [...group.starts, ...joined.starts], joins: new Set([...group.joins, ...joined.joins]) };
      else others.push(group);
    }
    groups = [...others, joined];
  }
  return groups.map((group) => group.starts);
}

/** The joining gateways that can be reached from an element. */
function joinsAfter(start: ExecutableElement): readonly ExecutableElement[] {
  return [...reachableElements([start])].filter(({ type, incoming }) => JOINING_GATEWAYS.has(type) && incoming.length > 1);
}

function enterInnerInstance(context: ElementContext, ...documents: readonly string[]): ElementInstanceRow {
  const { p } = context;
  const key = p.nextKey();
  const value = {
    ...context.value,
    bpmnElementType: 'AD_HOC_SUB_PROCESS_INNER_INSTANCE',
    elementId: `${context.element.id}${INNER_SUFFIX}`,
    flowScopeKey: context.key,
  } as const;
  p.emit('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', key, value);
  for (const variables of documents) setLocal(p, context.instance, key, variables);
  p.emit('PROCESS_INSTANCE', 'ELEMENT_ACTIVATED', key, value);
  return (contextOf(p, key) as ElementContext).instance;
}

/**
 * The scope in which an operator's element begins: inside an ad-hoc sub-process, an inner instance of its own, or the
 * one that the operator has chosen. Otherwise it is the given scope itself.
 */
export function scopeToEnter(
  p: Processing,
  scope: ElementInstanceRow,
  element: ExecutableElement,
  chosen?: ElementInstanceRow,
): ElementInstanceRow {
  if (scope.elementType !== 'AD_HOC_SUB_PROCESS' || element.type === 'EVENT_SUB_PROCESS') return scope;
  const isInside = chosen?.elementType === 'AD_HOC_SUB_PROCESS_INNER_INSTANCE' && chosen.flowScopeKey === scope.key;
  return isInside ? chosen : enterInnerInstance(contextOf(p, scope.key) as ElementContext);
}

/**
 * Ends an ad-hoc sub-process: it completes when its active elements have ended. With
 * `cancelRemainingInstances` they are terminated now. The caller continues the scope.
 */
export function completeAdHocSubProcess(context: ElementContext, cancelRemainingInstances: boolean): void {
  const { p, key, instance } = context;
  p.emit('AD_HOC_SUB_PROCESS_INSTRUCTION', 'COMPLETED', key, {
    adHocSubProcessInstanceKey: key,
    cancelRemainingInstances,
    tenantId: instance.tenantId,
  });
  if (cancelRemainingInstances && p.state.elements.childCount(key) > 0) terminateChildren(p, key);
}

/** Evaluates the job that asks a worker which elements to activate. */
export function planAdHocJob(context: ElementContext): JobPlan | Failure | undefined {
  return context.element.job === undefined ? undefined : planJob(context, context.element.job);
}

/** Creates the job of {@link planAdHocJob}. */
export function createAdHocJob(context: ElementContext, plan: JobPlan): void {
  createJob(context, plan, { jobKind: 'AD_HOC_SUB_PROCESS' });
}

/**
 * Applies the result of a worker: its variables become local to the sub-process, then the named
 * elements begin, beside the active ones or instead of them, or the sub-process ends.
 */
export function completeAdHocJob(context: ElementContext, variables: string, answer: AdHocJobResult): void {
  const { p, key } = context;
  const { isCompletionConditionFulfilled: ends, isCancelRemainingInstances: cancels } = answer;
  setLocal(p, context.instance, key, variables);
  // What is active is terminated first, so that the new elements are not terminated with it.
  if (cancels && !ends) terminatePresentChildren(p, key);
  if (!cancels || !ends) activateElements(context, answer.activateElements);
  if (!ends) return;
  completeAdHocSubProcess(context, cancels);
  continueScope(context);
}

/** The result of a job of an ad-hoc sub-process. */
export interface AdHocJobResult {
  readonly activateElements: readonly ElementActivation[];
  readonly isCompletionConditionFulfilled: boolean;
  readonly isCancelRemainingInstances: boolean;
}

/**
 * Creates a new job after an inner instance has ended. An older job that is still open is
 * cancelled.
 */
export function replaceAdHocJob(context: ElementContext): Failure | undefined {
  const plan = planAdHocJob(context);
  if (plan === undefined || isProblem(plan)) return plan;
  cancelJob(context.p, context.instance.jobKey);
  createAdHocJob(context, plan);
  return undefined;
}

/** Creates the job that could not be created before, after its incident was resolved. */
export function retryAdHocJob(context: ElementContext): void {
  const refused = context.instance.fulfilled ? undefined : replaceAdHocJob(context);
  if (refused !== undefined) raiseIncident(context, refused);
}
