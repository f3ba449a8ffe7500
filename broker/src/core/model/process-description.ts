/** Reads a process's documentation and parameters from its BPMN file, so that it can be offered to an AI agent as a tool. */
import { toJson } from '../feel/json.ts';
import { isProblem } from '../protocol/problem.ts';
import { parametersOf } from './bpmn/activatable-elements.ts';
import { TextCompiler } from './model-text.ts';
import { executableProcesses } from './rules/document-rules.ts';
import { attribute, bpmnChild, bpmnChildren } from './xml/xml-element.ts';
import { readXml } from './xml/xml-reader.ts';

/** A parameter, declared by a call of the FEEL function `fromAi`. It has those arguments of the call that are constant. */
export interface ProcessParameter {
  /** The variable with its path, such as `toolCall.amount`. */
  readonly name: string;
  readonly description?: string;
  /** A type of JSON Schema. */
  readonly type?: string;
  readonly schema?: Readonly<Record<string, unknown>>;
  readonly options?: { readonly required?: boolean };
}

/** A process as a tool. */
export interface ProcessDescription {
  /** Empty if the process has none. */
  readonly documentation: string;
  /** From the output mappings of the start event without a trigger. */
  readonly parameters: readonly ProcessParameter[];
}

/** Returns undefined if the file has no such process, or the process has no start event without a trigger. */
export function describeProcess(xml: string, processId: string): ProcessDescription | undefined {
  const root = readXml(xml);
  const process = isProblem(root) ? undefined : executableProcesses(root).find((one) => attribute(one, 'id') === processId);
  if (process === undefined) return undefined;
  const start = bpmnChildren(process, 'startEvent').find(({ children }) => !children.some(({ name }) => /eventDefinition/i.test(name)));
  if (start === undefined) return undefined;
  return {
    documentation: bpmnChild(process, 'documentation')?.text.trim() ?? '',
    parameters: JSON.parse(toJson(parametersOf(start, 'output', new TextCompiler()))) as readonly ProcessParameter[],
  };
}
