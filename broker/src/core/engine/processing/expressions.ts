/**
 * Evaluates texts and FEEL expressions of a model with the variables of a scope, and converts the
 * results into the types that the engine needs.
 */

import { Envelope } from '../../feel/envelope.ts';
import type { Evaluation, Expression, FeelClock, Scope } from '../../feel/expression.ts';
import { toJson } from '../../feel/json.ts';
import { isWhole } from '../../feel/number.ts';
import { asInteger, asNumberText, type FeelValue, feelTypeName, isList, isNumber } from '../../feel/value.ts';
import type { ModelText } from '../../model/executable.ts';
import { isProblem } from '../../protocol/problem.ts';
import type { VariableRow } from '../state/variables.ts';
import { type Failure, failure } from './element-context.ts';
import { isHidden } from './isolation.ts';
import { parsedValueOf } from './parsed-variables.ts';
import type { Processing } from './processing.ts';
import { variableRow } from './variables.ts';

/**
 * The variables that an expression sees: those of `extra` first, then those of the scope and of the
 * scopes around it.
 */
export function scopeOf(p: Processing, scopeKey: number, extra?: ReadonlyMap<string, FeelValue>): Scope {
  return {
    lookup(name) {
      const first = extra?.get(name);
      if (first !== undefined) return first;
      const row = visibleRow(p, scopeKey, name);
      return row === undefined ? undefined : parsedValueOf(row, p.command);
    },
  };
}

function visibleRow(p: Processing, scopeKey: number, name: string): VariableRow | undefined {
  for (let key = scopeKey; key >= 0; key = p.state.elements.flowScopeOf(key)) {
    const row = variableRow(p, key, name);
    if (row !== undefined && !isHidden(p, p.state.elements.get(key), name)) return row;
  }
  return undefined;
}

/** Time, time zone and random numbers for expressions. All of them come from the log. */
export function clockOf(p: Processing): FeelClock {
  return { nowMs: p.nowMs, zone: p.state.partition.timeZone, random: () => p.random() };
}

/** The result of an evaluation, before its type is checked. */
export type Outcome = { readonly value: FeelValue; readonly warnings: readonly string[] } | Failure;

/** Evaluates an expression in a scope. */
export function evaluate(p: Processing, expression: Expression, scope: Scope, clock = clockOf(p)): Outcome {
  const result: Evaluation = expression.evaluate(scope, clock, p.evaluationBudget);
  if (!isProblem(result)) return result;
  return failure('EXTRACT_VALUE_ERROR', `Expected to evaluate the expression '${expression.text}', but it failed: ${result.problem}`);
}

/** Evaluates a text of the model. A fixed text is a string. */
export function evaluateText(p: Processing, text: ModelText, scope: Scope): Outcome {
  return text.kind === 'text' ? { value: text.text, warnings: [] } : evaluate(p, text.expression, scope);
}

/** The failure when a result has the wrong type. */
export function wrongType(
  text: string,
  expected: string,
  outcome: { readonly value: FeelValue; readonly warnings: readonly string[] },
): Failure {
  if (outcome.value instanceof Envelope)
    return failure('EXTRACT_VALUE_ERROR', `Expected to evaluate the expression '${text}', but it failed: ${outcome.value.problem}`);
  const because = outcome.warnings.length === 0 ? '' : ` The evaluation reported the following warnings:\n${outcome.warnings.join('\n')}`;
  return failure(
    'EXTRACT_VALUE_ERROR',
    `Expected result of the expression '${text}' to be ${expected}, but was '${feelTypeName(outcome.value).toUpperCase()}'.${because}`,
  );
}

function sourceOf(text: ModelText): string {
  return text.kind === 'text' ? text.text : text.expression.text;
}

/** Evaluates a text to a string. */
export function stringOf(p: Processing, text: ModelText, scope: Scope): string | Failure {
  if (text.kind === 'text') return text.text;
  const outcome = evaluateText(p, text, scope);
  if (isProblem(outcome)) return outcome;
  return typeof outcome.value === 'string' ? outcome.value.toWellFormed() : wrongType(sourceOf(text), "'STRING'", outcome);
}

/** Evaluates a text to a string, or to undefined if the result is null. */
export function optionalStringOf(p: Processing, text: ModelText, scope: Scope): string | undefined | Failure {
  const outcome = evaluateText(p, text, scope);
  if (isProblem(outcome)) return outcome;
  if (outcome.value === null) return undefined;
  return typeof outcome.value === 'string' ? outcome.value.toWellFormed() : wrongType(sourceOf(text), "'STRING'", outcome);
}

/** Evaluates a text to a whole number. Fractions are cut off. */
export function integerOf(p: Processing, text: ModelText, scope: Scope): number | Failure {
  if (text.kind === 'text') {
    const value = Number(text.text.trim());
    return text.text.trim() !== '' && Number.isSafeInteger(Math.trunc(value))
      ? Math.trunc(value)
      : failure('EXTRACT_VALUE_ERROR', `Expected '${text.text}' to be a number, but it is none`);
  }
  const outcome = evaluateText(p, text, scope);
  if (isProblem(outcome)) return outcome;
  const value = asInteger(outcome.value);
  return value === undefined ? wrongType(sourceOf(text), "'NUMBER'", outcome) : Number(value);
}

/** Evaluates a condition. Null is a failure. */
export function booleanOf(p: Processing, expression: Expression, scope: Scope): boolean | Failure {
  const outcome = evaluate(p, expression, scope);
  if (isProblem(outcome)) return outcome;
  return typeof outcome.value === 'boolean' ? outcome.value : wrongType(expression.text, "'BOOLEAN'", outcome);
}

/** Evaluates an expression to a list. */
export function listOf(p: Processing, expression: Expression, scope: Scope, clock?: FeelClock): readonly FeelValue[] | Failure {
  const outcome = evaluate(p, expression, scope, clock);
  if (isProblem(outcome)) return outcome;
  return isList(outcome.value) ? outcome.value : wrongType(expression.text, "'ARRAY'", outcome);
}

/** The last list of an expression in a scope, and the variables that it was computed from. */
interface CachedList {
  readonly rows: readonly (VariableRow | undefined)[];
  readonly list: readonly FeelValue[];
}

/** Most scopes for which the list of an expression is cached. Beyond that the oldest one is removed. */
const KEPT_LISTS_MAX = 100;
const cachedLists = new WeakMap<Expression, Map<number, CachedList>>();

/**
 * Does the same as {@link listOf} for a loop, which needs its list in every round. The list is
 * computed again only when a variable that it reads has changed, or when it depends on time or
 * random numbers.
 */
export function cachedListOf(p: Processing, expression: Expression, scopeKey: number): readonly FeelValue[] | Failure {
  const kept = cachedLists.get(expression) ?? new Map<number, CachedList>();
  const rows = [...expression.names].map((name) => visibleRow(p, scopeKey, name));
  const known = kept.get(scopeKey);
  if (known?.rows.every((row, index) => row === rows[index]) === true) return known.list;
  let isFixed = true;
  const clock = new Proxy(clockOf(p), {
    get(target, member) {
      isFixed = false;
      return Reflect.get(target, member);
    },
  });
  const list = listOf(p, expression, scopeOf(p, scopeKey), clock);
  kept.delete(scopeKey);
  const [first] = kept.keys();
  if (first !== undefined && kept.size >= KEPT_LISTS_MAX) kept.delete(first);
  if (isFixed && !isProblem(list)) kept.set(scopeKey, { rows, list });
  cachedLists.set(expression, kept);
  return list;
}

/** Evaluates a correlation key: a string, or a whole number. Zeebe cuts a fraction off, so that 12.5 takes the message for 12. */
export function correlationKeyOf(p: Processing, expression: Expression, scope: Scope): string | Failure {
  const outcome = evaluate(p, expression, scope);
  if (isProblem(outcome)) return outcome;
  if (typeof outcome.value === 'string') return outcome.value.toWellFormed();
  const number = asNumberText(outcome.value);
  if (isNumber(outcome.value) && !isWhole(outcome.value))
    return failure(
      'EXTRACT_VALUE_ERROR',
      `Expected the correlation key '${expression.text}' to be a string or a whole number, but it is ${number}: convert it with string()`,
    );
  if (number !== undefined) return String(asInteger(outcome.value));
  return wrongType(expression.text, "either 'STRING' or 'NUMBER'", outcome);
}

/** Evaluates an expression to JSON. */
export function jsonOf(p: Processing, expression: Expression, scope: Scope): string | Failure {
  const outcome = evaluate(p, expression, scope);
  return isProblem(outcome) ? outcome : toJson(outcome.value);
}
