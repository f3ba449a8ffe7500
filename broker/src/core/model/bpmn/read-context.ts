/** Reads texts, expressions and references of a model that passed all rules. */
import type { Expression } from '../../feel/expression.ts';
import { isProblem } from '../../protocol/problem.ts';
import type { ModelText } from '../executable.ts';
import type { TextCompiler } from '../model-text.ts';
import { attribute, extension, reference, type XmlElement, zeebeChildren } from '../xml/xml-element.ts';
import type { BpmnGraph } from './graph.ts';
import { preferring, variableNameOf } from './own-extension.ts';

/** What readers of elements need beside the element. */
export interface ReadContext {
  readonly compiler: TextCompiler;
  readonly graph: BpmnGraph;
  readonly elementsById: ReadonlyMap<string, XmlElement>;
}

/**
 * Compiles a text of a valid model. Throws if it does not compile, because a rule should have found
 * that.
 */
export function textOf(text: string, { compiler }: ReadContext): ModelText {
  const compiled = compiler.text(text);
  if (isProblem(compiled)) throw new Error(`a rule let an unreadable text pass: ${compiled.problem}`);
  return compiled;
}

/** An attribute as text; absent or empty gives `otherwise`. */
export function textAttribute(element: XmlElement, name: string, context: ReadContext, otherwise = ''): ModelText {
  const text = attribute(element, name);
  return textOf(text === '' ? otherwise : text, context);
}

/** An attribute as text; undefined when absent or empty. */
export function optionalText(element: XmlElement | undefined, name: string, context: ReadContext): ModelText | undefined {
  const text = element === undefined ? '' : attribute(element, name);
  return text === '' ? undefined : textOf(text, context);
}

/** Compiles an expression of a valid model. Throws if it does not compile. */
export function expressionOf(text: string, { compiler }: ReadContext): Expression {
  const compiled = compiler.expression(text);
  if (isProblem(compiled)) throw new Error(`a rule let an unreadable expression pass: ${compiled.problem}`);
  return compiled;
}

/** An attribute as an expression; undefined when absent or empty. */
export function optionalExpressionOf(element: XmlElement | undefined, name: string, context: ReadContext): Expression | undefined {
  const text = element === undefined ? '' : attribute(element, name);
  return element === undefined || text === '' ? undefined : attributeExpression(element, name, context);
}

/**
 * An attribute as an expression. If the element also has a `millrace:` attribute of that name, the variable that this names takes
 * precedence.
 */
export function attributeExpression(element: XmlElement, name: string, context: ReadContext): Expression {
  const variable = variableNameOf(element, name);
  return preferring(variable, nameAsExpression(variable, context) ?? expressionOf(attribute(element, name), context));
}

/**
 * Compiles the variable name of a `millrace:` attribute as FEEL, the fallback if no variable has that exact name. Undefined if it is not
 * FEEL.
 */
export function nameAsExpression(name: string | undefined, { compiler }: ReadContext): Expression | undefined {
  const compiled = name === undefined ? undefined : compiler.expression(`=${name}`);
  return compiled === undefined || isProblem(compiled) ? undefined : compiled;
}

/** The text of a child element as an expression; undefined when there is no such child or text. */
export function optionalTextExpression(element: XmlElement | undefined, context: ReadContext): Expression | undefined {
  const text = element?.text.trim() ?? '';
  return text === '' ? undefined : expressionOf(text, context);
}

/** The element that an attribute refers to. */
export function referredElement(element: XmlElement, name: string, { elementsById }: ReadContext): XmlElement | undefined {
  return elementsById.get(reference(element, name));
}

/**
 * `zeebe:taskHeaders` as an object. As in Zeebe 8.6, headers without a key or a value are ignored.
 */
export function headersOf(element: XmlElement): Readonly<Record<string, string>> {
  return headersIn(extension(element, 'taskHeaders'));
}

/** {@link headersOf} for a `zeebe:taskHeaders` that stands somewhere else. */
export function headersIn(container: XmlElement | undefined): Readonly<Record<string, string>> {
  const all = pairs(container, 'header', 'key');
  return Object.fromEntries(Object.entries(all).filter(([key, value]) => key !== '' && value !== ''));
}

/** `zeebe:properties` as an object. */
export function propertiesOf(element: XmlElement): Readonly<Record<string, string>> {
  return pairs(extension(element, 'properties'), 'property', 'name');
}

/** An object from two attributes of each child element. */
function pairs(container: XmlElement | undefined, child: string, key: string): Readonly<Record<string, string>> {
  const entries =
    container === undefined ? [] : zeebeChildren(container, child).map((one) => [attribute(one, key), attribute(one, 'value')] as const);
  return Object.fromEntries(entries);
}
