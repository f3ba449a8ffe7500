/**
 * Warnings about a model that can be deployed: extensions that the broker does not read,
 * functions that do not exist, and connectors that no worker of Millrace serves.
 */
import { type FunctionCall, unknownFunctionText } from '../feel/calls.ts';
import { ownWarnings } from './bpmn/own-extension.ts';
import { connectorWarnings } from './connectors.ts';
import { isUnified } from './conversion/unified-expression.ts';
import { isKnownAttribute, isKnownExtension } from './extension-vocabulary.ts';
import { engineOf, foreignAttributes } from './foreign-engines.ts';
import { isExpression, suggestFeel, type TextCompiler } from './model-text.ts';
import { about, type ModelProblem, PROBLEMS_MAX } from './problem.ts';
import { BPMN, type XmlElement, ZEEBE } from './xml/xml-element.ts';

/** Elements whose attributes are read by workers, which can have other functions. */
const FOR_WORKERS: ReadonlySet<string> = new Set(['header', 'property']);

/**
 * Warnings about executable processes and the elements that they refer to, at most
 * {@link PROBLEMS_MAX}. `compiler` must have compiled all their expressions.
 */
export function warningsOf(roots: readonly XmlElement[], compiler: TextCompiler): readonly ModelProblem[] {
  const warnings: ModelProblem[] = [];
  const unknown = compiler.unknownCalls();
  const visit = (element: XmlElement): void => {
    if (warnings.length >= PROBLEMS_MAX || (element.namespace !== BPMN && element.namespace !== ZEEBE)) return;
    warnings.push(...extensionWarnings(element), ...functionWarnings(element, unknown), ...textWarnings(element));
    warnings.push(...connectorWarnings(element), ...ownWarnings(element));
    for (const child of element.children) visit(child);
  };
  for (const root of roots) visit(root);
  return warnings.slice(0, PROBLEMS_MAX);
}

function extensionWarnings(element: XmlElement): readonly ModelProblem[] {
  if (element.namespace === BPMN) return [...foreignWarning(element), ...unreadAttributes(element, '', prefixedZeebe(element))];
  const isKnown = isKnownExtension(element.name);
  if (!isKnown) return [about(element, `zeebe:${element.name} is not known here, and does nothing`)];
  return unreadAttributes(
    element,
    element.name,
    [...element.attributes.keys()].filter((name) => !name.startsWith('{')),
  );
}

function prefixedZeebe({ attributes }: XmlElement): readonly string[] {
  const start = `{${ZEEBE}}`;
  return [...attributes.keys()].filter((name) => name.startsWith(start)).map((name) => name.slice(start.length));
}

function unreadAttributes(element: XmlElement, name: string, attributes: readonly string[]): readonly ModelProblem[] {
  const where = name === '' ? 'zeebe attribute' : `attribute of zeebe:${name}`;
  return attributes
    .filter((attribute) => !isKnownAttribute(name, attribute))
    .map((attribute) => about(element, `'${attribute}' is no ${where} that is known here, and does nothing`));
}

/** One warning for all extensions of another engine at an element. */
function foreignWarning(element: XmlElement): readonly ModelProblem[] {
  const extensions = element.children
    .filter(({ name, namespace }) => name === 'extensionElements' && namespace === BPMN)
    .flatMap(({ children }) => children.filter(({ namespace }) => engineOf(namespace) !== undefined));
  const names = new Set([...foreignAttributes(element).keys(), ...extensions.map(({ name }) => name)]);
  if (names.size === 0) return [];
  const engine = engineOf(extensions[0]?.namespace ?? '')?.name ?? 'another engine';
  return [about(element, `${[...names].join(', ')}: written for ${engine}, and nothing here; 'millrace convert FILE' converts it`)];
}

/**
 * Warns about `${a}` in an attribute, because it is plain text here but an expression in other
 * engines.
 */
function textWarnings(element: XmlElement): readonly ModelProblem[] {
  if (element.namespace !== ZEEBE || FOR_WORKERS.has(element.name)) return [];
  return [...element.attributes]
    .filter(([, text]) => !isExpression(text) && isUnified(text))
    .map(([name, text]) => about(element, `'${text.slice(0, 200)}' of '${name}' is plain text here${suggestFeel(text)}`));
}

/** Warns about calls of unknown functions in the attributes and text of an element. */
function functionWarnings(element: XmlElement, unknown: ReadonlyMap<string, readonly FunctionCall[]>): readonly ModelProblem[] {
  if (unknown.size === 0 || FOR_WORKERS.has(element.name)) return [];
  const texts = new Set([...element.attributes.values(), element.text.trim()]);
  return [...texts].flatMap((text) => (unknown.get(text) ?? []).map((call) => about(element, unknownFunctionText(call))));
}
