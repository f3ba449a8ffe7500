/** Splits the text of a FEEL expression into tokens. */
import type { Problem } from '../protocol/problem.ts';

/** The kinds of tokens. `end` is always the last one. */
export type TokenKind = 'number' | 'string' | 'temporal' | 'name' | 'quoted-name' | 'mark' | 'end';

/**
 * One token. `text` is a name without its backticks, or the inside of a string with its escapes.
 */
export interface Token {
  readonly kind: TokenKind;
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

/** A syntax error: what the text should have at a position. Positions count UTF-16 units. */
export interface LexicalProblem extends Problem {
  readonly position: number;
}

const WHITESPACE = /(?:[\s\u00a0\ufeff]|\/\/[^\n\r]*|\/\*[\s\S]*?\*\/)+/y;
const PATTERNS: readonly (readonly [TokenKind, RegExp])[] = [
  ['number', /\d+(?:\.\d+)?|\.\d+/y],
  ['name', /[\p{L}\p{Nl}_$?\u{10000}-\u{EFFFF}][\p{L}\p{Nl}\p{Nd}\p{Mn}\p{Mc}_$\u{10000}-\u{EFFFF}]*/uy],
  ['string', /"((?:[^"\\]|\\[\s\S])*)"/y],
  ['temporal', /@"([^"]*)"/y],
  ['quoted-name', /`([^`]*)`/y],
  ['mark', /\*\*|\.\.|<=|>=|!=|[-+*/<>=()[\]{},.:]/y],
];

/** The tokens of a text, or the position of the first character that begins no token. */
export function tokenize(text: string): readonly Token[] | LexicalProblem {
  const tokens: Token[] = [];
  let position = 0;
  for (;;) {
    WHITESPACE.lastIndex = position;
    if (WHITESPACE.test(text)) position = WHITESPACE.lastIndex;
    if (position >= text.length) break;
    const token = tokenAt(text, position);
    if (token === undefined) return { position, problem: expectedAt(text.charAt(position)) };
    tokens.push(token);
    position = token.end;
  }
  tokens.push({ kind: 'end', text: '', start: text.length, end: text.length });
  return tokens;
}

function tokenAt(text: string, position: number): Token | undefined {
  for (const [kind, pattern] of PATTERNS) {
    pattern.lastIndex = position;
    const match = pattern.exec(text);
    if (match !== null) return { kind, text: match[1] ?? match[0], start: position, end: pattern.lastIndex };
  }
  return undefined;
}

function expectedAt(character: string): string {
  if (character === '"' || character === '@') return 'a text ended by a double quote';
  return character === '`' ? 'a name ended by a backtick' : 'a value, a name or an operator';
}

const ESCAPES: Readonly<Record<string, string>> = {
  b: '\b',
  t: '\t',
  n: '\n',
  f: '\f',
  r: '\r',
  '"': '"',
  "'": "'",
};

/**
 * The value of a string without its quotes. Two backslashes become one. A single backslash stays if
 * it begins no known escape, so both `"\\d"` and `"\d"` are the regular expression for a digit.
 * After three or more backslashes a letter is never an escape, as in feel-engine since 1.18.1.
 */
export function unescapeString(inside: string): string {
  if (!inside.includes('\\')) return inside;
  return inside.replace(/(\\+)([btnfr"']?)/g, (_, slashes: string, mark: string) => {
    if (slashes.length === 1 && mark !== '') return ESCAPES[mark] ?? mark;
    return slashes.slice(Math.floor(slashes.length / 2)) + mark;
  });
}

/** Most words in a name without backticks. */
const WORDS_MAX = 12;

/**
 * Joins the words of each declared name to one quoted name. The longest name wins. Words before a
 * colon are a key and stay as they are. DMN allows such names without backticks, Zeebe 8.6 does
 * not.
 */
export function joinSpacedNames(tokens: readonly Token[], names: ReadonlySet<string>): readonly Token[] {
  if (names.size === 0) return tokens;
  const joined: Token[] = [];
  for (let at = 0; at < tokens.length;) {
    const token = tokens[at] as Token;
    const words = token.kind === 'name' ? wordsOfName(tokens, at, names) : 1;
    const last = tokens[at + words - 1] ?? token;
    joined.push(words === 1 ? token : { kind: 'quoted-name', text: textOf(tokens, at, words), start: token.start, end: last.end });
    at += words;
  }
  return joined;
}

/** The number of tokens that are a declared name. 1 if there is none. */
function wordsOfName(tokens: readonly Token[], at: number, names: ReadonlySet<string>): number {
  let most = 1;
  while (most < WORDS_MAX && isWord(tokens[at + most])) most++;
  for (let words = most; words > 1; words--) {
    if (names.has(textOf(tokens, at, words)) && tokens[at + words]?.text !== ':') return words;
  }
  return 1;
}

function isWord(token: Token | undefined): boolean {
  return token?.kind === 'name' || token?.kind === 'number';
}

function textOf(tokens: readonly Token[], at: number, words: number): string {
  return tokens
    .slice(at, at + words)
    .map(({ text }) => text)
    .join(' ');
}
