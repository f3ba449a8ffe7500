/** Reads the table or the expression of a decision from its DMN file, as text to show. */
import { deployedXml } from './api.ts';

export interface Column {
  readonly label: string;
  /** What an input reads, or the name of an output. */
  readonly source: string;
}

export interface Rule {
  /** From 1, as `ruleIndex` of a matched rule. */
  readonly number: number;
  readonly tests: readonly string[];
  readonly results: readonly string[];
  readonly annotation: string;
}

export interface DecisionTable {
  readonly hitPolicy: string;
  readonly inputs: readonly Column[];
  readonly outputs: readonly Column[];
  readonly rules: readonly Rule[];
}

/** The table or the literal expression of a decision. A decision of another kind, such as a context, has neither. */
export interface DecisionLogic {
  readonly table: DecisionTable | undefined;
  readonly expression: string | undefined;
}

/** By the local name: each version of DMN has a namespace of its own. */
function children(parent: Element | undefined, name: string): readonly Element[] {
  return [...(parent?.children ?? [])].filter(({ localName }) => localName === name);
}

function textOf(element: Element | undefined): string {
  return children(element, 'text')[0]?.textContent.trim() ?? '';
}

function columnOf(element: Element, source: string): Column {
  return { label: element.getAttribute('label') || source, source };
}

function tableOf(table: Element): DecisionTable {
  const inputs = children(table, 'input').map((input) => columnOf(input, textOf(children(input, 'inputExpression')[0])));
  const outputs = children(table, 'output').map((output) => columnOf(output, output.getAttribute('name') ?? ''));
  const rules = children(table, 'rule').map((rule, index) => ({
    number: index + 1,
    tests: children(rule, 'inputEntry').slice(0, inputs.length).map(textOf),
    results: children(rule, 'outputEntry').slice(0, outputs.length).map(textOf),
    annotation: [children(rule, 'description')[0]?.textContent ?? '', ...children(rule, 'annotationEntry').map(textOf)].join(' ').trim(),
  }));
  const policy = table.getAttribute('hitPolicy') ?? 'UNIQUE';
  const hitPolicy = policy === 'COLLECT' ? `${policy} ${table.getAttribute('aggregation') ?? ''}`.trim() : policy;
  return { hitPolicy, inputs, outputs, rules };
}

/** Rejects if the file was deleted, or the reader may not see it. */
export async function logicOf(decisionRequirementsKey: string, decisionId: string): Promise<DecisionLogic> {
  const xml = await deployedXml(`/v2/decision-requirements/${decisionRequirementsKey}/xml`);
  const { documentElement } = new DOMParser().parseFromString(xml, 'text/xml');
  const decision = [...documentElement.children].find((element) => element.getAttribute('id') === decisionId);
  const [[table], [expression]] = [children(decision, 'decisionTable'), children(decision, 'literalExpression')];
  return { table: table && tableOf(table), expression: expression && textOf(expression) };
}
