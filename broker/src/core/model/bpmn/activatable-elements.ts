/**
 * The elements that the worker of an ad-hoc sub-process can activate: the value of the variable
 * `adHocSubProcessElements`. Camunda 8 documentation, "Ad-hoc sub-processes".
 */
import type { FunctionCall } from '../../feel/expression.ts';
import { fromJson, toJson } from '../../feel/json.ts';
import type { Node } from '../../feel/node.ts';
import { contextOf, type FeelValue } from '../../feel/value.ts';
import { isProblem } from '../../protocol/problem.ts';
import type { TextCompiler } from '../model-text.ts';
import { isHandler } from '../rules/compensation-rules.ts';
import { attribute, bpmnChild, extensions, type XmlElement, zeebeChildren } from '../xml/xml-element.ts';
import type { BpmnNode } from './graph.ts';
import { propertiesOf, type ReadContext } from './read-context.ts';

/** The function that marks and describes a value which a language model provides. */
const TAGGING_FUNCTION = 'fromAi';

/** Parameters of {@link TAGGING_FUNCTION} behind the value itself, in their order. */
const DESCRIPTIONS = ['description', 'type', 'schema', 'options'] as const;

/** Whether an element of an ad-hoc sub-process can be activated by its id. */
function isActivatable(node: BpmnNode): boolean {
  return node.incoming.length === 0 && node.attachedTo === undefined && node.tag !== 'eventSubProcess' && !isHandler(node);
}

/** The list as JSON, in file order. Members that an element does not have are left out. */
export function activatableElements(adHoc: BpmnNode, context: ReadContext): string {
  return toJson(adHoc.children.filter(isActivatable).map((node) => elementOf(node, context)));
}

function elementOf(node: BpmnNode, context: ReadContext): FeelValue {
  const properties = Object.entries(propertiesOf(node.xml));
  const parameters = parametersOf(node.xml, 'input', context.compiler);
  return contextOf(
    new Map<string, FeelValue>([
      ['elementId', node.id],
      ...given('elementName', attribute(node.xml, 'name')),
      ...given('documentation', bpmnChild(node.xml, 'documentation')?.text.trim() ?? ''),
      ...(properties.length === 0 ? [] : [['properties', contextOf(new Map(properties))] as const]),
      ...(parameters.length === 0 ? [] : [['parameters', parameters] as const]),
    ]),
  );
}

function given(name: string, text: string): readonly (readonly [string, FeelValue])[] {
  return text === '' ? [] : [[name, text]];
}

/** One parameter for each call of `fromAi` in the input or output mappings of an element, in their order. */
export function parametersOf(element: XmlElement, kind: 'input' | 'output', compiler: TextCompiler): readonly FeelValue[] {
  const mappings = extensions(element, 'ioMapping').flatMap((container) => zeebeChildren(container, kind));
  return mappings.flatMap((mapping) => {
    const source = compiler.text(attribute(mapping, 'source'));
    if (isProblem(source) || source.kind === 'text') return [];
    return source.expression.calls.filter(({ name }) => name === TAGGING_FUNCTION).flatMap(parameterOf);
  });
}

/**
 * Describes one call of `fromAi`. The parameter's name is the path of the value, such as `toolCall.amount`. Descriptions that are not
 * constant are left out.
 */
function parameterOf(call: FunctionCall): readonly FeelValue[] {
  const value = argumentOf(call, 'value', 0);
  const name = value === undefined ? undefined : pathOf(value);
  if (name === undefined) return [];
  const described = DESCRIPTIONS.flatMap((member, index) => {
    const argument = argumentOf(call, member, index + 1);
    const constant = argument === undefined ? undefined : constantOf(argument);
    return constant === undefined || constant === null ? [] : [[member, constant] as const];
  });
  return [contextOf(new Map<string, FeelValue>([['name', name], ...described]))];
}

function argumentOf({ arguments: given }: FunctionCall, name: string, index: number): Node | undefined {
  return given.values[given.by === 'name' ? given.names.indexOf(name) : index];
}

function pathOf(node: Node): string | undefined {
  if (node.type === 'name') return node.name;
  const target = node.type === 'path' ? pathOf(node.target) : undefined;
  return target === undefined || node.type !== 'path' ? undefined : `${target}.${node.name}`;
}

/** The value of a constant expression; undefined if it has to be evaluated. */
function constantOf(node: Node): FeelValue | undefined {
  if (node.type === 'literal') return node.value;
  if (node.type === 'negate' && node.operand.type === 'literal') return fromJson(`-${toJson(node.operand.value)}`);
  if (node.type === 'list') {
    const items = node.items.map(constantOf);
    return items.every((item) => item !== undefined) ? items : undefined;
  }
  if (node.type !== 'context') return undefined;
  const entries = node.entries.map(({ name, value }) => [name, constantOf(value)] as const);
  return entries.every((entry): entry is readonly [string, FeelValue] => entry[1] !== undefined) ? contextOf(new Map(entries)) : undefined;
}
