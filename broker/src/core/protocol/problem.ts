/**
 * The one form for "a value, or why there is none": a function returns its value or a {@link
 * Problem}, and callers ask {@link isProblem}.
 */

/**
 * Why something cannot be done, as a value that is returned and not thrown. Kinds of problems
 * extend this with a code of their own, such as the type of a rejection. A function that returns
 * nothing but a possible problem returns `undefined` when all is well.
 */
export interface Problem {
  /**
   * The cause, and the remedy where there is one. The engine writes "Expected ..., but ...", which
   * clients parse.
   */
  readonly problem: string;
}

/**
 * Whether a result is a problem. No other result may have a member `problem`. The compiler knows
 * the kind `P` from the type of the result; name it only where that type is `unknown`.
 */
export function isProblem<P extends Problem = Problem>(result: unknown): result is P {
  // Results have many forms, and `in` takes several times as long to look for a member in them.
  return typeof result === 'object' && result !== null && (result as Partial<Problem>).problem !== undefined;
}
