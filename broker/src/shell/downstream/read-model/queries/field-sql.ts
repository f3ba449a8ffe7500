/** Turns the operators on one field into SQL, for each kind of field. */
import { COUNTER_BITS } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { QueryProblem } from '../queries.ts';
import { JSON_FORMS, REMOTE_KEYS } from './columns.ts';
import {
  among,
  type FilterContext,
  joined,
  NOTHING,
  not,
  RANGES,
  type RangeOperator,
  type Result,
  type Test,
  testsOf,
  within,
} from './conditions.ts';
import { jsonSql } from './json-sql.ts';
import { invalid, type NamedField, ownerOf, paddedKey, toStored } from './values.ts';

/** Returns the SQL of a condition on a field. `sql`: where its value is. */
export function conditionSql(context: FilterContext, field: NamedField, sql: string, condition: unknown): Result {
  if (field.field.kind === 'list') {
    const wanted: readonly unknown[] = Array.isArray(condition) ? condition : [condition];
    if (wanted.some((value) => typeof value !== 'string')) return invalid(`${field.name} is compared with no text: use a list of strings`);
    const items = `SELECT 1 FROM ${context.dialect.items(sql)}`;
    return joined(
      'AND',
      wanted.map((value) => within(items, { text: 'm.value = ?', parameters: [String(value)] })),
    );
  }
  const tests = testsOf(field.name, condition);
  if (isProblem<QueryProblem>(tests)) return tests;
  return joined(
    'AND',
    tests.map((test) => testSql(context, field, sql, test)),
  );
}

/** Returns the SQL of one operator. A missing value equals only null, and is in no range. */
export function testSql(context: FilterContext, field: NamedField, sql: string, test: Test): Result {
  if (test.operator === '$exists') return { text: `(${sql}) IS ${test.exists ? 'NOT ' : ''}NULL`, parameters: [] };
  if (JSON_FORMS.has(field.name)) return jsonSql(context, field.name, sql, test);
  if ('values' in test) {
    const values = test.values.filter((value) => value !== null);
    const isNull = values.length < test.values.length ? { text: `(${sql}) IS NULL`, parameters: [] } : NOTHING;
    const isAmong = joined('OR', [amongSql(context, field, sql, values), isNull]);
    return test.operator === '$in' ? isAmong : not(isAmong);
  }
  const { kind, enumValues } = field.field;
  if (kind === 'flag') return invalid(`${field.name} cannot have the operator '${test.operator}': use true or false`);
  const named =
    kind === 'enum' ? `CASE ${sql} ${enumValues.map((enumValue, index) => `WHEN ${index} THEN '${enumValue}'`).join(' ')} END` : sql;
  return test.operator === '$like' ? likeSql(context, field, named, test.text) : rangeSql(context, field, named, test.operator, test.text);
}

function amongSql({ dialect, numbers }: FilterContext, field: NamedField, sql: string, values: readonly unknown[]): Result {
  const stored = new Set<string | number>();
  for (const value of values) {
    const one = toStored(field, value, numbers);
    if (isProblem<QueryProblem>(one)) return one;
    stored.add(one);
  }
  const { kind } = field.field;
  if (kind !== 'enum' && kind !== 'flag') return among(dialect, sql, [...stored]);
  // These values are written into the SQL, because a partial index is used only for literals.
  const textOf = (one: string | number): string => (kind === 'enum' ? `${sql} = ${one}` : one === 1 ? sql : `NOT (${sql})`);
  return joined(
    'OR',
    [...stored].map((one) => ({ text: textOf(one), parameters: [] })),
  );
}

function likeSql({ dialect, numbers }: FilterContext, field: NamedField, sql: string, pattern: string): Result {
  const { kind } = field.field;
  if (kind === 'date') return invalid(`${field.name} cannot have the operator '$like': use $gte and $lt with dates`);
  if (kind === 'key' && !REMOTE_KEYS.has(field.name))
    return dialect.like(`(${sql} + ${BigInt(ownerOf(field, numbers)) << COUNTER_BITS})`, pattern);
  return dialect.like(sql, kind === 'enum' ? pattern.toUpperCase() : pattern);
}

function rangeSql({ dialect, numbers }: FilterContext, field: NamedField, sql: string, operator: RangeOperator, text: string): Result {
  const stored = toStored(field, text, numbers);
  if (isProblem<QueryProblem>(stored)) return stored;
  const symbol = RANGES[operator];
  if (field.field.kind === 'enum') return { text: `${dialect.bytewise(sql)} ${symbol} ?`, parameters: [text.toUpperCase()] };
  if (REMOTE_KEYS.has(field.name))
    return { text: `${paddedKey(sql)} ${symbol} ${paddedKey('CAST(? AS TEXT)')}`, parameters: [stored, stored] };
  return { text: `${typeof stored === 'string' ? dialect.bytewise(sql) : sql} ${symbol} ?`, parameters: [stored] };
}
