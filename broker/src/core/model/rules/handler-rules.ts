/** Deployment rules that refuse several handlers for the same event, at one activity or in one scope. */
import type { BpmnNode } from '../bpmn/graph.ts';
import { type ModelProblem, problem } from '../problem.ts';
import { attribute, type XmlElement } from '../xml/xml-element.ts';
import { kindOf } from './event-rules.ts';
import { expect, NO_PROBLEMS, type Rule, type RuleContext, referred, repeated } from './rule.ts';

/** The elements and attributes that say what an event definition handles. */
const NAMES: ReadonlyMap<string, { readonly reference: string; readonly tag: string; readonly name: string }> = new Map([
  ['message', { reference: 'messageRef', tag: 'message', name: 'name' }],
  ['signal', { reference: 'signalRef', tag: 'signal', name: 'name' }],
  ['error', { reference: 'errorRef', tag: 'error', name: 'errorCode' }],
  ['escalation', { reference: 'escalationRef', tag: 'escalation', name: 'escalationCode' }],
]);

/**
 * What an event handles, such as `error 'E1'`. An event that catches all errors has an empty code.
 * Undefined for events that can have several handlers, and for references that lead nowhere, which
 * another rule checks.
 */
function handled(definition: XmlElement, context: RuleContext): string | undefined {
  const kind = kindOf(definition);
  const names = NAMES.get(kind);
  if (names === undefined) return undefined;
  const target = referred(definition, names.reference, names.tag, context);
  const isCatchAll = !definition.attributes.has(names.reference) && (kind === 'error' || kind === 'escalation');
  if (target === undefined && !isCatchAll) return undefined;
  return `${kind} '${target === undefined ? '' : attribute(target, names.name)}'`;
}

function duplicates(at: BpmnNode, handlers: readonly BpmnNode[], context: RuleContext): readonly ModelProblem[] {
  const all = handlers.flatMap((handler) => handler.definitions.map((one) => handled(one, context)));
  return repeated(all.filter((one) => one !== undefined)).map((one) =>
    problem(at.xml, 'one handler for each event', `several handle ${one}`),
  );
}

const boundaryEvents: Rule = (node, context) => duplicates(node, node.boundaryEvents, context);

const eventSubProcesses: Rule = (node, context) => {
  const starts = node.children
    .filter((child) => child.tag === 'eventSubProcess')
    .flatMap((child) => child.children.filter((grandchild) => grandchild.tag === 'startEvent'));
  return duplicates(node, starts, context);
};

/** A receive task and its boundary event cannot wait for the same message. */
const receiveTask: Rule = (node, context) => {
  if (node.tag !== 'receiveTask') return NO_PROBLEMS;
  const own = referred(node.xml, 'messageRef', 'message', context);
  if (own === undefined) return NO_PROBLEMS;
  const same = node.boundaryEvents.some((event) =>
    event.definitions.some((one) => handled(one, context) === `message '${attribute(own, 'name')}'`),
  );
  return expect(!same, node.xml, 'another message than that of its boundary event', 'it is the same');
};

export const handlerRules: readonly Rule[] = [boundaryEvents, eventSubProcesses, receiveTask];
