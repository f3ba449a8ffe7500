/** Internal: lets HTTP tasks evaluate FEEL as the broker does. It may change in any release. */
import { compileExpression } from './core/feel/expression.ts';
import { fromJson, toJson } from './core/feel/json.ts';
import { contextOf, type FeelFunction, type FeelValue, isContext } from './core/feel/value.ts';
import { isProblem } from './core/protocol/problem.ts';

export { syntaxTreeOf as parseFeel } from './core/feel/expression.ts';
export type { Node as FeelNode } from './core/feel/node.ts';

/**
 * A function that returns a context: the entries of `constants`, and its arguments under the names of their parameters. A call may
 * leave out all arguments but the first.
 */
export interface ContextFunction {
  readonly parameters: readonly string[];
  readonly constants: Readonly<Record<string, string>>;
}

/** A compiled expression. */
export interface FeelExpression {
  /** The variables that it may read. */
  readonly names: ReadonlySet<string>;
  /**
   * Takes the variables as a JSON object, and returns the value as JSON or why there is none. Warnings explain nulls. `now()` is in
   * UTC. The limits of the broker's expressions apply.
   */
  evaluate(variablesJson: string): { readonly json: string; readonly warnings: readonly string[] } | { readonly problem: string };
}

/** Compiles an expression, with or without a leading `=`. Returns a problem if it is not valid. */
export function compileFeel(
  text: string,
  functions: Readonly<Record<string, ContextFunction>> = {},
): FeelExpression | { readonly problem: string } {
  const values = new Map(Object.entries(functions).map(([name, one]) => [name, functionValue(one)]));
  const declarations = { functions: new Set(values.keys()), spacedNames: new Set<string>(), types: new Map() };
  const expression = compileExpression(text.replace(/^\s*=/, ''), declarations);
  if (isProblem(expression)) return expression;
  return {
    names: expression.names,
    evaluate(variablesJson) {
      const variables = fromJson(variablesJson);
      if (!isContext(variables)) return { problem: 'Expected the variables as a JSON object, but they are none, or nested too deeply' };
      const scope = { lookup: (name: string) => values.get(name) ?? variables.get(name) };
      const result = expression.evaluate(scope, { nowMs: Date.now(), zone: 'Z', random: Math.random });
      return isProblem(result) ? { problem: result.problem } : { json: toJson(result.value), warnings: result.warnings };
    },
  };
}

function functionValue({ parameters, constants }: ContextFunction): FeelFunction {
  return {
    kind: 'function',
    parameters,
    optional: parameters.length - 1,
    invoke: (values) =>
      contextOf(
        new Map<string, FeelValue>([...Object.entries(constants), ...parameters.map((name, at) => [name, values[at] ?? null] as const)]),
      ),
  };
}
