/**
 * Builds SQL that compares JSON texts by their values. Beside such a column, a row has `plain`, the canonical text if it differs, and
 * `digest`, a hash of an object or a list that ignores member order and number format.
 */
import type { Dialect } from '../dialect.ts';
import { comparedForms, DECIMAL_PLACES_MAX } from '../json-value.ts';
import type { Sql } from '../statements.ts';
import {
  among,
  type FilterContext,
  joined,
  NOTHING,
  not,
  type Operand,
  RANGES,
  type RangeOperator,
  type Result,
  type Test,
  wrapped,
} from './conditions.ts';
import { invalid } from './values.ts';

/** Returns the forms of an operand. A text that is no JSON means the string with these characters. */
export function operandForms(operand: Operand): { readonly plain: string; readonly digest: string | null } {
  const json = isJson(String(operand)) ? String(operand) : JSON.stringify(operand);
  const { plain, digest } = comparedForms(json);
  return { plain: plain ?? json, digest };
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Returns the SQL of an operator on the column `sql`, which has the form `table.column`. */
export function jsonSql(
  { dialect, documents }: FilterContext,
  name: string,
  sql: string,
  test: Exclude<Test, { operator: '$exists' }>,
): Result {
  const [, table] = /(\w+)\./.exec(sql) ?? [];
  const plain = `coalesce(${table}.plain, ${sql})`;
  if ('values' in test) {
    const forms = test.values.map(operandForms);
    const texts = forms.flatMap((one) => (one.digest === null ? [one.plain] : [...(documents?.spellings.get(one.digest) ?? [])]));
    const digests = forms.flatMap(({ digest }) => digest ?? []);
    const isAmong = joined('OR', [among(dialect, plain, texts), among(dialect, `${table}.digest`, digests)]);
    return test.operator === '$in' ? isAmong : not(isAmong);
  }
  if (test.operator === '$like') return joined('OR', [dialect.like(sql, test.text), dialect.like(`${table}.plain`, test.text)]);
  const bound = isJson(test.text) ? operandForms(test.text).plain : '';
  if (bound.startsWith('"')) {
    const text = `(substr(${plain}, 1, 1) = '"' AND substr(${plain}, 2, length(${plain}) - 2) ${RANGES[test.operator]} ?)`;
    return { text, parameters: [bound.slice(1, -1)] };
  }
  if (/^-?[\d.]+$/.test(bound)) return numberRange(dialect, plain, test.operator, bound);
  return invalid(
    `${name} ${test.operator} is '${test.text}': use a number with an exponent of at most ${DECIMAL_PLACES_MAX}, or a string in double quotes`,
  );
}

/**
 * Compares plain decimal numbers digit by digit, because SQLite has no exact type for them: first the sign, then the
 * length of the whole part, then the text.
 */
function numberRange({ indexOf }: Dialect, plain: string, operator: RangeOperator, bound: string): Result {
  const isNegative = bound.startsWith('-');
  const isUp = operator.startsWith('$gt');
  const first = `substr(${plain}, 1, 1)`;
  const [negative, positive] = [`${first} = '-'`, `${first} BETWEEN '0' AND '9'`];
  // Among negative numbers, more digits mean less.
  const symbol = isUp === isNegative ? '<' : '>';
  const point = `${indexOf}(${plain} || '.', '.')`;
  const place = `${bound}.`.indexOf('.') + 1;
  const digits: Sql = {
    text: `${point} ${symbol} ? OR (${point} = ? AND ${plain} ${symbol}${operator.endsWith('e') ? '=' : ''} ?)`,
    parameters: [place, place, bound],
  };
  const sameSign = wrapped(`(${isNegative ? negative : positive} AND (`, digits, '))');
  return joined('OR', [sameSign, isUp === isNegative ? { text: isNegative ? positive : negative, parameters: [] } : NOTHING]);
}
