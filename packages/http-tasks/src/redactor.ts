/**
 * Removes secrets from what a server returns to an HTTP task. A distinctive secret is replaced wherever it occurs. A short secret, a word
 * or a number can also occur by chance, so such "doubtful" matches are redacted separately, and the caller decides what they mean.
 */
import { mapLeaves, textOf } from './values.ts';

const REDACTED = '[redacted]';
/** From this length on, a secret is distinctive unless it is a word or a number. Characters. */
const DISTINCT_LENGTH_MIN = 8;
/** From this length on, a word or a number is distinctive, too. */
const PLAIN_LENGTH_MIN = 16;
const WORD_OR_NUMBER = /^(?:[\p{L} ]+|[\d ,+-]+(?:\.\d+)?)$/u;
/** Characters of a secret that are searched for at once. */
const PIECE_LENGTH = 200;
/** Regular expressions for the short forms in which URLs, JSON and HTML escape these characters. */
const SHORT_ESCAPES: Readonly<Record<string, readonly string[]>> = {
  ' ': ['\\+'],
  '"': ['\\\\"', '&quot;'],
  "'": ['&apos;'],
  '&': ['&amp;'],
  '<': ['&lt;'],
  '>': ['&gt;'],
  '/': ['\\\\/'],
  '\\': ['\\\\\\\\', '/'],
  '\n': ['\\\\n'],
  '\r': ['\\\\r'],
  '\t': ['\\\\t'],
};

/** The secrets that one job must not pass on. */
export class Redactor {
  /** Pieces of distinctive secrets. */
  readonly #distinct = new Set<string>();
  /** Other secrets. `isWord`: it also counts as a word of a longer text. */
  readonly #plain = new Map<string, { readonly isWord: boolean }>();
  readonly #credentials = new Set<string>();
  readonly #phrases = new Map<string, string>();

  /** For a secret that the job does not send. A server can return what an earlier job has sent to it. */
  hideIfDistinct(text: string): void {
    const url = /^https?:/i.test(text) && URL.canParse(text) ? new URL(text) : undefined;
    // Servers quote the path of a request, which is the secret part of a webhook's URL. That of an API, such as /v1/orders, is not.
    const hasKey = url?.pathname.split('/').some((part) => part.length >= PLAIN_LENGTH_MIN || /^(?!v\d+$).*\d/i.test(part));
    // Headers and URLs lose the white space at their ends.
    const forms = [text.trim(), hasKey === true ? (url?.pathname ?? '') : '', ...(url?.searchParams.values() ?? [])];
    const encoded = [Buffer.from(text).toString('base64').replace(/=+$/, ''), Buffer.from(text).toString('base64url')];
    for (const form of [...forms.filter(isDistinct), ...encoded.filter(({ length }) => length >= DISTINCT_LENGTH_MIN)])
      for (const piece of piecesOf(form)) this.#distinct.add(piece);
  }

  /** For a secret that the job sends. */
  hide(text: string): void {
    this.hideIfDistinct(text);
    const plain = text.trim();
    if (plain !== '' && !isDistinct(plain))
      this.#plain.set(plain, { isWord: plain.length >= DISTINCT_LENGTH_MIN || this.#credentials.has(plain) });
  }

  /** For a password, a token or a key. A string that equals it is taken for its echo, however short it is. */
  hideCredential(text: string): void {
    if (text.trim() !== '') this.#credentials.add(text.trim());
    this.hide(text);
  }

  /** Redacts a string that equals `prefix` plus a short credential, such as "Bearer abc", which cannot be a coincidence. */
  hideBehind(prefix: string, text: string): void {
    if (this.#plain.has(text)) this.#phrases.set(prefix + text, prefix + REDACTED);
  }

  /** Copies a value without what is surely a secret. A number that contains one becomes a string. */
  redact<T>(value: T): T {
    if (this.#distinct.size + this.#credentials.size === 0) return value;
    // Compiling the pattern is costly, and most values have no secret. No escaping changes letters and digits.
    const all = textOf(value).toLowerCase();
    const possible = [...this.#distinct].filter((piece) => piece.split(/[^a-z\d]+/i).every((run) => all.includes(run.toLowerCase())));
    // Host names, header names and percent escapes change their case on the way.
    const pattern = possible.length === 0 ? undefined : new RegExp(patternOf(possible), 'gi');
    return replaced(value, (text, isNumber, isName) => {
      if (!isNumber && !isName && this.#credentials.has(text)) return REDACTED;
      return this.#phrases.get(text) ?? (pattern === undefined ? text : text.replace(pattern, REDACTED));
    });
  }

  /** Copies a value without the words that may be secrets; with `alsoValues`, without the values that equal a short one, too. */
  redactDoubtful<T>(value: T, alsoValues: boolean): T {
    if (this.#plain.size === 0) return value;
    const words = [...this.#plain].flatMap(([text, { isWord }]) => (isWord ? [text] : []));
    const pattern = words.length === 0 ? undefined : new RegExp(`(?<![^\\W_](?<!%[\\dA-F]{2}))(?:${patternOf(words)})(?![^\\W_])`, 'g');
    return replaced(value, (text, isNumber, isName) => {
      if (isName) return text;
      if (alsoValues && this.#plain.has(text)) return REDACTED;
      return pattern === undefined || isNumber ? text : text.replace(pattern, REDACTED);
    });
  }
}

function isDistinct(text: string): boolean {
  return text.length >= (WORD_OR_NUMBER.test(text) ? PLAIN_LENGTH_MIN : DISTINCT_LENGTH_MIN);
}

/** Copies a value with other texts for its names, strings and numbers. A number whose text stays is still a number. */
function replaced<T>(value: T, replace: (text: string, isNumber: boolean, isName: boolean) => string): T {
  return mapLeaves(value, (leaf, isName) => {
    if (typeof leaf !== 'string' && typeof leaf !== 'number' && typeof leaf !== 'bigint') return leaf;
    const text = replace(String(leaf), typeof leaf !== 'string', isName);
    return text === String(leaf) ? leaf : text;
  }) as T;
}

function patternOf(texts: readonly string[]): string {
  const longestFirst = texts.toSorted((left, right) => right.length - left.length);
  return longestFirst.map((text) => text.replace(/[^a-z\d]/giu, spellingsOf)).join('|');
}

/** Cuts a long text, because a regular expression that is too large throws an error that quotes it. The last piece takes the rest. */
function piecesOf(text: string): readonly string[] {
  const count = Math.max(Math.floor(text.length / PIECE_LENGTH), text === '' ? 0 : 1);
  return Array.from({ length: count }, (_, at) => text.slice(at * PIECE_LENGTH, at === count - 1 ? undefined : (at + 1) * PIECE_LENGTH));
}

/** A pattern for a character as it is, and as URLs, forms, JSON and HTML escape it. Encoders differ in which characters they escape. */
function spellingsOf(character: string): string {
  const hex = (number: number, digits: number): string => number.toString(16).padStart(digits, '0');
  const units = character.split('').map((unit) => `\\u${hex(unit.charCodeAt(0), 4)}`);
  const code = character.codePointAt(0) ?? 0;
  const percent = [...Buffer.from(character)].map((byte) => `%${hex(byte, 2)}`).join('');
  const spellings = [
    percent.replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`),
    units.map((unit) => `\\${unit}`).join(''),
    `&#0*${code};|&#x0*${hex(code, 1)};`,
    ...(SHORT_ESCAPES[character] ?? []),
    units.join(''),
  ];
  return `(?:${spellings.join('|')})`;
}
