/**
 * The ad-hoc sub-process. Its activities begin when a list, a command or a worker names them. BPMN
 * 2.0.2 section 10.3.5.
 */
import { fromJson } from '../../../feel/json.ts';
import { type FeelValue, isList } from '../../../feel/value.ts';
import type { AdHoc } from '../../../model/executable.ts';
import { documentOf } from '../../../protocol/document.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { JobPlan } from '../../jobs/jobs.ts';
import { type ElementContext, type Failure, failure } from '../../processing/element-context.ts';
import { booleanOf, evaluate, listOf, scopeOf } from '../../processing/expressions.ts';
import { mergeVariables, setCollection } from '../../processing/variables.ts';
import {
  activateElements,
  activationProblem,
  completeAdHocSubProcess,
  createAdHocJob,
  createOutputCollection,
  planAdHocJob,
  replaceAdHocJob,
  setElementsVariable,
} from '../lifecycle/ad-hoc.ts';
import { resolveIncidents } from '../lifecycle/incident.ts';
import { childEnded, isEmpty } from '../lifecycle/scope.ts';
import { openScopeSubscriptions } from '../lifecycle/subscriptions.ts';
import type { ElementBehavior } from './behavior.ts';

/** What begins together with the sub-process. */
interface AdHocPlan {
  readonly elementIds: readonly string[];
  readonly job: JobPlan | undefined;
}

/**
 * Without a completion condition and a job, it ends when all activities that began in it have
 * ended.
 */
export const adHocSubProcess: ElementBehavior<AdHocPlan> = {
  mappings: 'both',
  subscribes: 'none',
  prepare(context) {
    const job = planAdHocJob(context);
    if (isProblem(job)) return job;
    const elementIds = elementsToStart(context);
    if (isProblem(elementIds)) return elementIds;
    return openScopeSubscriptions(context) ?? { elementIds, job };
  },
  enter(context, plan) {
    setElementsVariable(context);
    if (plan.job !== undefined) createAdHocJob(context, plan.job);
  },
  activated(context, plan) {
    createOutputCollection(context);
    activateElements(
      context,
      plan.elementIds.map((elementId) => ({ elementId, variables: '{}' })),
    );
    return 'wait';
  },
  isDone: (context) => isEmpty(context.p, context.key) && (isOver(context) || endsByItself(context)),
  childMapped: takeResult,
  childEnded(context, child, how) {
    if (isOver(context)) return undefined;
    if (child.endsLoop) completeAdHocSubProcess(context, adHocOf(context).cancelRemainingInstances);
    else if (how === 'completed') return replaceAdHocJob(context);
    return undefined;
  },
  completing(context) {
    const { outputCollection } = adHocOf(context);
    const row = context.p.state.variables.get(context.key, outputCollection);
    if (row !== undefined)
      mergeVariables(context.p, context.instance, context.instance.flowScopeKey, documentOf([[outputCollection, row.value]]));
    return undefined;
  },
  // An open incident, about a job that could not be created, must not keep the sub-process from ending.
  finishing: (context) => resolveIncidents(context.p, context.key),
};

/** An inner instance: the scope of one named activity and of everything that follows it. */
export const adHocInnerInstance: ElementBehavior = {
  mappings: 'none',
  subscribes: 'none',
  activated: () => 'wait',
  isDone: (context) => isEmpty(context.p, context.key),
  leave: (context) => childEnded(context, 'completed'),
};

function adHocOf(context: ElementContext): AdHoc {
  const { adHoc } = context.element;
  if (adHoc === undefined) throw new Error(`Expected element ${context.element.id} to be an ad-hoc sub-process, but it is none`);
  return adHoc;
}

/** Whether nothing more begins in it: its condition was true, or an event sub-process has interrupted it. */
function isOver({ instance }: ElementContext): boolean {
  return instance.fulfilled || instance.interruptedBy !== '';
}

function endsByItself(context: ElementContext): boolean {
  return context.element.job === undefined && adHocOf(context).completionCondition === undefined;
}

function elementsToStart(context: ElementContext): readonly string[] | Failure {
  const { activeElements } = adHocOf(context);
  if (activeElements === undefined) return [];
  const list = listOf(context.p, activeElements, scopeOf(context.p, context.key));
  if (isProblem(list)) return list;
  const elementIds = list.filter((item) => typeof item === 'string');
  if (elementIds.length < list.length)
    return failure(
      'EXTRACT_VALUE_ERROR',
      `Expected the list '${activeElements.text}' to hold ids of elements, but not all of it are strings`,
    );
  const refused = activationProblem(context.element, elementIds);
  return refused === undefined ? elementIds : failure('EXTRACT_VALUE_ERROR', refused);
}

/**
 * Takes the result of an inner instance, or of an event sub-process. The condition sees the new result, but this is
 * written only when the condition could be evaluated: after an incident the hook runs again.
 */
function takeResult(context: ElementContext, inner: ElementContext): Failure | undefined {
  const results = resultsWith(context, inner);
  if (isProblem(results)) return results;
  const refused = evaluateCondition(context, inner, results);
  if (refused !== undefined || results === undefined) return refused;
  return setCollection(context.p, context.instance, context.key, adHocOf(context).outputCollection, results);
}

/** The output collection with the output of one more element; undefined if the sub-process collects none. */
function resultsWith(context: ElementContext, inner: ElementContext): readonly FeelValue[] | undefined | Failure {
  const { outputCollection, outputElement } = adHocOf(context);
  if (outputElement === undefined) return undefined;
  const outcome = evaluate(context.p, outputElement, scopeOf(context.p, inner.key));
  if (isProblem(outcome)) return outcome;
  const row = context.p.state.variables.get(context.key, outputCollection);
  const list = row === undefined ? null : fromJson(row.value);
  return [...(list !== null && isList(list) ? list : []), outcome.value];
}

function evaluateCondition(context: ElementContext, inner: ElementContext, results: FeelValue | undefined): Failure | undefined {
  const { completionCondition, outputCollection } = adHocOf(context);
  if (completionCondition === undefined || isOver(context)) return undefined;
  const extra = new Map(results === undefined ? [] : [[outputCollection, results]]);
  const ends = booleanOf(context.p, completionCondition, scopeOf(context.p, context.key, extra));
  if (isProblem(ends)) return ends;
  inner.endsLoop = ends;
  return undefined;
}
