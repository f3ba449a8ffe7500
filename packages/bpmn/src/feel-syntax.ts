/**
 * Guesses whether a string is a FEEL expression, for builder options that take either a variable's name or an expression. It recognizes
 * only the common forms. The broker has the full grammar.
 */

/** Keywords that must occur equally often in a valid expression, such as `if` and `then`. */
const PAIRS = [
  [['if'], ['then']],
  [['then'], ['else']],
  [['for'], ['return']],
  [['some', 'every'], ['satisfies']],
];
const PREFIXES = ['if', 'for', 'some', 'every'];
const INFIXES = ['then', 'else', 'and', 'or', 'in', 'return', 'satisfies'];

/** The words that need backticks as names. */
export const KEYWORDS = [...PREFIXES, ...INFIXES, 'function', 'between', 'instance', 'of'];

const TOKEN = /(@?"(?:[^"\\]|\\.)*"|\d+(?:\.\d+)?)|(`[^`]*`|[\p{L}_$][\p{L}\p{N}_$]*)|(\*\*|[<>!]=|[+*/<>=])|\S/gsu;

/** One character for each token: `n` a name, `v` another value, `o` an operator, `p` a prefix, or the punctuation itself. */
function kindOf([token, value, name, operator]: RegExpExecArray): string {
  if (value) return 'v';
  if (operator || INFIXES.includes(token)) return 'o';
  if (name) return PREFIXES.includes(token) ? 'p' : 'n';
  return '-.,:()[]{}'.includes(token) ? token : '?';
}

/** A value with its paths, calls and filters. R and S stand for round and square brackets with a valid content. */
const OPERAND = '[-p]*(?:n+R|[nvRS])(?:\\.n|S)*';
const CHAIN = `${OPERAND}(?:[o-]${OPERAND})*`;
const WHOLE = new RegExp(`^${CHAIN}$`);

/** What each kind of brackets may hold, and what they then stand for. */
const GROUPS: readonly (readonly [RegExp, string])[] = [
  [new RegExp(`(?<=n)\\(\\)|\\(${CHAIN}\\)|(?<=n)\\((?:n+:)?${CHAIN}(?:,(?:n+:)?${CHAIN})*\\)`, 'g'), 'R'],
  [new RegExp(`\\[${CHAIN}(?:(?:,|\\.\\.)${CHAIN})*\\]`, 'g'), 'S'],
  [new RegExp(`(?<![nvRS])\\[\\]|\\{(?:[nv]:${CHAIN}(?:,[nv]:${CHAIN})*)?\\}`, 'g'), 'v'],
];

/** Whether values, operators and brackets follow each other as in FEEL. It says no to rare forms, such as open ranges. */
export function isSurelyFeel(text: string): boolean {
  const tokens = [...text.matchAll(TOKEN)];
  const count = (words: readonly string[] = []) => tokens.filter(([token]) => words.includes(token)).length;
  let shape = tokens.map(kindOf).join('');
  for (let before = ''; shape !== before;) {
    before = shape;
    for (const [pattern, kind] of GROUPS) shape = shape.replace(pattern, kind);
  }
  return WHOLE.test(shape) && PAIRS.every(([first, second]) => count(first) === count(second));
}
