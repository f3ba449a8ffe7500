/** The elements of an ad-hoc sub-process as the tools of a model, and the check of a call before it runs. */
import { describeToolArguments, type ToolArguments, type ToolParameter } from '@millrace/client/tool-schema';
import { NonRetryable } from '@millrace/worker';
import { isObject, type ToolCall } from './conversation.ts';
import { violationsOf } from './json.ts';

/** Longest name that all large providers accept for a tool. */
const NAME_LENGTH_MAX = 64;
const INTEGER_MAX = 2n ** 63n - 1n;

/** An entry of the variable `adHocSubProcessElements`. */
export interface AdHocElement {
  readonly elementId: string;
  readonly elementName?: string;
  readonly documentation?: string;
  readonly properties?: Readonly<Record<string, string>>;
  readonly parameters?: readonly ToolParameter[];
}

export interface Tool extends ToolArguments {
  readonly elementId: string;
  readonly description: string;
}

/** The tools by the name that the model sees. Throws `NonRetryable` for a parameter that cannot be described. */
export function toolsOf(elements: readonly AdHocElement[]): ReadonlyMap<string, Tool> {
  const tools = new Map<string, Tool>();
  for (const [index, element] of elements.entries()) {
    const { elementId, elementName, documentation } = element;
    const plain = acceptedToolName(elementId);
    const isTaken = plain !== elementId && (tools.has(plain) || elements.some((other) => other.elementId === plain));
    const name = isTaken ? `${plain.slice(0, NAME_LENGTH_MAX - 6)}_${index}` : plain;
    tools.set(name, { elementId, description: documentation || elementName || elementId, ...argumentsOf(element) });
  }
  return tools;
}

export function acceptedToolName(name: string): string {
  return name.replace(/[^\w-]/g, '_').slice(0, NAME_LENGTH_MAX) || '_';
}

function argumentsOf({ elementId, parameters }: AdHocElement): ToolArguments {
  if (parameters?.some(({ name }) => name === 'toolCall._meta'))
    throw new NonRetryable(`Expected fromAi in '${elementId}' to mark a value such as toolCall.amount, but it marks 'toolCall._meta'`);
  try {
    return describeToolArguments(elementId, parameters ?? []);
  } catch (error) {
    throw new NonRetryable((error as Error).message);
  }
}

/** An element to start for a call, with the variables of its scope. */
export interface Activation {
  readonly elementId: string;
  readonly variables: object;
}

/** Returns how to start a call, or the text that tells the model why it does not run. */
export function checkCall(tools: ReadonlyMap<string, Tool>, { id, name, arguments: given }: ToolCall): Activation | string {
  const tool = tools.get(name);
  if (tool === undefined)
    return `There is no tool '${name}'. ${tools.size === 0 ? 'Answer without tools.' : `The tools are: ${[...tools.keys()].join(', ')}.`}`;
  if (!isObject(given)) return 'The tool did not run, because its arguments are not a JSON object. Call it again.';
  // Also accept an argument under its original name in the diagram, which the model may have taken from a description.
  const names = new Map([...tool.renamed].map(([described, member]) => [member, described]));
  const entries = Object.entries(given)
    .map(([key, value]) => [names.get(key) ?? key, value] as const)
    // Models write null for an optional argument that they mean to leave out.
    .filter(([key, value]) => value !== null || tool.schema.required.includes(key));
  // A variable can hold such an integer, but the tool's input mapping could not read it.
  const unreadable = entries.find(([, value]) => typeof value === 'bigint' && value > INTEGER_MAX);
  const wrong = unreadable
    ? `${unreadable[0]}: The largest integer is ${INTEGER_MAX}.`
    : violationsOf(tool.schema, Object.fromEntries(entries));
  if (wrong !== undefined) return `The tool did not run, because its arguments are wrong. ${wrong} Correct them and call it again.`;
  const values = Object.fromEntries(entries.map(([key, value]) => [tool.renamed.get(key) ?? key, value]));
  // The nulls make both names local: parallel calls keep their results apart, and an agent inside the tool cannot overwrite ours.
  const variables = { toolCall: { ...values, _meta: { id, name } }, toolCallResult: null, toolCallResults: null };
  return { elementId: tool.elementId, variables };
}
