/** What all parts of a filter's SQL have in common: their context, their operators, and how they are joined. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { storableJson } from '../../exporters/targets/postgres-json.ts';
import type { CollectionName } from '../collections.ts';
import type { Dialect } from '../dialect.ts';
import type { QueryProblem } from '../queries.ts';
import type { Sql } from '../statements.ts';
import { invalid, type PartitionNumbers } from './values.ts';

/** What conditions depend on. */
export interface FilterContext {
  readonly collection: CollectionName;
  readonly numbers: PartitionNumbers;
  readonly dialect: Dialect;
  /** The variables of the filter (JSON of name and value) that very many instances have. These are not looked up by the index of values. */
  readonly frequent: ReadonlySet<string>;
  /** Whether several variables of an ended instance may share one row (a pack), so that those rows must be searched too. */
  readonly hasPacks: boolean;
  /**
   * What the filter matches in documents: inputs and results of enqueued jobs that are stored as one row. Absent: they are not searched.
   */
  readonly documents?: DocumentMatches | undefined;
}

/** The result of searching those documents once, before the filter's SQL is built. */
export interface DocumentMatches {
  /** JSON lists of instance keys, by the JSON of a variable's name and scalar value. The list of a very frequent value is incomplete. */
  readonly instances: ReadonlyMap<string, string>;
  /** For each object or list of the filter, by its digest: the stored JSON texts that equal it. */
  readonly spellings: ReadonlyMap<string | null, ReadonlySet<string>>;
}

/** The condition of a filter. */
export interface FilterSql extends Sql {
  /** A SELECT of the keys of all matching rows, if there is one that does not read them. It has the same parameters. */
  readonly keys?: string;
}

export type Result = FilterSql | QueryProblem;
/** A filter as it comes from outside: its members are not checked yet. */
export type LooseFilter = Readonly<Record<string, unknown>>;

export type Operand = string | number | boolean | null;
export type RangeOperator = keyof typeof RANGES;

/** One operator with its operand. `$eq` is an `$in` with one value, and `$neq` a `$notIn`. */
export type Test =
  | { readonly operator: '$in' | '$notIn'; readonly values: readonly Operand[] }
  | { readonly operator: '$exists'; readonly exists: boolean }
  | { readonly operator: '$like' | RangeOperator; readonly text: string };

export const ALL: Sql = { text: 'TRUE', parameters: [] };
export const NOTHING: Sql = { text: 'FALSE', parameters: [] };
export const RANGES = { $gt: '>', $gte: '>=', $lt: '<', $lte: '<=' } as const;

/** A longer list is one parameter: their number is limited, and each length would be another statement. */
const LISTED_MAX = 4;
/** More conditions are joined as a tree, because SQLite limits the depth of an expression to 1,000. */
const CHAIN_MAX = 16;

export function isObject(value: unknown): value is LooseFilter {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Reads the condition on a field. An empty list is left out: clients send it for what nobody asked. */
export function testsOf(name: string, condition: unknown): readonly Test[] | QueryProblem {
  if (Array.isArray(condition)) return invalid(`${name} is compared with a list: use {"$in": [...]}`);
  const tests: Test[] = [];
  for (const [operator, operand] of Object.entries(isObject(condition) ? condition : { $eq: condition })) {
    const test = operand === undefined ? undefined : testOf(name, operator, operand);
    if (isProblem<QueryProblem>(test)) return test;
    if (test !== undefined && !('values' in test && test.values.length === 0)) tests.push(test);
  }
  return tests;
}

function testOf(name: string, operator: string, operand: unknown): Test | QueryProblem {
  if (operator === '$in' || operator === '$notIn') {
    if (!Array.isArray(operand)) return invalid(`${name} ${operator} needs a list`);
    return operand.every(isOperand) ? { operator, values: operand } : invalid(`${name} ${operator} has an object or a list: use values`);
  }
  if (!isOperand(operand)) return invalid(`${name} ${operator} is an object or a list: use a value`);
  if (operator === '$eq' || operator === '$neq') return { operator: operator === '$eq' ? '$in' : '$notIn', values: [operand] };
  if (operator === '$exists')
    return typeof operand === 'boolean'
      ? { operator, exists: operand }
      : invalid(`${name} $exists is ${JSON.stringify(operand)}: use true or false`);
  if (operator !== '$like' && !Object.hasOwn(RANGES, operator)) return invalid(`${name} has an unknown operator '${operator}'`);
  if (operand === null) return invalid(`${name} ${operator} is null: use a value`);
  return { operator: operator as '$like' | RangeOperator, text: String(operand) };
}

function isOperand(value: unknown): value is Operand {
  return value === null || ['string', 'number', 'boolean'].includes(typeof value);
}

/** Joins conditions. The first problem wins. */
export function joined(operator: 'AND' | 'OR', parts: readonly Sql[]): FilterSql;
export function joined(operator: 'AND' | 'OR', parts: readonly Result[]): Result;
export function joined(operator: 'AND' | 'OR', parts: readonly Result[]): Result {
  const problem = parts.find((part) => isProblem<QueryProblem>(part));
  if (problem !== undefined) return problem;
  const neutral = operator === 'AND' ? ALL : NOTHING;
  const all = (parts as readonly FilterSql[]).filter((part) => part !== neutral);
  if (all.length <= 1) return all[0] ?? neutral;
  const half = Math.ceil(all.length / 2);
  const chain = all.length > CHAIN_MAX ? [joined(operator, all.slice(0, half)), joined(operator, all.slice(half))] : all;
  return {
    text: `(${chain.map(({ text }) => text).join(` ${operator} `)})`,
    parameters: chain.flatMap(({ parameters }) => parameters),
  };
}

/** Puts text around a condition. */
export function wrapped(before: string, condition: Result, after: string): Result {
  return isProblem<QueryProblem>(condition) ? condition : { text: before + condition.text + after, parameters: condition.parameters };
}

/** Returns the opposite of a condition. It is true, too, where a value is missing. */
export function not(condition: Result): Result {
  return wrapped('((', condition, ') IS NOT TRUE)');
}

/** Returns the condition that a SELECT finds a row that meets a condition. */
export function within(select: string, condition: Result): Result {
  return wrapped(`EXISTS (${select} WHERE `, condition, ')');
}

/** Returns the condition that a column has one of some texts, or of some integers. */
export function among({ items }: Dialect, sql: string, values: readonly (string | number)[]): Sql {
  if (values.length === 0) return NOTHING;
  if (values.length === 1) return { text: `${sql} = ?`, parameters: values };
  if (values.length <= LISTED_MAX) return { text: `${sql} IN (${values.map(() => '?').join(',')})`, parameters: values };
  const item = typeof values[0] === 'number' ? 'CAST(m.value AS BIGINT)' : 'm.value';
  return { text: `${sql} IN (SELECT ${item} FROM ${items('?')})`, parameters: [storableJson(JSON.stringify(values))] };
}
