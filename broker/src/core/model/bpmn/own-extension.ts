/**
 * Reads Millrace's own BPMN extension (`millrace:...`). The process builder, which turns code into a model, writes it where Zeebe's rules
 * for variables or joins would change the meaning of that code, and for features that Zeebe lacks. docs/guide/process-builder.md describes
 * it.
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

/**
 * The attributes of Zeebe's elements that can have a twin in Millrace's namespace, such as `millrace:source` beside `source`. The twin is
 * the exact name of a variable, which need not be a valid FEEL name. If no variable has that name, it is read as FEEL.
 */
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

/**
 * With `isolatePasses`, each iteration of a multi-instance activity has its own copy of the variables. Returns the names that the
 * iterations share with the enclosing scope instead; undefined if they are not isolated.
 */
export function sharedNamesOf(activity: XmlElement): ReadonlySet<string> | undefined {
  const isolation = ownExtension(activity, 'isolatePasses');
  return isolation && new Set(ownChildren(isolation).flatMap((one) => (one.name === 'shared' ? attribute(one, 'name') : [])));
}

/** The variable that the extension names for an attribute of one of Zeebe's elements. */
export function variableNameOf(element: XmlElement, name: string): string | undefined {
  return NAMING.get(element.name)?.includes(name) ? element.attributes.get(`{${MILLRACE}}${name}`) : undefined;
}

/** Wraps an expression so that it gives the variable `name` if that exists, and is evaluated only otherwise. */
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
