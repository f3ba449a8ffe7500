/** Rules for extensions of many kinds of elements: mappings, execution listeners and properties. */
import { backoffOf } from '../bpmn/backoff.ts';
import { type BpmnNode, isCompensationBoundary, multiInstanceOf } from '../bpmn/graph.ts';
import { GATEWAYS } from '../bpmn/vocabulary.ts';
import { attribute, extensions, type XmlElement, zeebeChildren } from '../xml/xml-element.ts';
import { kindOf } from './event-rules.ts';
import {
  absentOrReadable,
  compiled,
  expect,
  NO_PROBLEMS,
  presentAndReadable,
  presentExpression,
  type Rule,
  readable,
  repeated,
} from './rule.ts';

/** Names with dots between them. */
const TARGET = /^[a-zA-Z_]\w*(?:\.[a-zA-Z_]\w*)*$/;
const RESERVED: ReadonlySet<string> = new Set('null true false function if then else for between instance of'.split(' '));

/** Longest target, in characters. Each of its names is a level of the value, and values are read by recursion. */
const TARGET_CHARACTERS_MAX = 500;

function targetProblems(mapping: XmlElement): ReturnType<Rule> {
  const target = attribute(mapping, 'target');
  if (target.length > TARGET_CHARACTERS_MAX)
    return expect(false, mapping, `'target' to have at most ${TARGET_CHARACTERS_MAX} characters`, `it has ${target.length}`);
  const fits = TARGET.test(target) && !RESERVED.has(target);
  return expect(
    fits,
    mapping,
    `'target' to be a name or a path of names with dots, and no word of FEEL`,
    `it is '${target.slice(0, 200)}'`,
  );
}

/** An input can be a fixed text, or null without a source. An output must be an expression. */
const mappings: Rule = (node, context) =>
  extensions(node.xml, 'ioMapping').flatMap((container) => [
    ...zeebeChildren(container, 'input').flatMap((one) => [...targetProblems(one), ...readable(one, 'source', context)]),
    ...zeebeChildren(container, 'output').flatMap((one) => [...targetProblems(one), ...presentExpression(one, 'source', context)]),
  ]);

/** Events of execution listeners. */
export const LISTENER_EVENTS = ['beforeAll', 'start', 'end', 'cancel'] as const;

function listenersOf(node: BpmnNode): readonly XmlElement[] {
  return extensions(node.xml, 'executionListeners').flatMap((container) => zeebeChildren(container, 'executionListener'));
}

const listeners: Rule = (node, context) => {
  const all = listenersOf(node);
  const keys = all.map((one) => `${attribute(one, 'eventType')} ${attribute(one, 'type')}`);
  return [
    ...all.flatMap((one) => [
      ...expect(
        LISTENER_EVENTS.some((event) => event === attribute(one, 'eventType')),
        one,
        `'eventType' to be ${LISTENER_EVENTS.join(', ')}`,
        `it is '${attribute(one, 'eventType')}'`,
      ),
      ...presentAndReadable(one, 'type', context),
      ...absentOrReadable(one, 'retries', context),
    ]),
    ...expect(repeated(keys).length === 0, node.xml, 'each execution listener type once per event', 'one is there more than once'),
  ];
};

/**
 * Start listeners run before an element is executed, end listeners after it. Some elements do not
 * have both moments.
 */
const listenerMoments: Rule = (node) => {
  const all = listenersOf(node);
  if (all.length === 0) return NO_PROBLEMS;
  const has = (event: string): boolean => all.some((one) => attribute(one, 'eventType') === event);
  const noStart = node.tag === 'startEvent' || node.tag === 'boundaryEvent';
  const errorEnd = node.tag === 'endEvent' && node.definitions.some((one) => kindOf(one) === 'error');
  return [
    ...expect(!isCompensationBoundary(node), node.xml, 'no execution listener at a compensation boundary event', 'there is one'),
    ...expect(!(noStart && has('start')), node.xml, `no 'start' listener at a start or boundary event`, 'there is one'),
    ...expect(!(GATEWAYS.has(node.tag) && has('end')), node.xml, `no 'end' listener at a gateway`, 'there is one'),
    ...expect(!(errorEnd && has('end')), node.xml, `no 'end' listener at an error end event`, 'there is one'),
    ...expect(node.tag === 'process' || !has('cancel'), node.xml, `a 'cancel' listener at a process only`, 'there is one'),
    ...expect(
      multiInstanceOf(node) !== undefined || !has('beforeAll'),
      node.xml,
      `a 'beforeAll' listener at a multi-instance activity only`,
      'there is one',
    ),
  ];
};

const backoff: Rule = ({ xml }) => compiled(xml, '', backoffOf(xml));

/** Rules of shared extensions. */
export const extensionRules: readonly Rule[] = [mappings, listeners, listenerMoments, backoff];
