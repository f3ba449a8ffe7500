/** Warns of the cells of decision tables that are valid, but most likely not what their author meant. */
import type { Token } from '../feel/lexer.ts';
import { about, type ModelProblem, PROBLEMS_MAX } from '../model/problem.ts';
import { attribute, type XmlElement } from '../model/xml/xml-element.ts';
import { type Column, mistakeIn, operandsOf, THOUSANDS, tokensOf } from './cell-mistakes.ts';
import { child, children, placeInTable, textOf, typeRefOf } from './dmn-element.ts';

/** Longest text of a cell or a name in a warning, in UTF-16 units. */
const SHOWN_CHARACTERS_MAX = 100;
const CELLS: ReadonlySet<string> = new Set(['inputEntry', 'outputEntry', 'defaultOutputEntry']);
/** Elements whose name is that of a variable. */
const DECLARING: ReadonlySet<string> = new Set(['variable', 'inputData', 'formalParameter', 'businessKnowledgeModel']);
const NUMBERS = /^(number|integer|long|double)$/;

/** What the whole file tells about bare words in cells: the names that it uses as variables, and its string literals. Also its tables. */
interface Vocabulary {
  readonly variables: Set<string>;
  readonly strings: Set<string>;
  readonly tables: { readonly table: XmlElement; readonly owner: XmlElement }[];
}

/**
 * Returns at most {@link PROBLEMS_MAX} warnings. `onlyEvident` keeps only the certain mistakes, for which a strict deployment is refused.
 */
export function tableWarnings(root: XmlElement, onlyEvident = false): readonly ModelProblem[] {
  const vocabulary: Vocabulary = { variables: new Set(), strings: new Set(), tables: [] };
  for (const owner of root.children) collect(owner, owner, vocabulary);
  const warnings: ModelProblem[] = [];
  for (const { table, owner } of vocabulary.tables) {
    for (const { head, cell, mistake } of mistakesOf(table, vocabulary)) {
      if (onlyEvident && !mistake.isEvident) continue;
      const title = attribute(head, 'label') || attribute(head, 'name') || textOf(child(head, 'inputExpression') ?? head);
      const place = `${placeInTable(cell) || 'the default output'}${title === '' ? '' : ` (${shown(title)})`}`;
      const message = `In '${shown(attribute(owner, 'name') || attribute(owner, 'id'))}', ${place}: '${shown(textOf(cell))}' ${mistake.text}`;
      if (warnings.push(about(cell, message)) >= PROBLEMS_MAX) return warnings;
    }
  }
  return warnings;
}

function collect(element: XmlElement, owner: XmlElement, vocabulary: Vocabulary): void {
  const { variables, strings, tables } = vocabulary;
  if (element.name === 'decisionTable') tables.push({ table: element, owner });
  if (element.name === 'decision') variables.add(attribute(element, 'id'));
  if (DECLARING.has(element.name)) variables.add(attribute(element, 'name').trim());
  variables.add(attribute(element, 'iteratorVariable'));
  const isExpression = element.name === 'inputExpression' || element.name === 'literalExpression';
  const tokens = isExpression || CELLS.has(element.name) || element.name.endsWith('Values') ? tokensOf(textOf(element)) : [];
  for (const { kind, text } of tokens) {
    if (kind === 'string') strings.add(text);
    else if (isExpression && kind !== 'number') variables.add(text);
  }
  if (CELLS.has(element.name)) for (const name of operandsOf(tokens)) variables.add(name);
  for (const inner of element.children) collect(inner, owner, vocabulary);
}

function* mistakesOf(table: XmlElement, { variables, strings }: Vocabulary) {
  for (const side of ['input', 'output']) {
    const rows = children(table, 'rule').map((rule) => children(rule, `${side}Entry`));
    for (const [index, head] of children(table, side).entries()) {
      const cells = [...rows.flatMap((row) => row[index] ?? []), ...children(head, 'defaultOutputEntry')];
      const tokens = cells.map((cell) => tokensOf(textOf(cell)));
      const type = typeOf(typeRefOf(child(head, 'inputExpression') ?? head), tokens.flat());
      const hasFractions = tokens.flat().some(({ kind, text }) => kind === 'number' && text.includes('.') && !THOUSANDS.test(text));
      const column = { isInput: side === 'input', type, hasFractions, variables, strings };
      for (const [row, cell] of cells.entries()) {
        const mistake = mistakeIn(tokens[row] ?? [], column);
        if (mistake !== undefined) yield { head, cell, mistake };
      }
    }
  }
}

/** The declared type. Where that says little, a column that has numbers and no strings is one of numbers. */
function typeOf(reference: string, tokens: readonly Token[]): Column['type'] {
  const name = reference.slice(reference.indexOf(':') + 1).toLowerCase();
  if (NUMBERS.test(name)) return 'number';
  if (name === 'boolean') return name;
  if (/^(date|time|days?|years?)( ?and ?| ?time|month|$)/.test(name)) return 'temporal';
  const isPlainNumber = ({ kind, text }: Token): boolean => kind === 'number' && !/^0\d/.test(text);
  if (tokens.some(({ kind }) => kind === 'string')) return name === 'string' ? name : 'other';
  if (tokens.some(({ kind, text }) => kind === 'name' && (text === 'true' || text === 'false'))) return 'boolean';
  return name === 'string' ? name : tokens.some(isPlainNumber) ? 'number' : 'other';
}

function shown(text: string): string {
  return text.replace(/\s+/g, ' ').slice(0, SHOWN_CHARACTERS_MAX);
}
