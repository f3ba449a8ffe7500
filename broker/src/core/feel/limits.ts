/** Limits of FEEL, the expression language. Each value that an expression can make large has its limit here. */

/** Longest expression text that is compiled, in UTF-16 units. */
export const EXPRESSION_LENGTH_MAX = 65_536;

/**
 * Deepest nesting of an expression, in levels. The parser is recursive, so more could use up the
 * stack.
 */
export const EXPRESSION_DEPTH_MAX = 200;

/**
 * Most operations inside each other, in levels. Chains such as `a + b + c` count, too. The compiler is recursive.
 */
export const EXPRESSION_HEIGHT_MAX = 1_000;

/** Most steps (operations, iterations, calls) one evaluation may take. */
export const EVALUATION_STEPS_MAX = 1_000_000;

/**
 * The limit on stack depth for nested evaluations, in abstract levels. An operator takes one level, a call or a loop a few more
 * (levels.ts), and a function the levels of its body. A level needs at most 250 bytes of stack, so the limit is half of Node's smallest
 * stack. A real stack overflow must never decide the result, because it comes at different depths on different replicas.
 */
export const LEVELS_MAX = 2_000;

/** Most items a list made by an expression may have, in items. */
export const LIST_ITEMS_MAX = 1_000_000;

/** Longest text an expression may make, in UTF-16 units. */
export const STRING_LENGTH_MAX = 8_000_000;

/**
 * Longest JSON text of a result, of the variables of one mapping, or of a collected list, in UTF-16
 * units. Each of them is written into one record.
 */
export const JSON_LENGTH_MAX = 10_000_000;

/** Most warnings kept of one evaluation; later ones are dropped. */
export const WARNINGS_MAX = 50;

/** Longest text of a value inside a warning, in UTF-16 units. */
export const WARNING_VALUE_LENGTH_MAX = 200;

/** Longest regular expression that is compiled, in UTF-16 units. */
export const PATTERN_LENGTH_MAX = 1_000;

/**
 * Largest exponent of `**` computed exactly; above it the result is taken from binary floating
 * point.
 */
export const EXPONENT_MAX = 999_999_999;

/**
 * Most decimal places of a number, and most zeros before its point (the limit of DMN). Without it,
 * `10**999999999 > 1` would compute a billion digits.
 */
export const SCALE_MAX = 6_176;

/** Deepest nesting of a JSON text that is read or written, in levels. */
export const JSON_DEPTH_MAX = 500;
