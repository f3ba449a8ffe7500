/**
 * Reads Millrace's extension of BPMN, which the process builder writes where Zeebe's rules would give variables or joins
 * another meaning than its code has, and for what Zeebe lacks. docs/guide/process-builder.md describes it.
 */
import type { Expression } from '../../feel/expression.ts';
import { about, type ModelProblem } from '../problem.ts';
import { attribute, BPMN, bpmnChild, bpmnChildren, extension, flag, type XmlElement, ZEEBE } from '../xml/xml-element.ts';
import { ACTIVITIES } from './vocabulary.ts';

const MILLRACE = 'urn:millrace:bpmn:1';

const isLoop = (element: XmlElement): boolean => bpmnChild(element, 'multiInstanceLoopCharacteristics') !== undefined;

/** The elements of the extension, and where each has an effect. */
const PLACES = {
  isolatePasses: (owner: XmlElement) => owner.name === 'subProcess' && isLoop(owner),
  writeThrough: (owner: XmlElement) => owner.name === 'subProcess' && isLoop(owner),
  returnChanges: (owner: XmlElement) => owner.name === 'callActivity',
  propagateResult: (owner: XmlElement) => owner.name === 'boundaryEvent' || (ACTIVITIES.has(owner.name) && !isLoop(owner)),
  propagateErrors: (owner: XmlElement) => owner.name === 'subProcess' && flag(owner, 'triggeredByEvent', false),
  keepCompensation: (owner: XmlElement) => owner.name === 'subProcess' && !flag(owner, 'triggeredByEvent', false) && !isLoop(owner),
  joinBranches: (owner: XmlElement) => owner.name === 'inclusiveGateway',
  backoff: (owner: XmlElement) => extension(owner, 'taskDefinition') !== undefined,
};

/** Attributes of Zeebe's elements. One of the extension with the same name has the exact name of a variable, or else FEEL. */
const NAMING: ReadonlyMap<string, readonly string[]> = new Map([
  ['input', ['source', 'target']],
  ['loopCharacteristics', ['inputCollection', 'outputElement']],
  ['subscription', ['correlationKey']],
]);

function ownChildren(element: XmlElement): readonly XmlElement[] {
  return element.children.filter(({ namespace }) => namespace === MILLRACE);
}

function ownElements(owner: XmlElement): readonly XmlElement[] {
  return bpmnChildren(owner, 'extensionElements').flatMap(ownChildren);
}

export function ownExtension(owner: XmlElement, name: keyof typeof PLACES): XmlElement | undefined {
  return PLACES[name](owner) ? ownElements(owner).find((one) => one.name === name) : undefined;
}

/** The variables that isolated passes share with the scope around their loop; undefined if they are not isolated. */
export function sharedNamesOf(activity: XmlElement): ReadonlySet<string> | undefined {
  const isolation = ownExtension(activity, 'isolatePasses');
  return isolation && new Set(ownChildren(isolation).flatMap((one) => (one.name === 'shared' ? attribute(one, 'name') : [])));
}

/** The variable that the extension names for an attribute of one of Zeebe's elements. */
export function variableNameOf(element: XmlElement, name: string): string | undefined {
  return NAMING.get(element.name)?.includes(name) ? element.attributes.get(`{${MILLRACE}}${name}`) : undefined;
}

/** An expression that gives the variable of this name where there is one. */
export function preferring(name: string | undefined, expression: Expression): Expression {
  if (name === undefined) return expression;
  return {
    text: expression.text,
    names: new Set([name, ...expression.names]),
    calls: expression.calls,
    evaluate(scope, clock, budget) {
      const value = scope.lookup(name);
      return value === undefined ? expression.evaluate(scope, clock, budget) : { ok: true, value, warnings: [] };
    },
  };
}

/** The parts of the extension at one element. */
function usesAt(element: XmlElement): readonly { readonly name: string; readonly hasEffect: boolean }[] {
  const start = `{${MILLRACE}}`;
  const attributes = [...element.attributes.keys()].filter((name) => name.startsWith(start)).map((name) => name.slice(start.length));
  const places = Object.entries(PLACES);
  return [
    ...attributes.map((name) => ({ name, hasEffect: element.namespace === ZEEBE && NAMING.get(element.name)?.includes(name) === true })),
    ...(element.namespace === BPMN ? ownElements(element) : []).map(({ name }) => ({
      name,
      hasEffect: places.some(([known, fits]) => known === name && fits(element)),
    })),
  ];
}

/** Warns about each part of the extension at an element that does nothing. */
export function ownWarnings(element: XmlElement): readonly ModelProblem[] {
  return usesAt(element).flatMap(({ name, hasEffect }) =>
    hasEffect ? [] : about(element, `millrace:${name} is not known at this place, and does nothing`),
  );
}
