/** Finds the functions that a FEEL expression calls, without evaluating it. */
import { findByNames, findByPosition } from './builtins/registry.ts';
import { childrenOf, declaredNames } from './names.ts';
import type { Arguments, Node } from './node.ts';

/** A call of a function by its name. */
export interface FunctionCall {
  readonly name: string;
  readonly arguments: Arguments;
  /**
   * Whether the function can exist: a built-in function takes these arguments, or the expression or
   * its model declares the name.
   */
  readonly isKnown: boolean;
}

/** The calls in an expression. `functions` are names of the scope that may be functions. */
export function callsOf(root: Node, functions: ReadonlySet<string>): readonly FunctionCall[] {
  const calls: FunctionCall[] = [];
  const visit = (node: Node): void => {
    if (node.type === 'call') calls.push({ name: node.name, arguments: node.arguments, isKnown: isBuiltin(node.name, node.arguments) });
    for (const child of childrenOf(node)) visit(child);
  };
  visit(root);
  if (calls.every(({ isKnown }) => isKnown)) return calls;
  const declared = declaredNames(root);
  return calls.map((call) => (functions.has(call.name) || declared.has(call.name) ? { ...call, isKnown: true } : call));
}

function isBuiltin(name: string, args: Arguments): boolean {
  const found = args.by === 'name' ? findByNames(name, args.names) : findByPosition(name, args.values.length);
  return found !== undefined;
}

/** The warning for a call of a function that does not exist. */
export function unknownFunctionText({ name, arguments: args }: FunctionCall): string {
  const given = args.by === 'name' ? `the arguments ${args.names.join(', ')}` : `${args.values.length} arguments`;
  return `there is no function '${name}' with ${given}: its call gives null`;
}
