/** Reads the tokens of a FEEL expression one after another for the parsers, and reports the first syntax error. */

import type { Token } from './lexer.ts';
import { EXPRESSION_DEPTH_MAX } from './limits.ts';
import type { ComparisonOperator, Node } from './node.ts';

/** Ends the parsing at the first syntax error. `compileExpression` catches it. */
export class FeelSyntaxError extends Error {
  readonly position: number;

  constructor(message: string, position: number) {
    super(message);
    this.position = position;
  }
}

/** The parts of the grammar that parsers in other files call. This avoids import cycles. */
export interface Grammar {
  /** A whole expression. */
  expression(cursor: Cursor): Node;
  /** An expression without comparisons. */
  sum(cursor: Cursor): Node;
  /** A single value with the paths, filters and calls behind it. */
  operand(cursor: Cursor): Node;
}

/** The position in the tokens. */
export class Cursor {
  readonly text: string;
  readonly #grammar: Grammar;
  readonly #tokens: readonly Token[];
  readonly #end: Token;
  index = 0;
  #depth = 0;
  #parsed: { readonly from: number; readonly to: number; readonly node: Node } | undefined;

  constructor(text: string, tokens: readonly Token[], grammar: Grammar) {
    this.text = text;
    this.#grammar = grammar;
    this.#tokens = tokens;
    this.#end = { kind: 'end', text: '', start: text.length, end: text.length };
  }

  /** The token after `ahead` others. After the last token, this is always the end token. */
  peek(ahead = 0): Token {
    return this.#tokens[this.index + ahead] ?? this.#end;
  }

  next(): Token {
    const token = this.peek();
    this.index++;
    return token;
  }

  /** Whether the next token is this symbol or this unquoted word. */
  at(text: string, ahead = 0): boolean {
    const token = this.peek(ahead);
    return token.text === text && (token.kind === 'mark' || token.kind === 'name');
  }

  /** Takes the symbol or word if it is next. */
  take(text: string): boolean {
    if (!this.at(text)) return false;
    this.index++;
    return true;
  }

  /** Takes the symbol or word, or reports a syntax error. */
  expect(text: string): void {
    if (!this.take(text)) this.stop(`'${text}'`);
  }

  /** Reports a syntax error at the current token. */
  stop(expected: string): never {
    const token = this.peek();
    const found =
      token.kind === 'end' ? 'the expression ended' : `found '${this.text.slice(token.start, Math.min(token.end, token.start + 40))}'`;
    throw new FeelSyntaxError(`Expected ${expected}, but ${found}`, token.start);
  }

  /** Parses a nested part, one level deeper. */
  nested<T>(part: () => T): T {
    if (this.#depth >= EXPRESSION_DEPTH_MAX) {
      throw new FeelSyntaxError(
        `Expected an expression nested at most ${EXPRESSION_DEPTH_MAX} levels deep, but it is deeper`,
        this.peek().start,
      );
    }
    this.#depth++;
    const result = part();
    this.#depth--;
    return result;
  }

  expression(): Node {
    return this.#grammar.expression(this);
  }

  sum(): Node {
    return this.#grammar.sum(this);
  }

  operand(): Node {
    return this.#grammar.operand(this);
  }

  /**
   * Goes back to the beginning of a part that is already parsed. The next operand is this part, so
   * it is not parsed twice.
   */
  resumeFrom(from: number, node: Node): void {
    this.#parsed = { from, to: this.index, node };
    this.index = from;
  }

  /** Takes the part that {@link resumeFrom} has set. */
  takeParsed(): Node | undefined {
    const parsed = this.#parsed;
    if (parsed === undefined || parsed.from !== this.index) return undefined;
    this.#parsed = undefined;
    this.index = parsed.to;
    return parsed.node;
  }

  /** The comparison the next token is, if it is one. */
  comparison(): ComparisonOperator | undefined {
    const token = this.peek();
    if (token.kind !== 'mark') return undefined;
    switch (token.text) {
      case '=':
      case '!=':
      case '<':
      case '<=':
      case '>':
      case '>=':
        return token.text;
      default:
        return undefined;
    }
  }
}
