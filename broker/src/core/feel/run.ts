/**
 * The state of one evaluation of a FEEL expression: its clock, its warnings and its budget. The budget counts *steps*, which bound the
 * time, and *levels*, which bound the stack depth. The errors and the scopes of an evaluation are here, too.
 */
import { EVALUATION_STEPS_MAX, LEVELS_MAX, LIST_ITEMS_MAX, STRING_LENGTH_MAX, WARNINGS_MAX } from './limits.ts';
import type { Node } from './node.ts';
import type { FeelValue } from './value.ts';

/** Gives an expression its variables. */
export interface Scope {
  /** The variable, or undefined if there is none of that name. */
  lookup(name: string): FeelValue | undefined;
}

/**
 * Time, time zone and random numbers of an evaluation. They are arguments, so an evaluation can be
 * repeated.
 */
export interface FeelClock {
  /** Milliseconds since 1970-01-01T00:00Z. */
  readonly nowMs: number;
  /** A zone name or offset for `now()` and `today()`. */
  readonly zone: string;
  /** A number from 0 up to but not including 1. */
  random(): number;
}

/** Why an evaluation failed: an error, a failed assertion, or an exceeded limit. */
export type FailureKind = 'error' | 'assert' | 'limit';

/** The kinds of warnings. Each message begins with its kind. */
export type WarningKind =
  | 'NO_VARIABLE_FOUND'
  | 'NO_CONTEXT_ENTRY_FOUND'
  | 'NO_PROPERTY_FOUND'
  | 'NO_FUNCTION_FOUND'
  | 'FUNCTION_INVOCATION_FAILURE'
  | 'NOT_COMPARABLE'
  | 'INVALID_TYPE'
  | 'ASSERT_FAILURE';

/** Ends an evaluation. `Expression.evaluate` catches it and returns the failure. */
export class EvaluationError extends Error {
  readonly kind: FailureKind;

  constructor(kind: FailureKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** The steps that each nested part costs. This bounds the time for a value that contains the same list or context many times. */
const NESTED_STEPS = 1 / 2;

/**
 * The steps and the levels that are left. Evaluations that belong together share one budget, also if one runs inside
 * of another.
 */
export class Budget {
  stepsLeft: number;
  #levelsLeft = LEVELS_MAX;

  constructor(stepsLeft: number) {
    this.stepsLeft = stepsLeft;
  }

  /** Takes steps. Throws if they are used up. */
  step(count = 1): void {
    this.stepsLeft -= count;
    if (this.stepsLeft < 0) {
      throw new EvaluationError('limit', 'Expected the evaluation to end within the steps it is given, but it did not');
    }
  }

  /** Runs a part that takes so many levels while it lasts. Throws if there are not enough. */
  nested<T>(levels: number, part: () => T): T {
    this.step(NESTED_STEPS);
    if (levels > this.#levelsLeft) {
      throw new EvaluationError('limit', `Expected calls and values at most ${LEVELS_MAX} levels inside each other, but there are more`);
    }
    this.#levelsLeft -= levels;
    try {
      return part();
    } finally {
      this.#levelsLeft += levels;
    }
  }
}

/** The state that all parts of one evaluation share. */
export class Run {
  readonly scope: Scope;
  readonly clock: FeelClock;
  readonly warnings: string[] = [];
  readonly budget: Budget;

  constructor(scope: Scope, clock: FeelClock, budget = new Budget(EVALUATION_STEPS_MAX)) {
    this.scope = scope;
    this.clock = clock;
    this.budget = budget;
  }

  /** Adds a warning that says why a result is null. Returns null. */
  warn(kind: WarningKind, message: string): null {
    if (this.warnings.length < WARNINGS_MAX) this.warnings.push(`[${kind}] ${message}`);
    return null;
  }

  /** Evaluates a part and removes its warnings. */
  withoutWarnings<T>(part: () => T): T {
    const kept = this.warnings.length;
    const result = part();
    this.warnings.length = Math.min(this.warnings.length, kept);
    return result;
  }

  /** Takes steps from the budget. Throws if it is used up. */
  step(count?: number): void {
    this.budget.step(count);
  }

  /** Ends the evaluation with an error. */
  fail(message: string): never {
    throw new EvaluationError('error', message);
  }

  /** Checks the size of a new list and takes one step for each item. */
  checkItems(count: number): void {
    if (count > LIST_ITEMS_MAX) {
      throw new EvaluationError('limit', `Expected a list of at most ${LIST_ITEMS_MAX} items, but it would have ${count}`);
    }
    this.step(count);
  }

  /** Checks the length of a new text and takes one step for each 64 characters. */
  checkLength(length: number): void {
    if (length > STRING_LENGTH_MAX) {
      throw new EvaluationError('limit', `Expected a text of at most ${STRING_LENGTH_MAX} characters, but it would have ${length}`);
    }
    if (length > 64) this.step(length >> 6);
  }
}

/** The names that are visible in one part of an expression. */
export interface Env {
  readonly run: Run;
  /** The value of a name, or undefined if there is none. */
  find(name: string): FeelValue | undefined;
}

/** A compiled part of an expression. */
export type Code = (env: Env) => FeelValue;

/** The outermost environment: the variables of the scope. */
export class ScopeEnv implements Env {
  readonly run: Run;

  constructor(run: Run) {
    this.run = run;
  }

  find(name: string): FeelValue | undefined {
    return this.run.scope.lookup(name);
  }
}

/** An environment with one more name. */
export class NameEnv implements Env {
  readonly run: Run;
  readonly #outer: Env;
  readonly #name: string;
  readonly #value: FeelValue;

  constructor(outer: Env, name: string, value: FeelValue) {
    this.run = outer.run;
    this.#outer = outer;
    this.#name = name;
    this.#value = value;
  }

  find(name: string): FeelValue | undefined {
    return name === this.#name ? this.#value : this.#outer.find(name);
  }
}

/** An environment with more names. The table may still grow while it is used. */
export class TableEnv implements Env {
  readonly run: Run;
  readonly #outer: Env;
  readonly #table: ReadonlyMap<string, FeelValue>;

  constructor(outer: Env, table: ReadonlyMap<string, FeelValue>) {
    this.run = outer.run;
    this.#outer = outer;
    this.#table = table;
  }

  find(name: string): FeelValue | undefined {
    const value = this.#table.get(name);
    return value === undefined ? this.#outer.find(name) : value;
  }
}

/** Compiles one part of an expression. */
export type CompilePart = (node: Node) => Code;
