/**
 * Evaluates the FEEL of forms with the broker's engine, so that an expression has the same value in a form as in a process.
 * The build gives these functions to form-js in place of feelin's, which calculate in binary floating point and sort numbers as text.
 */
import { compileExpression } from '../../../../broker/src/core/feel/expression.ts';
import { fromJson, toJson } from '../../../../broker/src/core/feel/json.ts';
import type { FeelValue } from '../../../../broker/src/core/feel/value.ts';
import { formatOffset } from '../../../../broker/src/core/feel/zone.ts';
import { isProblem } from '../../../../broker/src/core/protocol/problem.ts';

/** Returns the value as JSON data. `now()` and `today()` use the browser's time zone. Throws if the expression is invalid or fails. */
export function evaluate(text: string, context: Readonly<Record<string, unknown>> = {}): { readonly value: unknown } {
  const spacedNames = new Set(Object.keys(context).filter((name) => name.includes(' ')));
  const expression = compileExpression(text, { functions: new Set(), spacedNames, types: new Map() });
  if (isProblem(expression)) throw new Error(expression.problem);
  const lookup = (name: string): FeelValue | undefined =>
    Object.hasOwn(context, name) ? fromJson(JSON.stringify(context[name] ?? null)) : undefined;
  // An offset, because the name of a zone would become a part of `now()` that date fields cannot read.
  const zone = formatOffset(-60 * new Date().getTimezoneOffset());
  const result = expression.evaluate({ lookup }, { nowMs: Date.now(), zone, random: Math.random });
  if (isProblem(result)) throw new Error(result.problem);
  return { value: JSON.parse(toJson(result.value)) };
}

/** form-js passes only the conditions that hide a field, which have no input value to test. */
export { evaluate as unaryTest };
