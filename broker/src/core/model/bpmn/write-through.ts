/**
 * Reads `millrace:writeThrough` of a multi-instance activity. With `millrace:isolatePasses`, each iteration (a *pass*) has its own copy of
 * the variables. With `writeThrough`, a write to a variable of an enclosing scope also reaches that scope. This file finds out which names
 * are local to a pass, and which ones the enclosing scopes read.
 */
import { isProblem } from '../../protocol/problem.ts';
import type { WriteThrough } from '../executable.ts';
import { isExpression } from '../model-text.ts';
import { attribute, bpmnChildren, extension, type XmlElement } from '../xml/xml-element.ts';
import { ownExtension, variableNameOf } from './own-extension.ts';
import { type ReadContext, referredElement } from './read-context.ts';

/** An expression that is a variable or a path into it. */
const PATH = /^=\s*(?:`([^`]*)`|([\p{L}_][\p{L}\p{N}_]*))(?:\.\w+)*\s*$/u;

/** Caches {@link namesReadIn}, because all loops of a scope ask for the same names. */
const namesByScope = new WeakMap<XmlElement, ReadonlySet<string>>();

/** Undefined unless the passes of the activity are isolated and write through. `loop`: its `zeebe:loopCharacteristics`. */
export function writeThroughOf(activity: XmlElement, loop: XmlElement, context: ReadContext): WriteThrough | undefined {
  if (!isIsolated(activity) || !ownExtension(activity, 'writeThrough')) return undefined;
  const [, quoted, plain] = PATH.exec(attribute(loop, 'outputElement')) ?? [];
  const output = [variableNameOf(loop, 'outputElement'), quoted ?? plain].filter((name) => name !== undefined);
  const readAround: ReadonlySet<string>[] = [];
  for (let scope = activity.parent; scope !== undefined; scope = scope.parent)
    if (scope.name === 'process' || isIsolated(scope)) readAround.push(namesReadIn(scope, context));
  return { local: new Set(['loopCounter', attribute(loop, 'inputElement'), attribute(loop, 'outputCollection'), ...output]), readAround };
}

function isIsolated(element: XmlElement): boolean {
  return ownExtension(element, 'isolatePasses') !== undefined;
}

/** The names that the expressions of a process or a pass read. Of an isolated loop inside it, only the input collection counts. */
function namesReadIn(scope: XmlElement, context: ReadContext): ReadonlySet<string> {
  const known = namesByScope.get(scope);
  if (known !== undefined) return known;
  const names = new Set<string>();
  const elements = new Set(scope.children);
  for (const element of elements) {
    const isLoop = isIsolated(element);
    for (const name of isLoop ? namesOfList(element, context) : namesAt(element, context)) names.add(name);
    if (isLoop) continue;
    for (const child of element.children) elements.add(child);
    const message = element.attributes.has('messageRef') ? referredElement(element, 'messageRef', context) : undefined;
    if (message !== undefined) elements.add(message);
  }
  namesByScope.set(scope, names);
  return names;
}

function namesOfList(activity: XmlElement, context: ReadContext): readonly string[] {
  return bpmnChildren(activity, 'multiInstanceLoopCharacteristics')
    .flatMap((loop) => extension(loop, 'loopCharacteristics') ?? [])
    .flatMap((loop) => namesInAttribute(loop, 'inputCollection', context));
}

function namesAt(element: XmlElement, context: ReadContext): readonly string[] {
  const inAttributes = [...element.attributes.keys()].flatMap((name) => namesInAttribute(element, name, context));
  return [...inAttributes, ...namesIn(element.text.trim(), context)];
}

function namesInAttribute(element: XmlElement, name: string, context: ReadContext): readonly string[] {
  const exact = variableNameOf(element, name);
  return [...namesIn(attribute(element, name), context), ...(exact === undefined || name === 'target' ? [] : [exact])];
}

function namesIn(text: string, { compiler }: ReadContext): Iterable<string> {
  const compiled = isExpression(text) ? compiler.expression(text) : undefined;
  return compiled === undefined || isProblem(compiled) ? [] : compiled.names;
}
