/**
 * Converts expressions such as `${a == b}` (Jakarta Expression Language, used by other engines) to
 * FEEL. Expressions without a FEEL equivalent give a problem.
 */
import type { Problem } from '../../protocol/problem.ts';

/** Longest text that is converted, characters. */
const TEXT_CHARACTERS_MAX = 10_000;
/** Deepest nesting of brackets and operators. */
const DEPTH_MAX = 100;

const TOKENS = /\s*(?:(\d+(?:\.\d+)?)|("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')|([A-Za-z_$][\w$]*)|(==|!=|<=|>=|&&|\|\||[-+*/%<>!?:()[\].,]))/y;

/** Binary operators with their FEEL equivalents, from the lowest to the highest precedence. */
const LEVELS: readonly ReadonlyMap<string, string>[] = [
  new Map([
    ['||', 'or'],
    ['or', 'or'],
  ]),
  new Map([
    ['&&', 'and'],
    ['and', 'and'],
  ]),
  new Map([
    ['==', '='],
    ['eq', '='],
    ['!=', '!='],
    ['ne', '!='],
  ]),
  new Map([
    ['<', '<'],
    ['lt', '<'],
    ['<=', '<='],
    ['le', '<='],
    ['>', '>'],
    ['gt', '>'],
    ['>=', '>='],
    ['ge', '>='],
  ]),
  new Map([
    ['+', '+'],
    ['-', '-'],
  ]),
  new Map([
    ['*', '*'],
    ['/', '/'],
    ['div', '/'],
    ['%', '%'],
    ['mod', '%'],
  ]),
];

/** Variables of loops in the other engines, with their names in Zeebe. */
const LOOP_VARIABLES: ReadonlyMap<string, string> = new Map([
  ['nrOfInstances', 'numberOfInstances'],
  ['nrOfActiveInstances', 'numberOfActiveInstances'],
  ['nrOfCompletedInstances', 'numberOfCompletedInstances'],
]);

class Unconvertible extends Error {}

/** Whether a text contains an expression such as `${a == b}`. */
export function isUnified(text: string): boolean {
  return /[$#]\{[^}]*\}/.test(text);
}

/** Converts a text. If it contains text beside its expressions, the result joins the parts. */
export function feelOfUnified(text: string): string | Problem {
  if (text.length > TEXT_CHARACTERS_MAX) return { problem: `it has more than ${TEXT_CHARACTERS_MAX} characters` };
  try {
    const whole = /^\s*[$#]\{([^}]*)\}\s*$/.exec(text)?.[1];
    if (whole !== undefined) return new Reader(whole).whole();
    const parts = text.split(/([$#]\{[^}]*\})/).filter((part) => part !== '');
    return parts.map((part) => (isUnified(part) ? `string(${new Reader(part.slice(2, -1)).whole()})` : JSON.stringify(part))).join(' + ');
  } catch (error) {
    if (error instanceof Unconvertible) return { problem: error.message };
    throw error;
  }
}

/** Parses one expression and writes it in FEEL. */
class Reader {
  readonly #tokens: readonly string[];
  #at = 0;
  #depth = 0;

  constructor(text: string) {
    const tokens: string[] = [];
    TOKENS.lastIndex = 0;
    for (let at = 0; text.slice(at).trim() !== ''; at = TOKENS.lastIndex) {
      TOKENS.lastIndex = at;
      const match = TOKENS.exec(text);
      if (match === null) throw new Unconvertible(`'${text.slice(at, at + 20).trim()}' is not understood`);
      tokens.push(match[0].trim());
    }
    this.#tokens = tokens;
  }

  whole(): string {
    const feel = this.#choice();
    if (this.#at < this.#tokens.length) throw new Unconvertible(`'${this.#next()}' is not understood`);
    return feel;
  }

  #next(): string {
    return this.#tokens[this.#at] ?? '';
  }

  #takes(token: string): boolean {
    if (this.#next() !== token) return false;
    this.#at += 1;
    return true;
  }

  #expect(token: string): void {
    if (!this.#takes(token)) throw new Unconvertible(`'${token}' is missing`);
  }

  #choice(): string {
    this.#depth += 1;
    if (this.#depth > DEPTH_MAX) throw new Unconvertible(`more than ${DEPTH_MAX} parts are inside each other`);
    const condition = this.#binary(0);
    let feel = condition;
    if (this.#takes('?')) {
      const then = this.#choice();
      this.#expect(':');
      feel = `if ${condition} then ${then} else ${this.#choice()}`;
    }
    this.#depth -= 1;
    return feel;
  }

  #binary(level: number): string {
    const operators = LEVELS[level];
    if (operators === undefined) return this.#unary();
    let left = this.#binary(level + 1);
    for (let word = operators.get(this.#next()); word !== undefined; word = operators.get(this.#next())) {
      this.#at += 1;
      const right = this.#binary(level + 1);
      left = word === '%' ? `modulo(${left}, ${right})` : `${left} ${word} ${right}`;
    }
    return left;
  }

  #unary(): string {
    // In the source language, null counts as false, so its negation is true. In FEEL, not(null) is null.
    if (this.#takes('!') || this.#takes('not')) return `(${this.#unary()} != true)`;
    if (this.#takes('-')) return `-${this.#unary()}`;
    if (this.#takes('empty')) {
      const value = this.#unary();
      return `(${value} = null or ${value} = "" or ${value} = [])`;
    }
    return this.#path();
  }

  #path(): string {
    let feel = this.#primary();
    for (;;) {
      if (this.#takes('.')) {
        const name = this.#name();
        if (this.#next() === '(') feel = this.#method(feel, name);
        else feel = `${feel}.${name}`;
      } else if (this.#takes('[')) {
        const index = this.#choice();
        this.#expect(']');
        if (index.startsWith('"')) feel = `get value(${feel}, ${index})`;
        else if (/^\d+$/.test(index)) feel = `${feel}[${Number(index) + 1}]`;
        else feel = `${feel}[${index} + 1]`;
      } else return feel;
    }
  }

  #name(): string {
    const name = this.#next();
    if (!/^[A-Za-z_$]/.test(name)) throw new Unconvertible(`'${name}' is no name`);
    this.#at += 1;
    return name;
  }

  /** Only few methods have a FEEL equivalent. All others are code for a worker. */
  #method(target: string, name: string): string {
    this.#expect('(');
    const args: string[] = [];
    while (!this.#takes(')')) {
      args.push(this.#choice());
      if (this.#next() !== ')') this.#expect(',');
    }
    const [first = ''] = args;
    const isVariable = /^"[A-Za-z_]\w*"$/.test(first);
    if (target === 'execution' && name === 'getVariable' && isVariable) return first.slice(1, -1);
    if (target === 'execution' && name === 'hasVariable' && isVariable) return `is defined(${first.slice(1, -1)})`;
    if (args.length === 0 && (name === 'size' || name === 'isEmpty'))
      return name === 'size' ? `count(${target})` : `(count(${target}) = 0)`;
    if (args.length === 0 && name === 'length') return `string length(${target})`;
    if (args.length === 1 && name === 'equals') return `(${target} = ${first})`;
    if (args.length === 1 && name === 'startsWith') return `starts with(${target}, ${first})`;
    if (args.length === 1 && name === 'endsWith') return `ends with(${target}, ${first})`;
    throw new Unconvertible(`'${target}.${name}(...)' calls code, which only a worker can do`);
  }

  #primary(): string {
    if (this.#takes('(')) {
      const inner = this.#choice();
      this.#expect(')');
      return `(${inner})`;
    }
    const token = this.#next();
    if (/^\d/.test(token)) {
      this.#at += 1;
      return token;
    }
    if (/^["']/.test(token)) {
      this.#at += 1;
      return JSON.stringify(token.slice(1, -1).replace(/\\(.)/g, '$1'));
    }
    const name = this.#name();
    if (this.#next() === '(') throw new Unconvertible(`'${name}(...)' calls code, which only a worker can do`);
    return LOOP_VARIABLES.get(name) ?? name;
  }
}
