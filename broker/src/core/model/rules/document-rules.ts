/**
 * Rules for the whole file: names, places and ids of its elements. They refuse files that violate
 * the schema of BPMN and would be misread.
 */
import { BPMN_NAMES, CONTAINERS, DRAWING_NAMESPACES, EVENT_DEFINITIONS, EVENTS, FLOW_NODES, OPEN_CONTENT } from '../bpmn/vocabulary.ts';
import { type ModelProblem, problem } from '../problem.ts';
import { attribute, BPMN, bpmnChildren, flag, type XmlElement } from '../xml/xml-element.ts';
import { expect, NO_PROBLEMS } from './rule.ts';

/** The root must be `bpmn:definitions` with a `targetNamespace`. */
export function definitionsRule(root: XmlElement): readonly ModelProblem[] {
  if (root.name !== 'definitions' || root.namespace !== BPMN) {
    return [problem(root, `<definitions> of BPMN 2.0 as the root element`, `there is <${root.name}> of '${root.namespace}'`)];
  }
  return expect(root.attributes.has('targetNamespace'), root, `attribute 'targetNamespace' to be present`, 'it is not');
}

/** The processes to deploy. */
export function executableProcesses(root: XmlElement): readonly XmlElement[] {
  return bpmnChildren(root, 'process').filter((process) => flag(process, 'isExecutable', false));
}

/** At least one process must be executable. */
export function executableRule(root: XmlElement): readonly ModelProblem[] {
  if (executableProcesses(root).length > 0) return NO_PROBLEMS;
  const [drawn] = bpmnChildren(root, 'process');
  if (drawn === undefined) return [problem(root, 'at least one executable process', 'there is no process at all')];
  const remedy = `set isExecutable="true" at process '${attribute(drawn, 'id')}' ("Executable" in the modeler)`;
  return [problem(drawn, 'at least one executable process', `there is none: ${remedy}`)];
}

/** BPMN elements must be defined by BPMN, and be at a place where the engine looks for them. */
export function vocabularyRule(root: XmlElement): readonly ModelProblem[] {
  const problems: ModelProblem[] = [];
  const visit = (element: XmlElement): void => {
    for (const child of element.children) {
      if (DRAWING_NAMESPACES.has(child.namespace)) continue;
      problems.push(...placeProblems(element, child));
      if (!OPEN_CONTENT.has(child.name)) visit(child);
    }
  };
  visit(root);
  return problems;
}

function placeProblems(parent: XmlElement, child: XmlElement): readonly ModelProblem[] {
  if (child.namespace !== BPMN) {
    return [problem(child, 'an element of BPMN or one within <extensionElements>', `there is <${child.name}> of '${child.namespace}'`)];
  }
  if (!BPMN_NAMES.has(child.name)) return [problem(child, 'an element that BPMN 2.0 knows', `there is <${child.name}>`)];
  const within = placeOf(child);
  if (within === undefined || within.has(parent.name)) return NO_PROBLEMS;
  return [problem(child, `<${child.name}> in its place`, `it is within <${parent.name}>`)];
}

const FLOW_CONTAINERS: ReadonlySet<string> = new Set([...CONTAINERS, 'choreography', 'globalChoreographyTask', 'subChoreography']);
const DEFINITIONS: ReadonlySet<string> = new Set(['definitions']);
const EVENT_DEFINITION_PLACES: ReadonlySet<string> = new Set([
  ...EVENTS,
  'implicitThrowEvent',
  'multiInstanceLoopCharacteristics',
  'complexBehaviorDefinition',
  'definitions',
]);
const ROOT_ELEMENTS: ReadonlySet<string> = new Set(['process', 'message', 'signal', 'error', 'escalation', 'collaboration']);

/** The parents that an element can have; undefined if this is not checked. */
function placeOf({ name }: XmlElement): ReadonlySet<string> | undefined {
  if (FLOW_NODES.has(name) || name === 'sequenceFlow') return FLOW_CONTAINERS;
  if (EVENT_DEFINITIONS.has(name)) return EVENT_DEFINITION_PLACES;
  return ROOT_ELEMENTS.has(name) ? DEFINITIONS : undefined;
}

/**
 * A name without a colon. Namespaces in XML 1.0, production 4, with the letters and digits of
 * Unicode.
 */
const NC_NAME = /^[\p{L}_][\p{L}\p{N}\p{M}._\-\u00B7]*$/u;
/** Longest id in UTF-16 units. Every record of an element contains its id. */
const ID_CHARACTERS_MAX = 1000;

/** Ids must be valid names and unique within the file, except in drawings. */
export function idRule(root: XmlElement): readonly ModelProblem[] {
  const problems: ModelProblem[] = [];
  const seen = new Set<string>();
  for (const element of bpmnElements(root)) {
    const id = element.attributes.get('id')?.trim();
    if (id === undefined) {
      if (needsId(element)) problems.push(problem(element, `<${element.name}> to have an id`, 'it has none'));
      continue;
    }
    if (id.length > ID_CHARACTERS_MAX) problems.push(problem(element, `an id of at most ${ID_CHARACTERS_MAX} characters`, 'it is longer'));
    else if (!NC_NAME.test(id))
      problems.push(problem(element, 'an id of letters, digits, ".", "-" and "_" that begins with a letter or "_"', `it is '${id}'`));
    if (seen.has(id)) problems.push(problem(element, 'every id once', `'${id}' is there more than once`));
    seen.add(id);
  }
  return problems;
}

/** Boolean attributes. The readers would take an invalid value for false. */
const FLAGS = [
  'isExecutable',
  'triggeredByEvent',
  'isInterrupting',
  'cancelActivity',
  'isForCompensation',
  'isSequential',
  'waitForCompletion',
  'cancelRemainingInstances',
  'instantiate',
];

/** Boolean attributes must be written as XML Schema defines it. */
export function flagRule(root: XmlElement): readonly ModelProblem[] {
  return bpmnElements(root).flatMap((element) =>
    FLAGS.filter((name) => element.attributes.has(name) && !['true', 'false', '1', '0'].includes(attribute(element, name).trim())).map(
      (name) => problem(element, `attribute '${name}' to be true or false`, `it is '${attribute(element, name).slice(0, 100)}'`),
    ),
  );
}

function needsId({ name }: XmlElement): boolean {
  return FLOW_NODES.has(name) || name === 'sequenceFlow' || name === 'process';
}

/** The root and all BPMN elements inside of it, except those in free content. */
function bpmnElements(root: XmlElement): readonly XmlElement[] {
  const found: XmlElement[] = [root];
  for (let at = 0; at < found.length; at += 1) {
    const element = found[at];
    if (element === undefined || OPEN_CONTENT.has(element.name)) continue;
    for (const child of element.children) if (child.namespace === BPMN) found.push(child);
  }
  return found;
}

/** All elements by id. If several have the same id, the first one counts. */
export function elementsById(root: XmlElement): ReadonlyMap<string, XmlElement> {
  const byId = new Map<string, XmlElement>();
  for (const element of bpmnElements(root)) {
    const id = attribute(element, 'id').trim();
    if (id !== '' && !byId.has(id)) byId.set(id, element);
  }
  return byId;
}
