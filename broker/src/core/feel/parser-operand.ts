/** Parses the operands of FEEL: literals, names, calls, brackets, and the paths, filters and calls after them. */
import type { Cursor } from './cursor.ts';
import { unescapeString } from './lexer.ts';
import { SCALE_MAX } from './limits.ts';
import type { Arguments, ComparisonOperator, Entry, Node, RangeNode } from './node.ts';
import { parseNumber } from './number.ts';
import { parseTemporal } from './temporal.ts';

const RESERVED_WORDS = new Set([
  'null',
  'true',
  'false',
  'function',
  'if',
  'then',
  'else',
  'for',
  'between',
  'instance',
  'of',
  'and',
  'or',
  'in',
  'return',
  'some',
  'every',
  'satisfies',
]);

/** Keywords that Zeebe 8.6 reads as names where a value or a name must follow. */
const WORDS_AND_NAMES: ReadonlySet<string> = new Set(['every', 'some', 'for', 'if', 'between', 'instance', 'of']);

function isName(text: string): boolean {
  return !RESERVED_WORDS.has(text) || WORDS_AND_NAMES.has(text);
}

/** Function names that contain a reserved word, the longest first. */
const RESERVED_FUNCTION_NAMES = [
  ['years', 'and', 'months', 'duration'],
  ['date', 'and', 'time'],
  ['get', 'or', 'else'],
  ['encode', 'for', 'URL'],
  ['and'],
  ['or'],
];

/** Parses a single name, plain or in backticks. */
export function parseName(cursor: Cursor): string {
  const token = cursor.peek();
  if (token.kind === 'quoted-name' || (token.kind === 'name' && isName(token.text))) {
    cursor.next();
    return token.text;
  }
  return cursor.stop('a name');
}

/** Parses an operand with its paths, filters and calls. */
export function parseOperand(cursor: Cursor): Node {
  let node = cursor.takeParsed() ?? parsePrimary(cursor);
  for (;;) {
    if (cursor.at('.') && !cursor.at('.', 1)) {
      cursor.next();
      node = parseMember(cursor, node);
    } else if (cursor.at('[') && node.type !== 'range' && !closesRange(cursor)) {
      cursor.next();
      const condition = cursor.expression();
      cursor.expect(']');
      node = { type: 'filter', target: node, condition };
    } else if (cursor.at('(') && node.type !== 'range') {
      // Zeebe 8.6 does not accept a call of a function without a name.
      node = { type: 'invoke', target: node, arguments: parseArguments(cursor) };
    } else return node;
  }
}

/**
 * Whether a keyword such as `if` or `every` is a name here. It is one if the next token can only
 * follow an operand.
 */
export function isPlainName(cursor: Cursor): boolean {
  const after = cursor.peek(1);
  if (after.kind === 'end') return true;
  if (after.kind === 'mark') return !'-([{'.includes(after.text);
  return after.kind === 'name' && CLOSING_WORDS.has(after.text) && !cursor.at('in', 2);
}

const CLOSING_WORDS = new Set(['then', 'else', 'return', 'satisfies', 'and', 'or', 'in', 'between', 'instance']);

/**
 * Whether the square bracket ends a range, as in `[1..3[`. It does if the next token cannot begin a
 * filter.
 */
function closesRange(cursor: Cursor): boolean {
  const after = cursor.peek(1);
  if (after.kind === 'end') return true;
  return after.kind === 'mark' ? !'-([{'.includes(after.text) : after.kind === 'name' && CLOSING_WORDS.has(after.text);
}

const SPACED_PROPERTIES: ReadonlyMap<string, string> = new Map([
  ['time', 'offset'],
  ['start', 'included'],
  ['end', 'included'],
]);

function parseMember(cursor: Cursor, target: Node): Node {
  const token = cursor.peek();
  if (token.kind !== 'name' && token.kind !== 'quoted-name') cursor.stop('a name');
  cursor.next();
  // The properties whose names have a blank.
  const second = SPACED_PROPERTIES.get(token.text);
  if (second !== undefined && cursor.take(second)) return { type: 'path', target, name: `${token.text} ${second}` };
  if (cursor.at('(')) return { type: 'method', target, name: token.text, arguments: parseArguments(cursor) };
  return { type: 'path', target, name: token.text };
}

function parsePrimary(cursor: Cursor): Node {
  const token = cursor.peek();
  switch (token.kind) {
    case 'number': {
      const value = parseNumber(token.text) ?? cursor.stop(`a number with at most ${SCALE_MAX} decimal places`);
      cursor.next();
      return { type: 'literal', value };
    }
    case 'string':
      cursor.next();
      return { type: 'literal', value: unescapeString(token.text) };
    case 'temporal':
      cursor.next();
      return { type: 'literal', value: parseTemporal(token.text) ?? null };
    case 'quoted-name':
    case 'name':
      return parseNamed(cursor);
    case 'mark':
      if (token.text === '(') return parseParenthesis(cursor);
      if (token.text === '[' || token.text === ']') return parseBracket(cursor);
      if (token.text === '{') return parseContext(cursor);
      return cursor.stop('a value');
    case 'end':
      return cursor.stop('a value');
  }
}

function parseNamed(cursor: Cursor): Node {
  const words = functionNameAt(cursor);
  if (words !== undefined) {
    const name = wordsText(cursor, words);
    cursor.index += words;
    return { type: 'call', name, arguments: parseArguments(cursor) };
  }
  const token = cursor.peek();
  if (token.kind === 'name') {
    if (token.text === 'null' || token.text === 'true' || token.text === 'false') {
      cursor.next();
      return { type: 'literal', value: token.text === 'null' ? null : token.text === 'true' };
    }
    if (!isName(token.text)) cursor.stop('a value');
  }
  cursor.next();
  return { type: 'name', name: token.text };
}

function wordsText(cursor: Cursor, count: number): string {
  const words: string[] = [];
  for (let i = 0; i < count; i++) words.push(cursor.peek(i).text);
  return words.join(' ');
}

/** The number of tokens in the function name before a parenthesis. Undefined if this is no call. */
function functionNameAt(cursor: Cursor): number | undefined {
  for (const words of RESERVED_FUNCTION_NAMES) {
    if (cursor.at('(', words.length) && words.every((word, i) => cursor.at(word, i))) return words.length;
  }
  for (let count = 0; ; count++) {
    const token = cursor.peek(count);
    if (token.kind === 'mark') return token.text === '(' && count > 0 ? count : undefined;
    if (token.kind !== 'name' && token.kind !== 'quoted-name') return undefined;
    if (token.kind === 'name' && RESERVED_WORDS.has(token.text) && !(token.text === 'of' && count > 0)) return undefined;
  }
}

/**
 * The name of an argument before a colon, with its blanks, and its number of tokens. Undefined if
 * there is none.
 */
function argumentNameAt(cursor: Cursor): { readonly name: string; readonly tokens: number } | undefined {
  for (let count = 0; ; count++) {
    if (count > 0 && cursor.at(':', count)) return { name: wordsText(cursor, count), tokens: count };
    const { kind } = cursor.peek(count);
    if (kind !== 'name' && kind !== 'quoted-name') return undefined;
  }
}

function parseArguments(cursor: Cursor): Arguments {
  cursor.expect('(');
  const names: string[] = [];
  const values: Node[] = [];
  if (cursor.take(')')) return { by: 'position', values };
  do {
    const named = argumentNameAt(cursor);
    if (named !== undefined) {
      if (names.length < values.length) cursor.stop('all arguments by position or all by name');
      names.push(named.name);
      cursor.index += named.tokens + 1;
    } else if (names.length > 0) cursor.stop('an argument name and a colon');
    values.push(cursor.expression());
  } while (cursor.take(','));
  cursor.expect(')');
  return names.length > 0 ? { by: 'name', names, values } : { by: 'position', values };
}

/** Parses `(value)`, a range without a start, or a single comparison such as `(< 10)`. */
function parseParenthesis(cursor: Cursor): Node {
  cursor.expect('(');
  const from = cursor.index;
  const operator = cursor.comparison();
  if (operator !== undefined) {
    const range = parseOpenRange(cursor, operator);
    if (cursor.take(')')) return range;
    // `(> 1 and < 10)`: tests of the input value, joined by `and` or `or`.
    cursor.resumeFrom(from, range);
  }
  const first = cursor.expression();
  if (cursor.take('..')) return parseRangeEnd(cursor, first, false);
  cursor.expect(')');
  return first;
}

/**
 * Parses a range such as `(< 10)`. DMN 1.5, table 41. As defined there, `(!= a)` is the range from
 * a to a with open ends.
 */
export function parseOpenRange(cursor: Cursor, operator: ComparisonOperator): RangeNode {
  cursor.next();
  const value = cursor.sum();
  return {
    type: 'range',
    start: operator.startsWith('<') ? undefined : value,
    end: operator.startsWith('>') ? undefined : value,
    startIncluded: operator === '>=' || operator === '=',
    endIncluded: operator === '<=' || operator === '=',
  };
}

/** Parses a list, or a range that begins with a square bracket. */
function parseBracket(cursor: Cursor): Node {
  if (cursor.take(']')) {
    const start = cursor.expression();
    cursor.expect('..');
    return parseRangeEnd(cursor, start, false);
  }
  cursor.expect('[');
  const items: Node[] = [];
  if (cursor.take(']')) return { type: 'list', items };
  const first = parseItem(cursor);
  if (cursor.take('..')) return parseRangeEnd(cursor, first, true);
  items.push(first);
  while (cursor.take(',')) items.push(parseItem(cursor));
  cursor.expect(']');
  return { type: 'list', items };
}

/** As in Zeebe 8.6, a comparison in a list is a range, with or without parentheses. A test with `=` or `!=` is not. */
function parseItem(cursor: Cursor): Node {
  const operator = cursor.comparison();
  return operator === undefined || operator === '=' || operator === '!=' ? cursor.expression() : parseOpenRange(cursor, operator);
}

function parseRangeEnd(cursor: Cursor, start: Node, startIncluded: boolean): Node {
  const end = cursor.expression();
  const endIncluded = cursor.at(']');
  if (!cursor.take(']') && !cursor.take(')') && !cursor.take('[')) cursor.stop("']', ')' or '['");
  return { type: 'range', start, end, startIncluded, endIncluded };
}

function parseContext(cursor: Cursor): Node {
  cursor.expect('{');
  const entries: Entry[] = [];
  if (cursor.take('}')) return { type: 'context', entries };
  do {
    const name = parseKey(cursor);
    cursor.expect(':');
    entries.push({ name, value: cursor.expression() });
  } while (cursor.take(','));
  cursor.expect('}');
  return { type: 'context', entries };
}

/**
 * Parses a key: a string with its escapes unchanged, a name in backticks, or any words and symbols
 * before the colon.
 */
function parseKey(cursor: Cursor): string {
  const first = cursor.peek();
  if ((first.kind === 'string' || first.kind === 'quoted-name') && cursor.at(':', 1)) return cursor.next().text;
  if (first.kind !== 'name' && first.kind !== 'number') cursor.stop('a key');
  let last = first;
  while (!cursor.at(':')) {
    const token = cursor.peek();
    const fits = token.kind === 'name' || token.kind === 'number' || (token.kind === 'mark' && !'(){}[],:'.includes(token.text));
    if (!fits) cursor.stop("':'");
    last = cursor.next();
  }
  return cursor.text.slice(first.start, last.end).replace(/\s+/g, ' ');
}
