/** Scans JSON texts without parsing them to values, so that numbers keep all their digits. */

import { INTEGER_MAX } from '../../../../core/protocol/gen/bounds.ts';

/**
 * Deepest nesting that is accepted. Common JSON parsers of clients have the same limit, so clients
 * can read everything that was accepted.
 */
export const JSON_DEPTH_MAX = 1000;

/** Of a refused integer, so many characters are shown. */
const SHOWN_DIGITS_MAX = 30;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_LIST = 0x5b;
const COMMA = 0x2c;
const COLON = 0x3a;
const MINUS = 0x2d;
/** Most documents have no escape and no control character. To match their absence is faster than to search for them. */
const PLAIN_START = /[^\\\u0000-\u001f]*/y;

/** Reads a text once. It uses no recursion, so that no input can exhaust the stack. */
export class JsonScan {
  readonly #text: string;
  /** Whether each string ends at the next quote. */
  readonly #isPlain: boolean;
  #at = 0;
  /** Why the text is not valid JSON. */
  problem = '';
  /** Whether there is a line break between two tokens. */
  broken = false;

  constructor(text: string) {
    this.#text = text;
    PLAIN_START.lastIndex = 0;
    this.#isPlain = PLAIN_START.test(text) && PLAIN_START.lastIndex === text.length;
  }

  /** Returns the kind of the value, or undefined when the text is not valid. */
  document(): string | undefined {
    this.#skipWhitespace();
    if (this.#at === this.#text.length) return 'EMPTY';
    const kind = this.#value();
    if (kind === undefined) return undefined;
    this.#skipWhitespace();
    return this.#at === this.#text.length ? kind : this.#fail('something follows the value');
  }

  /**
   * Splits an object into its members: names, and the JSON texts of the values. Returns undefined
   * when the text is no valid object. Of members with the same name, the last one counts.
   */
  members(): ReadonlyMap<string, string> | undefined {
    const members = new Map<string, string>();
    const isWhole = this.#split(OPEN_OBJECT, () => {
      const start = this.#at;
      if (!this.#name()) return false;
      const name = JSON.parse(this.#text.slice(start, this.#text.lastIndexOf('"', this.#at - 1) + 1)) as string;
      const text = this.#valueText();
      if (text === undefined) return false;
      members.set(name, text);
      return true;
    });
    return isWhole ? members : undefined;
  }

  /** Splits a list into the JSON texts of its items. Returns undefined when it is no valid list. */
  items(): readonly string[] | undefined {
    const items: string[] = [];
    const isWhole = this.#split(OPEN_LIST, () => {
      const text = this.#valueText();
      if (text !== undefined) items.push(text);
      return text !== undefined;
    });
    return isWhole ? items : undefined;
  }

  /** Reads the brackets and commas of an object or list; `next` reads what is between them. */
  #split(open: number, next: () => boolean): boolean {
    const text = this.#text;
    this.#skipWhitespace();
    if (text.charCodeAt(this.#at) !== open)
      return this.#fail(open === OPEN_OBJECT ? 'it is not an object' : 'it is not a list') !== undefined;
    this.#at++;
    this.#skipWhitespace();
    const close = open + 2;
    while (text.charCodeAt(this.#at) !== close) {
      if (!next()) return false;
      this.#skipWhitespace();
      if (text.charCodeAt(this.#at) === close) break;
      if (text.charCodeAt(this.#at) !== COMMA) return this.#fail('it lacks a comma or a closing bracket') !== undefined;
      this.#at++;
      this.#skipWhitespace();
      if (text.charCodeAt(this.#at) === close) return this.#fail('a value is missing after a comma') !== undefined;
    }
    this.#at++;
    this.#skipWhitespace();
    return this.#at === text.length || this.#fail('something follows the value') !== undefined;
  }

  #valueText(): string | undefined {
    const start = this.#at;
    return this.#value() === undefined ? undefined : this.#text.slice(start, this.#at);
  }

  #value(): string | undefined {
    const unit = this.#text.charCodeAt(this.#at);
    if (unit === OPEN_OBJECT || unit === OPEN_LIST) return this.#nested() ? (unit === OPEN_OBJECT ? 'OBJECT' : 'ARRAY') : undefined;
    return this.#scalar(unit);
  }

  /**
   * Reads an object or a list with everything inside it. `open` holds the closing brackets that are
   * still missing.
   */
  #nested(): boolean {
    const text = this.#text;
    const open: number[] = [];
    for (;;) {
      const unit = text.charCodeAt(this.#at);
      let ended = true;
      if (unit === OPEN_OBJECT || unit === OPEN_LIST) {
        if (open.length === JSON_DEPTH_MAX) return this.#fail(`it is nested deeper than ${JSON_DEPTH_MAX} levels`) !== undefined;
        this.#at++;
        this.#skipWhitespace();
        const close = unit + 2;
        open.push(close);
        if (text.charCodeAt(this.#at) !== close) {
          if (close === CLOSE_OBJECT && !this.#name()) return false;
          ended = false;
        }
      } else if (this.#scalar(unit) === undefined) return false;
      if (!ended) continue;
      const more = this.#close(open);
      if (more === undefined) return false;
      if (!more) return true;
    }
  }

  /**
   * Reads the closing brackets after a value. Returns true when another value follows, and false
   * when the outermost bracket is closed.
   */
  #close(open: number[]): boolean | undefined {
    for (;;) {
      this.#skipWhitespace();
      const close = open.at(-1);
      const unit = this.#text.charCodeAt(this.#at);
      if (unit === close) {
        this.#at++;
        open.pop();
        if (open.length === 0) return false;
        continue;
      }
      if (unit !== COMMA) return this.#fail(`it lacks a comma or a closing bracket`);
      this.#at++;
      this.#skipWhitespace();
      if (close === CLOSE_OBJECT) return this.#name() ? true : undefined;
      return true;
    }
  }

  #name(): boolean {
    if (this.#text.charCodeAt(this.#at) !== QUOTE) return this.#fail('a name in double quotes is missing') !== undefined;
    if (!this.#string()) return false;
    this.#skipWhitespace();
    if (this.#text.charCodeAt(this.#at) !== COLON) return this.#fail('a colon is missing') !== undefined;
    this.#at++;
    this.#skipWhitespace();
    return true;
  }

  #scalar(unit: number): string | undefined {
    if (unit === QUOTE) return this.#string() ? 'STRING' : undefined;
    if (unit === MINUS || isDigit(unit)) return this.#number();
    if (this.#literal('true') || this.#literal('false')) return 'BOOLEAN';
    if (this.#literal('null')) return 'NULL';
    return this.#fail(this.#at >= this.#text.length ? 'it ends early' : 'it has no value there');
  }

  #literal(word: string): boolean {
    if (!this.#text.startsWith(word, this.#at)) return false;
    this.#at += word.length;
    return true;
  }

  #string(): boolean {
    const text = this.#text;
    const quote = this.#isPlain ? text.indexOf('"', this.#at + 1) : -1;
    if (quote >= 0) {
      this.#at = quote + 1;
      return true;
    }
    for (let at = this.#at + 1; at < text.length; at++) {
      const unit = text.charCodeAt(at);
      if (unit === QUOTE) {
        this.#at = at + 1;
        return true;
      }
      if (unit < 0x20) return this.#failAt(at, 'a string holds a raw control character');
      if (unit !== BACKSLASH) continue;
      const escape = text.charAt(++at);
      if (escape === 'u' && /^[0-9a-fA-F]{4}$/.test(text.slice(at + 1, at + 5))) at += 4;
      else if (!'"\\/bfnrt'.includes(escape) || escape === '') return this.#failAt(at, 'a string holds an unknown escape');
    }
    return this.#failAt(text.length, 'a string does not end');
  }

  #number(): string | undefined {
    const text = this.#text;
    const start = this.#at;
    const first = text.charCodeAt(start) === MINUS ? start + 1 : start;
    let at = digitsEnd(text, first);
    if (at === first || (text.charAt(first) === '0' && at > first + 1)) return this.#fail('a number is malformed');
    const integerEnd = at;
    if (text.charAt(at) === '.') {
      const fraction = at + 1;
      at = digitsEnd(text, fraction);
      if (at === fraction) return this.#fail('a number is malformed');
    }
    if (text.charAt(at) === 'e' || text.charAt(at) === 'E') {
      const sign = text.charAt(at + 1);
      const exponent = sign === '+' || sign === '-' ? at + 2 : at + 1;
      at = digitsEnd(text, exponent);
      if (at === exponent) return this.#fail('a number is malformed');
    }
    if (at === integerEnd && isTooLarge(text, first, at)) return this.#fail(tooLargeProblem(text.slice(start, at)));
    this.#at = at;
    return at === integerEnd ? 'INTEGER' : 'FLOAT';
  }

  #skipWhitespace(): void {
    // The bound is checked, because after one read beyond the end of a string V8 deoptimizes every read here.
    while (this.#at < this.#text.length) {
      const unit = this.#text.charCodeAt(this.#at);
      if (unit === 0x0a || unit === 0x0d) this.broken = true;
      else if (unit !== 0x20 && unit !== 0x09) return;
      this.#at++;
    }
  }

  #fail(problem: string): undefined {
    this.problem = `${problem} (at character ${this.#at + 1})`;
    return undefined;
  }

  #failAt(at: number, problem: string): false {
    this.#at = at;
    this.#fail(problem);
    return false;
  }
}

function isDigit(unit: number): boolean {
  return unit >= 0x30 && unit <= 0x39;
}

function digitsEnd(text: string, start: number): number {
  let at = start;
  while (isDigit(text.charCodeAt(at))) at++;
  return at;
}

function tooLargeProblem(integer: string): string {
  const shown = integer.length > SHOWN_DIGITS_MAX ? `${integer.slice(0, SHOWN_DIGITS_MAX)}...` : integer;
  return `an integer needs more than 64 bits; send ${shown} as a string, or with an exponent`;
}

function isTooLarge(text: string, start: number, end: number): boolean {
  const digits = end - start;
  return digits > INTEGER_MAX.length || (digits === INTEGER_MAX.length && text.slice(start, end) > INTEGER_MAX);
}
