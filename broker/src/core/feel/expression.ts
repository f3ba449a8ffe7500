/**
 * Compiles and evaluates FEEL expressions. Time and random numbers come from the clock, so an
 * evaluation can be repeated.
 */
import { isProblem, type Problem } from '../protocol/problem.ts';
import { callsOf, type FunctionCall } from './calls.ts';
import { compileNode } from './compiler.ts';
import { Cursor, FeelSyntaxError, type Grammar } from './cursor.ts';
import { jsonLength } from './json.ts';
import { levelsOf } from './levels.ts';
import { joinSpacedNames, tokenize } from './lexer.ts';
import { EXPRESSION_HEIGHT_MAX, EXPRESSION_LENGTH_MAX, JSON_LENGTH_MAX } from './limits.ts';
import { isDeeperThan, namesOf } from './names.ts';
import type { Node } from './node.ts';
import { parseExpression, parseSum } from './parser.ts';
import { parseOperand } from './parser-operand.ts';
import { parseUnaryTests } from './parser-test.ts';
import { pathsOf } from './paths.ts';
import { Budget, type Code, EvaluationError, type FailureKind, type FeelClock, Run, type Scope, ScopeEnv } from './run.ts';
import type { NamedTypes } from './type.ts';
import type { FeelValue } from './value.ts';

export type { FunctionCall } from './calls.ts';
export type { FeelClock, Scope } from './run.ts';

/** A compiled expression. It can be evaluated any number of times. Users get it in the models of `@millrace/broker/model`. */
export interface Expression {
  /** The text it was compiled from. */
  readonly text: string;
  /** The variables it may read. */
  readonly names: ReadonlySet<string>;
  /** Every call of a function by its name, in no particular order. */
  readonly calls: readonly FunctionCall[];
  /**
   * Computes the value; never throws. Without a budget it may take `EVALUATION_STEPS_MAX` steps.
   */
  evaluate(scope: Scope, clock: FeelClock, budget?: Budget | Pick<Budget, 'stepsLeft'>): Evaluation;
}

/**
 * The value, with a warning for each null that an error has caused; or the failure: an error, a
 * failed assertion, or an exceeded limit of limits.ts.
 */
export type Evaluation = { readonly ok: true; readonly value: FeelValue; readonly warnings: readonly string[] } | EvaluationFailure;

/** Why an evaluation has no value. */
export interface EvaluationFailure extends Problem {
  readonly ok: false;
  readonly kind: FailureKind;
}

const grammar: Grammar = { expression: parseExpression, sum: parseSum, operand: parseOperand };

/** What a model declares for its expressions. */
export interface Declarations {
  /** Names of the scope that may be functions. */
  readonly functions: ReadonlySet<string>;
  /** Names of several words that need no backticks. */
  readonly spacedNames: ReadonlySet<string>;
  /** Types of the model, for `instance of` and parameters. */
  readonly types: NamedTypes;
}

const NO_DECLARATIONS: Declarations = { functions: new Set(), spacedNames: new Set(), types: new Map() };

/**
 * Compiles an expression. The text has no leading `=` and at most {@link EXPRESSION_LENGTH_MAX}
 * UTF-16 units.
 */
export function compileExpression(text: string, declarations: Declarations = NO_DECLARATIONS): Expression | Problem {
  return compile(text, parseExpression, declarations);
}

/**
 * Compiles an input entry of a decision table; the input value is the variable `?` of the scope.
 */
export function compileUnaryTests(text: string, declarations: Declarations = NO_DECLARATIONS): Expression | Problem {
  return compile(text, parseUnaryTests, declarations);
}

/**
 * The variables and their members that an expression of a BPMN file may read. It parses the text again, because only the description of an
 * incident needs this, which is too rare to keep every syntax tree in memory.
 */
export function readPaths({ text }: Expression): readonly (readonly string[])[] {
  const node = syntaxTreeOf(text);
  return node === undefined ? [] : pathsOf(node);
}

/** Parses an expression of a BPMN file, without its leading `=`. Undefined if it is not valid. */
export function syntaxTreeOf(text: string): Node | undefined {
  const tokens = tokenize(text);
  if (isProblem(tokens)) return undefined;
  try {
    const cursor = new Cursor(text, joinSpacedNames(tokens, NO_DECLARATIONS.spacedNames), grammar);
    const node = parseExpression(cursor);
    return cursor.peek().kind === 'end' ? node : undefined;
  } catch (error) {
    if (error instanceof FeelSyntaxError) return undefined;
    throw error;
  }
}

function compile(text: string, parse: (cursor: Cursor) => Node, declarations: Declarations): Expression | Problem {
  if (text.length > EXPRESSION_LENGTH_MAX) {
    return { problem: `Expected an expression of at most ${EXPRESSION_LENGTH_MAX} characters, but it has ${text.length}` };
  }
  const tokens = tokenize(text);
  if (isProblem(tokens)) {
    const found = text.slice(tokens.position, tokens.position + 20);
    return { problem: `Expected ${tokens.problem}, but found '${found}'${place(text, tokens.position)}` };
  }
  try {
    const cursor = new Cursor(text, joinSpacedNames(tokens, declarations.spacedNames), grammar);
    const node = parse(cursor);
    if (cursor.peek().kind !== 'end') cursor.stop('an operator or the end of the expression');
    if (isDeeperThan(node, EXPRESSION_HEIGHT_MAX)) {
      return { problem: `Expected an expression of at most ${EXPRESSION_HEIGHT_MAX} operations inside each other, but it has more` };
    }
    return expressionOf(text, node, declarations);
  } catch (error) {
    if (error instanceof FeelSyntaxError) return { problem: error.message + place(text, error.position) };
    throw error;
  }
}

function place(text: string, position: number): string {
  const before = text.slice(0, position).split('\n');
  return `, at line ${before.length}, column ${(before.at(-1) ?? '').length + 1}`;
}

function expressionOf(text: string, node: Node, { functions, types }: Declarations): Expression {
  const code = compileNode(node, functions, types);
  const levels = levelsOf(node);
  return {
    text,
    names: namesOf(node),
    calls: callsOf(node, functions),
    evaluate(scope, clock, given) {
      if (given === undefined || given instanceof Budget) return evaluate(code, levels, new Run(scope, clock, given));
      // Users pass a plain object, because the class is not public.
      const budget = new Budget(given.stepsLeft);
      const evaluation = evaluate(code, levels, new Run(scope, clock, budget));
      given.stepsLeft = budget.stepsLeft;
      return evaluation;
    },
  };
}

function evaluate(code: Code, levels: number, run: Run): Evaluation {
  try {
    const value = run.budget.nested(levels, () => code(new ScopeEnv(run)));
    if ((typeof value === 'object' || typeof value === 'string') && jsonLength(value, JSON_LENGTH_MAX) > JSON_LENGTH_MAX) {
      const problem = `Expected a result of at most ${JSON_LENGTH_MAX} characters as JSON, but it has more`;
      return failed('limit', problem);
    }
    return { ok: true, value, warnings: run.warnings };
  } catch (error) {
    if (error instanceof EvaluationError) return failed(error.kind, error.message);
    throw error;
  }
}

function failed(kind: FailureKind, problem: string): EvaluationFailure {
  return { ok: false, kind, problem };
}
