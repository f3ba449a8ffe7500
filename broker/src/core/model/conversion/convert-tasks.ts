/**
 * Converts activities from Camunda 7, Flowable or Activiti to Zeebe's extensions. Code that runs inside the other engine becomes the job of
 * a worker, and user tasks keep their assignee, dates and form. A note tells the user what must be finished by hand.
 */
import { BPMN } from '../xml/xml-element.ts';
import type { Conversion, Draft } from './draft.ts';

/** Elements that contain code, a topic or an expression. */
const WORKING: ReadonlySet<string> = new Set(['serviceTask', 'sendTask', 'businessRuleTask', 'scriptTask']);

/** Attributes that name the code of an element or a listener, in the order of their priority. */
const CODE = ['class', 'delegateExpression', 'expression'] as const;

/**
 * A job type from the name of a class, a bean or a method: `Notify` for `org.example.Notify`,
 * `mail` for `${mail}`.
 */
export function jobTypeOf(code: string): string {
  const name = code
    .replace(/^[$#]\{|\}$/g, '')
    .replace(/\(.*$/s, '')
    .trim();
  const last = name.slice(name.lastIndexOf('.') + 1);
  return /^[A-Z]/.test(last) ? last : name;
}

/** The name of the code of an element or listener; undefined if it has none. */
export function codeOf(attributes: ReadonlyMap<string, string>): { readonly what: string; readonly code: string } | undefined {
  for (const what of CODE) {
    const code = attributes.get(what)?.trim() ?? '';
    if (code !== '') return { what, code };
  }
  return undefined;
}

/** Service, send, script and business rule tasks, and message events that throw. */
export function convertJobs(conversion: Conversion): void {
  const { element } = conversion;
  const message = element.children.find(({ name, namespace }) => name === 'messageEventDefinition' && namespace === BPMN);
  const throws = (element.name === 'intermediateThrowEvent' || element.name === 'endEvent') && message !== undefined;
  if (!WORKING.has(element.name) && !throws) return;
  if (element.name === 'businessRuleTask' && convertDecision(conversion)) return;
  if (element.name === 'scriptTask') convertScript(conversion);
  else conversion.extend('taskDefinition', { type: jobType(conversion), retries: retriesOf(conversion) });
  const priority = conversion.attribute('taskPriority');
  if (priority !== undefined) conversion.extend('jobPriorityDefinition', { priority });
}

function jobType(conversion: Conversion): string {
  const { element } = conversion;
  const topic = conversion.attribute('topic');
  const kind = conversion.raw('type');
  if (topic !== undefined) return topic;
  const connector = conversion
    .extensionsNamed('connector')[0]
    ?.children.find(({ name }) => name === 'connectorId')
    ?.text.trim();
  const code = codeOf(conversion.given);
  if (code !== undefined) conversion.raw(code.what);
  const type = code === undefined ? (connector ?? kind ?? element.attributes.get('id') ?? 'work') : jobTypeOf(code.code);
  const instead = code === undefined ? 'what this element did' : `${code.what} '${code.code}'`;
  const result = conversion.raw('resultVariable') ?? conversion.raw('resultVariableName');
  const returned = result === undefined ? '' : `, which returns its result as variable '${result}'`;
  conversion.note(`needs a worker for jobs of type '${type}' in the place of ${instead}${returned}`);
  return type;
}

/** Reads `R3/PT10M`, or a list of waits. The number of retries goes into the model; the waits are left to the worker's backoff. */
function retriesOf(conversion: Conversion): string | undefined {
  const cycle = conversion.extensionsNamed('failedJobRetryTimeCycle')[0]?.text.trim();
  if (cycle === undefined) return undefined;
  const retries = /^R(\d+)\//.exec(cycle)?.[1] ?? String(cycle.split(',').length + 1);
  conversion.note(`is tried ${retries} times as before; the waits of '${cycle}' are for the worker, as the back-off of a failed job`);
  return retries;
}

/**
 * The bindings `latest` and `deployment` are the same in Zeebe. A version number has to become a
 * version tag.
 */
function bindingOf(conversion: Conversion, prefix: string, what: string): string | undefined {
  const binding = conversion.raw(`${prefix}Binding`);
  if (binding === 'deployment') return 'deployment';
  if (binding !== undefined && binding !== 'latest')
    conversion.note(`called a fixed version of ${what}; it is the latest now: give that version a tag and set bindingType="versionTag"`);
  return undefined;
}

function convertDecision(conversion: Conversion): boolean {
  const decisionId = conversion.attribute('decisionRef');
  if (decisionId === undefined) return false;
  const resultVariable = conversion.raw('resultVariable') ?? 'decisionResult';
  conversion.extend('calledDecision', { decisionId, resultVariable, bindingType: bindingOf(conversion, 'decisionRef', 'the decision') });
  const mapping = conversion.raw('mapDecisionResult') ?? 'resultList';
  if (mapping !== 'singleEntry')
    conversion.note(
      `had its result mapped as '${mapping}'; '${resultVariable}' is what the decision gives now: a value, a context, or a list of them`,
    );
  return true;
}

/**
 * The broker runs scripts in FEEL. All others are run by a worker, which gets them in the headers
 * of the job.
 */
function convertScript(conversion: Conversion): void {
  const { element } = conversion;
  const language = element.attributes.get('scriptFormat') ?? 'javascript';
  const script = element.children.find(({ name, namespace }) => name === 'script' && namespace === BPMN);
  const text = script?.text.trim() ?? conversion.raw('resource') ?? '';
  const resultVariable = conversion.raw('resultVariable') ?? 'result';
  element.children = element.children.filter((child) => child !== script);
  element.attributes.delete('scriptFormat');
  if (/^(?:feel|juel)$/i.test(language)) {
    const expression = /^juel$/i.test(language) ? conversion.expression(text, 'the script') : `=${text.replace(/^=/, '')}`;
    conversion.extend('script', { expression, resultVariable });
    return;
  }
  conversion.extend('taskDefinition', { type: `script-${language.toLowerCase()}` });
  conversion.extend('taskHeaders', {}, [
    ['header', { key: 'script', value: text }],
    ['header', { key: 'resultVariable', value: resultVariable }],
  ]);
  conversion.note(`has a script in ${language}: write it in FEEL, or run a worker for jobs of type 'script-${language.toLowerCase()}'`);
}

/** Converts call activities: the called process, and the variables that go in and out. */
export function convertCall(conversion: Conversion): void {
  const { element } = conversion;
  if (element.name !== 'callActivity') return;
  const processId = conversion.text(element.attributes.get('calledElement') ?? '', 'calledElement');
  element.attributes.delete('calledElement');
  if (processId === '') conversion.note('calls no process: choose one');
  const [passed, returned] = [conversion.extensionsNamed('in'), conversion.extensionsNamed('out')];
  const all = (mappings: readonly Draft[]): boolean => mappings.some((one) => one.attributes.get('variables') === 'all');
  const key = passed.map((one) => one.attributes.get('businessKey')).find((one) => one !== undefined);
  const isOwnKey = key !== undefined && !/processBusinessKey|getBusinessKey/.test(key);
  conversion.extend('calledElement', {
    processId: processId === '' ? 'process-to-call' : processId,
    propagateAllParentVariables: String(all(passed) || conversion.raw('inheritVariables') === 'true'),
    propagateAllChildVariables: String(all(returned)),
    bindingType: bindingOf(conversion, 'calledElement', 'the process'),
    businessId: isOwnKey ? conversion.text(key, 'businessKey') : undefined,
  });
  convertVariables(conversion, passed, 'input');
  convertVariables(conversion, returned, 'output');
  for (const name of ['caseRef', 'variableMappingClass', 'variableMappingDelegateExpression'])
    if (conversion.raw(name) !== undefined) conversion.note(`has ${name} '${conversion.raw(name) ?? ''}', for which there is nothing here`);
}

function convertVariables(conversion: Conversion, mappings: readonly Draft[], name: 'input' | 'output'): void {
  for (const { attributes } of mappings) {
    const target = attributes.get('target');
    const [source, expression] = [attributes.get('source'), attributes.get('sourceExpression')];
    if (target === undefined || (source === undefined && expression === undefined)) continue;
    const value = source === undefined ? conversion.expression(expression ?? '', 'sourceExpression') : `=${source}`;
    conversion.extend('ioMapping', {}, [[name, { source: value, target }]]);
  }
}

/** Converts user tasks to native user tasks. Start events keep their form. */
export function convertUserTasks(conversion: Conversion): void {
  const { element } = conversion;
  if (element.name === 'startEvent') convertForm(conversion);
  const initiator = conversion.raw('initiator');
  if (initiator !== undefined) conversion.note(`kept who starts an instance in '${initiator}': pass that variable when you create one`);
  if (element.name !== 'userTask') return;
  conversion.extend('userTask');
  const people = {
    assignee: conversion.attribute('assignee'),
    candidateGroups: conversion.attribute('candidateGroups'),
    candidateUsers: conversion.attribute('candidateUsers'),
  };
  if (Object.values(people).some((text) => text !== undefined)) conversion.extend('assignmentDefinition', people);
  const schedule = { dueDate: dateOf(conversion, 'dueDate'), followUpDate: dateOf(conversion, 'followUpDate') };
  if (Object.values(schedule).some((text) => text !== undefined)) conversion.extend('taskSchedule', schedule);
  const priority = conversion.attribute('priority');
  if (priority !== undefined) conversion.extend('priorityDefinition', { priority });
  convertForm(conversion);
}

/**
 * In the other engine, dates without an offset are in the zone of the server, and durations begin
 * when the task is created.
 */
function dateOf(conversion: Conversion, name: string): string | undefined {
  const text = conversion.attribute(name);
  if (text === undefined || text.startsWith('=')) return text;
  if (text.startsWith('P')) return `=now() + duration("${text}")`;
  if (/T.*(?:Z|[+-]\d\d:?\d\d)$/.test(text)) return text;
  conversion.note(`has the ${name} '${text}' without an offset; it is taken for UTC`);
  return `${text.includes('T') ? text : `${text}T00:00:00`}Z`;
}

function convertForm(conversion: Conversion): void {
  const { element } = conversion;
  const formId = conversion.attribute('formRef');
  const key = conversion.attribute('formKey');
  const isTask = element.name === 'userTask';
  if (formId !== undefined) conversion.extend('formDefinition', { formId, bindingType: bindingOf(conversion, 'formRef', 'the form') });
  else if (key !== undefined && isTask) {
    conversion.extend('formDefinition', { externalReference: key });
    conversion.note(
      `had the form '${conversion.raw('formKey') ?? ''}': your task list finds it as external reference; nothing here shows it`,
    );
  } else if (key !== undefined) conversion.note(`had the form '${key}' for its start: draw it as a .form file and name its id`);
  const drawn = conversion.extensionsNamed('formData', 'formProperty');
  if (drawn.length > 0)
    conversion.note(
      `had ${drawn.length === 1 ? 'a form' : 'form fields'} inside of the model: draw a .form file and name its id in zeebe:formDefinition`,
    );
}
