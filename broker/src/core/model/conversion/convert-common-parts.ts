/**
 * Converts the parts that all kinds of elements can have from Camunda 7, Flowable or Activiti to Zeebe's extensions: variables, listeners,
 * properties, texts and loops. A note tells the user what must be finished by hand.
 */
import { BPMN } from '../xml/xml-element.ts';
import { codeOf, jobTypeOf } from './convert-tasks.ts';
import type { Conversion, Draft } from './draft.ts';
import { isUnified } from './unified-expression.ts';

/** Converts `camunda:inputOutput`, also inside of a connector. */
export function convertVariables(conversion: Conversion): void {
  const connectors = conversion.extensionsNamed('connector').flatMap(({ children }) => children);
  const containers = [...conversion.extensionsNamed('inputOutput'), ...connectors.filter(({ name }) => name === 'inputOutput')];
  for (const parameter of containers.flatMap(({ children }) => children)) {
    const target = parameter.attributes.get('name') ?? '';
    const name = parameter.name === 'inputParameter' ? 'input' : 'output';
    conversion.extend('ioMapping', {}, [[name, { source: valueOf(conversion, parameter, target), target }]]);
  }
  for (const field of conversion.extensionsNamed('field')) {
    const value = field.attributes.get('stringValue') ?? field.children[0]?.text ?? field.attributes.get('expression') ?? '';
    conversion.extend('ioMapping', {}, [
      ['input', { source: conversion.expression(value, 'field'), target: field.attributes.get('name') ?? '' }],
    ]);
  }
}

/** The FEEL expression for a text, a list or a map. A script has to be converted by a person. */
function valueOf(conversion: Conversion, holder: Draft, name: string): string {
  const [definition] = holder.children;
  // In the other engine, a plain value is always a string, even `100` or `true`.
  if (definition === undefined)
    return isUnified(holder.text) ? conversion.text(holder.text, `variable ${name}`) : `=${JSON.stringify(holder.text.trim())}`;
  if (definition.name === 'script') {
    conversion.note(`computes variable '${name}' with a script: write it in FEEL; until then it is null`);
    return '=null';
  }
  const part = (child: Draft): string => valueOf(conversion, child, name).slice(1);
  if (definition.name === 'list') return `=[${definition.children.map(part).join(', ')}]`;
  return `={${definition.children.map((entry) => `${JSON.stringify(entry.attributes.get('key') ?? '')}: ${part(entry)}`).join(', ')}}`;
}

const TASK_EVENTS: ReadonlyMap<string, string> = new Map([
  ['create', 'creating'],
  ['assignment', 'assigning'],
  ['update', 'updating'],
  ['complete', 'completing'],
  ['delete', 'canceling'],
]);

/** Converts listeners to execution listeners, whose code runs in a worker. */
export function convertListeners(conversion: Conversion): void {
  const { element } = conversion;
  for (const listener of conversion.extensionsNamed('executionListener')) {
    const eventType = listener.attributes.get('event') ?? 'start';
    const type = listenerType(conversion, listener, `'${eventType}'`);
    if (runsListener(element, eventType)) conversion.extend('executionListeners', {}, [['executionListener', { eventType, type }]]);
    else conversion.note(`cannot have a '${eventType}' listener here: move '${type}' to the element before or behind it`);
  }
  for (const listener of conversion.extensionsNamed('taskListener')) {
    const event = listener.attributes.get('event') ?? 'create';
    const type = listenerType(conversion, listener, `'${event}'`);
    const eventType = TASK_EVENTS.get(event);
    if (eventType !== undefined) conversion.extend('taskListeners', {}, [['taskListener', { eventType, type }]]);
    else conversion.note(`cannot have a '${event}' listener here: draw a boundary event that leads to '${type}'`);
  }
}

function listenerType(conversion: Conversion, listener: Draft, event: string): string {
  const code = codeOf(listener.attributes);
  const type = code === undefined ? `${conversion.element.attributes.get('id') ?? ''}-listener` : jobTypeOf(code.code);
  conversion.note(`needs a worker for jobs of type '${type}' in the place of its ${event} listener ${code?.code ?? 'script'}`);
  return type;
}

function runsListener({ name }: Draft, event: string): boolean {
  if (name === 'sequenceFlow' || event === 'take') return false;
  if (event === 'start') return name !== 'startEvent' && name !== 'boundaryEvent';
  return !name.endsWith('Gateway');
}

/** `camunda:properties`. */
export function convertProperties(conversion: Conversion): void {
  for (const { attributes } of conversion.extensionsNamed('properties').flatMap(({ children }) => children)) {
    conversion.extend('properties', {}, [['property', { name: attributes.get('name') ?? '', value: attributes.get('value') ?? '' }]]);
  }
}

/** BPMN elements whose text is an expression, with their names for notes. */
const EXPRESSIONS: ReadonlyMap<string, string> = new Map([
  ['conditionExpression', 'the condition'],
  ['completionCondition', 'the completion condition'],
  ['condition', 'the condition'],
  ['timeDate', 'the date'],
  ['timeDuration', 'the duration'],
  ['timeCycle', 'the cycle'],
]);

/** Conditions, timers, and the names of messages, signals, errors and escalations. */
export function convertTexts(conversion: Conversion): void {
  const { element } = conversion;
  const what = EXPRESSIONS.get(element.name);
  if (what !== undefined && element.text.trim() !== '') convertText(conversion, what);
  for (const name of ['name', 'errorCode', 'escalationCode']) {
    const text = element.attributes.get(name);
    const isName = ['message', 'signal', 'error', 'escalation'].includes(element.name);
    if (isName && text !== undefined) element.attributes.set(name, conversion.text(text, name));
  }
  const variables = ['errorCodeVariable', 'errorMessageVariable', 'escalationCodeVariable'].filter(
    (name) => conversion.raw(name) !== undefined,
  );
  for (const name of variables) conversion.note(`put ${name} into '${conversion.raw(name) ?? ''}': let the thrower pass that variable`);
}

function convertText(conversion: Conversion, what: string): void {
  const { element } = conversion;
  const language = element.attributes.get('language');
  element.attributes.delete('language');
  if (language !== undefined && !/feel|juel/i.test(language)) {
    conversion.note(`has ${what} in ${language}: write it in FEEL; until then it is null`);
    element.text = '=null';
    return;
  }
  const isTimer = element.name.startsWith('time');
  element.text = isTimer ? conversion.text(element.text, what) : conversion.expression(element.text, what);
}

/**
 * Converts loops. Zeebe loops over a list, so a number of repetitions becomes a list of numbers.
 */
export function convertLoop(conversion: Conversion): void {
  const { element } = conversion;
  if (element.name !== 'multiInstanceLoopCharacteristics') return;
  const find = (name: string): Draft | undefined => element.children.find((child) => child.name === name && child.namespace === BPMN);
  const [cardinality, list, item] = [find('loopCardinality'), find('loopDataInputRef'), find('inputDataItem')];
  const collection = conversion.raw('collection') ?? list?.text.trim();
  const inputElement = conversion.raw('elementVariable') ?? item?.attributes.get('name');
  element.children = element.children.filter((child) => child !== cardinality && child !== list && child !== item);
  const count = cardinality === undefined ? '' : conversion.expression(cardinality.text, 'the number of rounds').slice(1);
  const inputCollection =
    collection === undefined ? `=for i in 1..${count === '' ? '1' : `(${count})`} return i` : nameOrExpression(conversion, collection);
  if (collection === undefined) conversion.note(`goes over the numbers from 1 on now; 'loopCounter' begins with 1, not 0`);
  conversion.extend('loopCharacteristics', { inputCollection, inputElement });
}

function nameOrExpression(conversion: Conversion, text: string): string {
  return /^\w+$/.test(text) ? `=${text}` : conversion.expression(text, 'the collection');
}

/**
 * Adds a subscription to messages that a running instance waits for. Its correlation key has to be
 * written by a person.
 */
export function convertMessage(conversion: Conversion, isAwaited: boolean): void {
  if (conversion.element.name !== 'message' || !isAwaited) return;
  conversion.extend('subscription', { correlationKey: '=businessKey' });
  conversion.note(`finds its instance by variable 'businessKey' now: name the variable that fits, and publish the message with its value`);
}
