/** Reads what all kinds of elements can have: mappings, execution listeners and loops. */
import type { ExecutionListener, Mapping, MultiInstance } from '../executable.ts';
import { LISTENER_EVENTS } from '../rules/extension-rules.ts';
import { attribute, bpmnChild, extension, extensions, flag, type XmlElement, zeebeChildren } from '../xml/xml-element.ts';
import { type BpmnNode, multiInstanceOf } from './graph.ts';
import { sharedNamesOf, variableNameOf } from './own-extension.ts';
import {
  attributeExpression,
  headersIn,
  headersOf,
  nameAsExpression,
  optionalExpressionOf,
  optionalTextExpression,
  type ReadContext,
  textAttribute,
} from './read-context.ts';
import { RETRIES_DEFAULT } from './tasks.ts';
import { writeThroughOf } from './write-through.ts';

/** `zeebe:input` or `zeebe:output`, in file order. */
export function mappingsOf(node: BpmnNode, name: 'input' | 'output', context: ReadContext): readonly Mapping[] {
  return extensions(node.xml, 'ioMapping').flatMap((container) => zeebeChildren(container, name).map((one) => mappingOf(one, context)));
}

/** An input without a source is null. An output always has a source. */
function mappingOf(mapping: XmlElement, context: ReadContext): Mapping {
  const exact = variableNameOf(mapping, 'target');
  const variable = variableNameOf(mapping, 'source');
  const expression = nameAsExpression(variable, context);
  return {
    source: expression === undefined ? textAttribute(mapping, 'source', context, '=null') : { kind: 'feel', expression },
    target: exact === undefined ? attribute(mapping, 'target').split('.') : [exact],
    variable,
  };
}

/** Execution listeners, in file order. */
export function executionListenersOf(node: BpmnNode, context: ReadContext): readonly ExecutionListener[] {
  return extensions(node.xml, 'executionListeners').flatMap((container) =>
    zeebeChildren(container, 'executionListener').map((one) => ({
      event: LISTENER_EVENTS.find((event) => event === attribute(one, 'eventType')) ?? 'start',
      type: textAttribute(one, 'type', context),
      retries: textAttribute(one, 'retries', context, RETRIES_DEFAULT),
      headers: { ...headersOf(node.xml), ...headersIn(zeebeChildren(one, 'taskHeaders')[0]) },
    })),
  );
}

/** The loop of an activity. */
export function loopOf(node: BpmnNode, context: ReadContext): MultiInstance | undefined {
  const loop = multiInstanceOf(node);
  const characteristics = loop === undefined ? undefined : extension(loop, 'loopCharacteristics');
  if (loop === undefined || characteristics === undefined) return undefined;
  return {
    sequential: flag(loop, 'isSequential', false),
    inputCollection: attributeExpression(characteristics, 'inputCollection', context),
    inputElement: attribute(characteristics, 'inputElement'),
    outputCollection: attribute(characteristics, 'outputCollection'),
    outputElement: optionalExpressionOf(characteristics, 'outputElement', context),
    completionCondition: optionalTextExpression(bpmnChild(loop, 'completionCondition'), context),
    shared: sharedNamesOf(node.xml),
    writeThrough: writeThroughOf(node.xml, characteristics, context),
  };
}
