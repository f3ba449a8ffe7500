/**
 * Recognizes typing mistakes in the cells of DMN decision tables that leave valid FEEL with another meaning, such as `1,000` (two tests) or
 * `Hotel` (a variable). Each mistake is found by a pattern over the cell's *outline*, which has one letter or symbol for each token.
 */
import { type Token, tokenize } from '../feel/lexer.ts';
import { isProblem } from '../protocol/problem.ts';

/** What the rest of the file says about the cells of one column. */
export interface Column {
  readonly isInput: boolean;
  /** The column's type. `string` says little, because modeling tools preset it and many authors leave it. */
  readonly type: 'number' | 'boolean' | 'temporal' | 'string' | 'other';
  /** Whether a cell has a number such as 0.5 or 1.125, whose point cannot separate thousands. */
  readonly hasFractions: boolean;
  /** Names that the file declares, or computes with. */
  readonly variables: ReadonlySet<string>;
  /** The strings in the file. */
  readonly strings: ReadonlySet<string>;
}

/** One of the tests between the commas of a cell, or the whole of an output. */
interface Part {
  readonly tokens: readonly Token[];
  /** The tokens without blanks: `n` for a number, `s` for a string, `w` for a word, `|` and `&` for `or` and `and`. */
  readonly outline: string;
}

/** A number whose point may be meant to separate thousands. */
export const THOUSANDS = /^[1-9]\d{0,2}\.\d00$/;
const KEYWORDS: ReadonlySet<string> = new Set(['true', 'false', 'null', '?', 'cellInput']);
const OUTLINES: ReadonlyMap<string, string> = new Map([
  ['or', '|'],
  ['and', '&'],
]);
/** Words, such as `Hotel`, `high-risk`, `N/A` or `A-1`, alone or compared for equality. */
const WORDS = /^(!?=)?w([-/][wn])*$/;
const TRUTH = /^(true|false|yes|no|y|n|x|ja|nein|wahr|falsch)$/i;
const ANYTHING = /^(any|anything|all|else|other|others|otherwise|default)$/i;
const NOTHING = /^(null|none|nil|empty|n\/a)$/i;
const CAMEL_CASE = /^\p{Ll}+\p{Lu}/u;

/** Returns the tokens of a cell; none if it is not valid. */
export function tokensOf(text: string): readonly Token[] {
  const tokens = tokenize(text);
  return isProblem(tokens) ? [] : tokens.slice(0, -1);
}

/** Returns the names that a cell can only mean as variables, because it compares or computes with them. */
export function operandsOf(tokens: readonly Token[]): readonly string[] {
  const operands = partsOf(tokens).flatMap((part) => (WORDS.test(part.outline) || /^w([|&]w)+$/.test(part.outline) ? [] : part.tokens));
  return operands.filter(({ kind }) => kind === 'name' || kind === 'quoted-name').map(({ text }) => text);
}

export interface Mistake {
  /** What the cell does instead of what it seems to, and the remedy. */
  readonly text: string;
  /**
   * Whether it is certainly a mistake. False for a bare word that would be right if the process had such a variable, which the file cannot
   * tell.
   */
  readonly isEvident: boolean;
}

/** Undefined if nothing in the cell is doubtful. */
export function mistakeIn(tokens: readonly Token[], column: Column): Mistake | undefined {
  const parts = partsOf(tokens);
  const ofParts = parts.flatMap((part) => inNumbers(part, column) ?? inWords(part, column) ?? inTypes(part, column) ?? []);
  const found = (column.isInput ? (inCommas(parts) ?? inBounds(tokens, parts, column)) : undefined) ?? ofParts[0];
  return typeof found === 'string' ? { text: found, isEvident: true } : found;
}

/** Splits at the outermost commas, also inside of `not(...)` and of a list. */
function partsOf(all: readonly Token[]): readonly Part[] {
  const whole = outlineOf(all);
  const isNegated = all[0]?.text === 'not' && /^w\(.*\)$/.test(whole);
  const isEnclosed = /^(\[[^[\].]*\]|\([^().]*\))$/.test(whole);
  const parts: Token[][] = [[]];
  let depth = 0;
  for (const token of isNegated ? all.slice(2, -1) : isEnclosed ? all.slice(1, -1) : all) {
    const mark = token.kind === 'mark' ? token.text : '';
    // The brackets of a range need not match: `]1..5[`.
    if (mark === '(' || mark === '{') depth++;
    if (mark === ')' || mark === '}') depth = Math.max(0, depth - 1);
    if (mark === ',' && depth === 0) parts.push([]);
    else parts.at(-1)?.push(token);
  }
  return parts.map((tokens) => ({ tokens, outline: outlineOf(tokens) }));
}

function outlineOf(tokens: readonly Token[]): string {
  const outlines = tokens.map(({ kind, text }) => {
    if (kind === 'name') return OUTLINES.get(text) ?? (KEYWORDS.has(text) ? 'k' : 'w');
    return kind === 'mark' ? text : kind === 'number' ? 'n' : kind === 'string' ? 's' : 'q';
  });
  return outlines.join('');
}

/** A comma inside of a number. A list such as `1,2,3` or `200,404` is left alone. */
function inCommas(parts: readonly Part[]): string | undefined {
  for (const [index, { tokens, outline }] of parts.entries()) {
    const [left, next] = [tokens.at(-1), parts[index + 1]];
    const right = next?.tokens[0];
    if (left?.kind !== 'number' || right?.kind !== 'number') continue;
    if (right.start !== left.end + 1 && right.text !== '000') continue;
    const isCompared = /^[<>!=]+-?n$/.test(outline) || next?.outline !== 'n';
    const isPadded = /^0\d/.test(right.text) && !/^0\d/.test(left.text);
    const isGrouped = index === 0 && /^[1-9]\d?$/.test(left.text) && /^\d{3}(\.\d+)?$/.test(right.text) && parts.length === 2;
    if (!isCompared && !isPadded && !isGrouped && !THOUSANDS.test(left.text)) continue;
    const number =
      /^\d{3}(\.|$)/.test(right.text) && left.text !== '0' ? left.text + right.text : `${left.text.replace('.', '')}.${right.text}`;
    return `is several tests, because a comma means "or". Write the number as ${number}, or put a blank behind the comma`;
  }
  return undefined;
}

/** Two bounds that are meant as one range. */
function inBounds(tokens: readonly Token[], parts: readonly Part[], { type }: Column): string | undefined {
  if (parts.length !== 2) return undefined;
  const [first = 0, second = 0] = parts.map((part) =>
    Number(
      part.tokens
        .map(({ text }) => text)
        .join('')
        .replace(/^[<>=]+/, ''),
    ),
  );
  const whole = outlineOf(tokens);
  if (/^(\[-?n,-?n\]|\(-?n,-?n\))$/.test(whole) && type !== 'other' && second - first > 1)
    return `is a list of two numbers. Write [${first}..${second}] for a range, or leave out the brackets`;
  const [low, high] = whole.startsWith('>') ? [first, second] : [second, first];
  if (/^(>=?-?n,<=?-?n|<=?-?n,>=?-?n)$/.test(whole) && low < high)
    return `matches every number, because a comma means "or". Write a range, such as [${low}..${high}]`;
  return /^!=[sn],!=[sn]$/.test(whole) ? 'matches everything, because a comma means "or". Write not("a", "b")' : undefined;
}

function inNumbers({ tokens, outline }: Part, { isInput, hasFractions }: Column): string | undefined {
  const values = tokens.filter(({ kind }) => kind === 'number').map(({ text }) => text);
  const [first = '', second = ''] = values;
  if (/(^|[^-+*/])n(-n-|\/n\/)n([^-+*/]|$)/.test(outline) && values.some((value) => /^(19|20|99)\d\d$/.test(value)))
    return 'is a calculation. Write a date as date("2030-01-31")';
  if (/^[<>=]*-?n-n$/.test(outline) || outline === 's-s') {
    const range = outline === 's-s' ? '["a".."f"]' : `[${outline.startsWith('-') ? '-' : ''}${first}..${second}]`;
    return `is a subtraction. Write ${isInput ? `${range} for a range` : 'its result, or a string in double quotes'}`;
  }
  if (/^[[(\]]n\.\.n[\])[]$/.test(outline) && Number(first) > Number(second)) return 'is an empty range. Write the lower end first';
  const grouped = hasFractions ? undefined : values.find((value) => THOUSANDS.test(value));
  if (grouped === undefined) return undefined;
  return `has the number ${Number(grouped)}, because a point begins the fraction. Write ${grouped.replace('.', '')} or ${Number(grouped)}`;
}

/** A table may read any variable of its process, so a bare word is reported only if nothing in the file suggests a variable. */
function inWords({ tokens, outline }: Part, { isInput, type, variables, strings }: Column): Mistake | string | undefined {
  if (isInput && /^[sn]([|&][sn])+$/.test(outline)) return 'never matches. Separate the values with commas';
  const names = tokens.filter(({ kind, text }) => kind === 'name' && !OUTLINES.has(text)).map(({ text }) => text);
  if (names.some((name) => variables.has(name) && !/^\$\d/.test(name))) return undefined;
  if (names.some((name) => /^\$\d+$/.test(name))) return 'reads a variable, because a name may begin with $. Write the number alone';
  if (isInput && type !== 'boolean' && /^w(\|w)+$/.test(outline))
    return 'reads variables. Write strings in double quotes, with commas between them';
  if (!WORDS.test(outline)) return undefined;
  const word = tokens
    .map(({ text }) => text)
    .join('')
    .replace(/^!?=/, '');
  const remedy = remedyOfWord(word, isInput, type, strings);
  if (remedy === undefined) return undefined;
  const text = `reads a variable, and is null if there is none. Write ${remedy}, or \`${names[0]}\` for the variable`;
  return { text, isEvident: strings.has(word) || /^(true|false|n\/a)$/i.test(word) };
}

function remedyOfWord(word: string, isInput: boolean, type: Column['type'], strings: ReadonlySet<string>): string | undefined {
  const quoted = `"${word}" with double quotes for the string`;
  if (strings.has(word)) return quoted;
  if (/^(true|false)$/i.test(word) || (type === 'boolean' && TRUTH.test(word))) return 'true or false';
  if (isInput && ANYTHING.test(word)) return '- for any value';
  if (type === 'string' || type === 'other') return CAMEL_CASE.test(word) ? undefined : quoted;
  return NOTHING.test(word) ? 'null for no value' : undefined;
}

/** A string where the column has another type, or digits that lose their zeros. */
function inTypes({ tokens, outline }: Part, { type }: Column): string | undefined {
  const text = tokens.at(-1)?.text ?? '';
  if (type === 'string' && outline === 'n' && /^0\d{2,}$/.test(text))
    return `is the number ${Number(text)}. Write "${text}" for the string`;
  if (!/^([<>!=]*s|[[(\]]s\.\.s[\])[])$/.test(outline)) return undefined;
  const isTyped = type === 'number' || type === 'boolean';
  return isTyped ? `is a string in a column of ${type}s. Leave out the quotes, or change the column's type` : undefined;
}
