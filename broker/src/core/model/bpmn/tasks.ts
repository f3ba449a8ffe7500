/**
 * Reads the properties of activities: jobs, scripts, calls, decisions, user tasks and ad-hoc
 * sub-processes.
 */
import { isProblem } from '../../protocol/problem.ts';
import type {
  AdHoc,
  Binding,
  CalledDecision,
  CalledElement,
  ExecutableElement,
  JobDefinition,
  LinkedResource,
  TaskListener,
  UserTask,
} from '../executable.ts';
import { isExpression } from '../model-text.ts';
import { isJob } from '../rules/activity-rules.ts';
import { TASK_LISTENER_EVENTS } from '../rules/user-task-rules.ts';
import { attribute, bpmnChild, extension, extensions, flag, type XmlElement, zeebeChildren } from '../xml/xml-element.ts';
import { activatableElements } from './activatable-elements.ts';
import { backoffOf } from './backoff.ts';
import type { BpmnNode } from './graph.ts';
import { ownExtension } from './own-extension.ts';
import {
  expressionOf,
  headersOf,
  optionalExpressionOf,
  optionalText,
  optionalTextExpression,
  type ReadContext,
  textAttribute,
} from './read-context.ts';

/** Retries of a job if the model does not define them. */
export const RETRIES_DEFAULT = '3';

/** The job of an element that job workers execute. */
export function jobOf(node: BpmnNode, context: ReadContext): JobDefinition | undefined {
  const definition = extension(node.xml, 'taskDefinition');
  if (definition === undefined || !isJob(node)) return undefined;
  const priority = extension(node.xml, 'jobPriorityDefinition') ?? context.graph.jobPriority;
  const backoff = backoffOf(node.xml);
  return {
    type: textAttribute(definition, 'type', context),
    retries: textAttribute(definition, 'retries', context, RETRIES_DEFAULT),
    headers: headersOf(node.xml),
    priority: optionalText(priority, 'priority', context),
    linkedResources: linkedResourcesOf(node, context),
    // Only a file that an older build has accepted can have a problem here.
    ...(backoff !== undefined && !isProblem(backoff) && { backoff }),
  };
}

function linkedResourcesOf(node: BpmnNode, context: ReadContext): readonly LinkedResource[] {
  return extensions(node.xml, 'linkedResources').flatMap((container) =>
    zeebeChildren(container, 'linkedResource').map((one) => ({
      resourceId: textAttribute(one, 'resourceId', context),
      resourceType: attribute(one, 'resourceType'),
      linkName: attribute(one, 'linkName'),
      binding: bindingOf(one),
    })),
  );
}

/** The script of a script task that the engine runs. */
export function scriptOf(node: BpmnNode, context: ReadContext): ExecutableElement['script'] {
  const script = node.tag === 'scriptTask' ? extension(node.xml, 'script') : undefined;
  if (script === undefined) return undefined;
  return { expression: expressionOf(attribute(script, 'expression'), context), resultVariable: attribute(script, 'resultVariable') };
}

/** The version of a called resource. The default is the latest one. */
function bindingOf(element: XmlElement): Binding {
  const type = attribute(element, 'bindingType');
  if (type === 'versionTag') return { kind: 'versionTag', tag: attribute(element, 'versionTag') };
  return { kind: type === 'deployment' ? 'deployment' : 'latest' };
}

/** The process that a call activity calls. */
export function calledElementOf(node: BpmnNode, context: ReadContext): CalledElement | undefined {
  const called = node.tag === 'callActivity' ? extension(node.xml, 'calledElement') : undefined;
  if (called === undefined) return undefined;
  return {
    processId: textAttribute(called, 'processId', context),
    propagateAllChildVariables: flag(called, 'propagateAllChildVariables', true),
    propagateAllParentVariables: flag(called, 'propagateAllParentVariables', true),
    returnsChanges: ownExtension(node.xml, 'returnChanges') !== undefined,
    binding: bindingOf(called),
    businessId: called.attributes.has('businessId') ? textAttribute(called, 'businessId', context) : undefined,
  };
}

/** The decision that a business rule task evaluates. */
export function calledDecisionOf(node: BpmnNode, context: ReadContext): CalledDecision | undefined {
  const called = node.tag === 'businessRuleTask' ? extension(node.xml, 'calledDecision') : undefined;
  if (called === undefined) return undefined;
  return {
    decisionId: textAttribute(called, 'decisionId', context),
    resultVariable: attribute(called, 'resultVariable'),
    binding: bindingOf(called),
    versionTag: isExpression(attribute(called, 'versionTag')) ? expressionOf(attribute(called, 'versionTag'), context) : undefined,
  };
}

/** A user task of either kind. */
export function userTaskOf(node: BpmnNode, context: ReadContext): UserTask | undefined {
  if (node.tag !== 'userTask') return undefined;
  const assignment = extension(node.xml, 'assignmentDefinition');
  const schedule = extension(node.xml, 'taskSchedule');
  return {
    native: extension(node.xml, 'userTask') !== undefined,
    assignee: optionalText(assignment, 'assignee', context),
    candidateGroups: optionalText(assignment, 'candidateGroups', context),
    candidateUsers: optionalText(assignment, 'candidateUsers', context),
    dueDate: optionalText(schedule, 'dueDate', context),
    followUpDate: optionalText(schedule, 'followUpDate', context),
    priority: optionalText(extension(node.xml, 'priorityDefinition'), 'priority', context),
    form: formOf(node, context),
    embeddedFormKey: embeddedFormKey(node, context),
    headers: headersOf(node.xml),
  };
}

function formOf(node: BpmnNode, context: ReadContext): UserTask['form'] {
  const form = extension(node.xml, 'formDefinition');
  if (form === undefined) return undefined;
  if (attribute(form, 'formId').trim() !== '') return { id: textAttribute(form, 'formId', context), binding: bindingOf(form) };
  if (extension(node.xml, 'userTask') !== undefined) return { external: textAttribute(form, 'externalReference', context) };
  return { key: textAttribute(form, 'formKey', context) };
}

const EMBEDDED_FORM = 'camunda-forms:bpmn:';

/** The form key where it names a `zeebe:userTaskForm` of the process. */
function embeddedFormKey(node: BpmnNode, { graph }: ReadContext): string {
  const form = extension(node.xml, 'formDefinition');
  const key = form === undefined ? '' : attribute(form, 'formKey');
  if (!key.startsWith(EMBEDDED_FORM)) return '';
  const id = key.slice(EMBEDDED_FORM.length);
  return graph.formIds.has(id) ? key : '';
}

/** Listeners of a native user task, in file order. */
export function taskListenersOf(node: BpmnNode, context: ReadContext): readonly TaskListener[] {
  if (node.tag !== 'userTask') return [];
  return extensions(node.xml, 'taskListeners').flatMap((container) =>
    zeebeChildren(container, 'taskListener').map((one) => ({
      event: TASK_LISTENER_EVENTS.get(attribute(one, 'eventType')) ?? 'creating',
      type: textAttribute(one, 'type', context),
      retries: textAttribute(one, 'retries', context, RETRIES_DEFAULT),
    })),
  );
}

/** The first elements of an ad-hoc sub-process, and when it completes. */
export function adHocOf(node: BpmnNode, context: ReadContext): AdHoc | undefined {
  if (node.tag !== 'adHocSubProcess') return undefined;
  const adHoc = extension(node.xml, 'adHoc');
  return {
    activeElements: optionalExpressionOf(adHoc, 'activeElementsCollection', context),
    completionCondition: optionalTextExpression(bpmnChild(node.xml, 'completionCondition'), context),
    cancelRemainingInstances: flag(node.xml, 'cancelRemainingInstances', true),
    outputCollection: adHoc === undefined ? '' : attribute(adHoc, 'outputCollection'),
    outputElement: optionalExpressionOf(adHoc, 'outputElement', context),
    elements: activatableElements(node, context),
  };
}
