/**
 * Builds the SQL that selects instances and user tasks by their variables. A variable can be in three places: its own row, a pack (one row
 * for several variables of an ended instance), or a document (the whole input or result of an enqueued job as one row). A value's "plain"
 * form is its canonical JSON text.
 */

import { isProblem } from '../../../../core/protocol/problem.ts';
import { INDEXED_CHARACTERS, indexedPart, wholeValueSql } from '../long-values.ts';
import type { QueryProblem, VariableFilter } from '../queries.ts';
import { DOCUMENT_VARIABLES } from '../run-documents.ts';
import { query, type Sql, type Statements } from '../statements.ts';
import { PACKED_VALUES, PACKED_VARIABLES } from '../variable-packs.ts';
import {
  type DocumentMatches,
  type FilterContext,
  isObject,
  joined,
  type LooseFilter,
  not,
  type Result,
  type Test,
  testsOf,
  within,
} from './conditions.ts';
import { jsonSql, operandForms } from './json-sql.ts';
import { invalid } from './values.ts';

/** A value with so many matches is tested instance by instance, and not looked up in the index of values. */
export const FREQUENT_MATCHES = 100_000;
/** Fields of filters that have conditions on variables. */
export const VARIABLE_FIELDS: readonly string[] = ['variables', 'processInstanceVariables', 'localVariables'];
const NAME = 'variables.value';

/** `owner`: SQL for the key of the instance or scope whose variables are meant. `column`: the variables' column with that key. */
export function variablesSql(context: FilterContext, owner: string, column: 'instance' | 'scope', filters: unknown): Result[] {
  if (filters === undefined) return [];
  if (!Array.isArray(filters) || !filters.every(isVariableFilter))
    return [invalid('the variables of a filter are not a list of names and values: use [{"name": "total", "value": "12"}]')];
  // The scope of a packed variable is its instance, never a task.
  const withPacks = context.hasPacks && column === 'instance';
  const tables = ['variable', ...(withPacks ? [PACKED_VARIABLES] : []), ...(context.documents ? [DOCUMENT_VARIABLES] : [])];
  return filters.map(({ name, value }) => {
    const tests = testsOf(NAME, value);
    if (isProblem<QueryProblem>(tests)) return tests;
    const equal = equalScalar(tests);
    // Begins with the variables if few have the value, and with the instances if many have it.
    if (equal !== undefined && !context.frequent.has(JSON.stringify([name, equal]))) {
      const { text, parameters } = withValue(column, name, equal, withPacks, context.documents);
      const keys = `SELECT DISTINCT ${column} FROM (${text}) w`;
      return { text: `${owner} IN (${keys})`, parameters, ...(owner === 'x.key' && { keys }) };
    }
    const isNamed = { text: `v.${column} = ${owner} AND v.name = ?`, parameters: [name] };
    const has = (conditions: readonly Result[]): Result =>
      joined(
        'OR',
        tables.map((table) => within(`SELECT 1 FROM ${table} v`, joined('AND', [isNamed, ...conditions]))),
      );
    const onValue = tests.flatMap((test) => (test.operator === '$exists' ? [] : [jsonSql(context, NAME, wholeValueSql('v'), test)]));
    if (!tests.some((test) => test.operator === '$exists' && !test.exists)) return has(onValue);
    return joined('AND', [not(has([])), ...(onValue.length === 0 ? [] : [has(onValue)])]);
  });
}

function isVariableFilter(value: unknown): value is VariableFilter {
  return isObject(value) && typeof value['name'] === 'string' && value['value'] !== undefined && !Array.isArray(value['value']);
}

/** Returns the plain form of the one value that a variable must have. Undefined: the indexes do not help. */
export function equalScalar([test, ...others]: readonly Test[]): string | undefined {
  if (test?.operator !== '$in' || test.values.length > 1 || others.length > 0) return undefined;
  const { plain, digest } = operandForms(test.values[0] ?? null);
  return digest === null ? plain : undefined;
}

/** Selects a column of the variables with a value: those that are spelled plainly, the others, and packed ones. Each has an index. */
function withValue(column: string, name: string, plain: string, withPacks: boolean, documents: DocumentMatches | undefined): Sql {
  const start = indexedPart(plain);
  // The index has short values whole, so the rows are not read.
  const isWhole = start.length < INDEXED_CHARACTERS;
  const select = (form: string, whole: string): string =>
    `SELECT v.${column} FROM variable v WHERE v.name = ? AND substr(v.${form}, 1, ${INDEXED_CHARACTERS}) = ?${isWhole ? '' : ` AND ${whole} = ?`}`;
  const parameters = [name, start.join(''), ...(isWhole ? [] : [plain])];
  const packed = isWhole
    ? `SELECT m.value FROM ${PACKED_VALUES} WHERE w.name = ? AND w.start = ?`
    : `SELECT m.value FROM ${PACKED_VALUES} CROSS JOIN ${PACKED_VARIABLES} v
      WHERE w.name = ? AND w.start = ? AND v.instance = m.value AND v.name = w.name AND v.value = ?`;
  const selects = [
    select('value', wholeValueSql('v')),
    `${select('plain', 'v.plain')} AND v.plain IS NOT NULL`,
    ...(withPacks ? [packed] : []),
  ];
  const indexed = { text: selects.join(' UNION ALL '), parameters: selects.flatMap(() => parameters) };
  const found = documents?.instances.get(JSON.stringify([name, plain]));
  if (found === undefined) return indexed;
  return { text: `${indexed.text} UNION ALL SELECT value FROM json_each(?)`, parameters: [...indexed.parameters, found] };
}

/** Returns the variables of a filter, each with its value, that very many instances have. */
export function* frequentValues({ hasPacks, documents }: FilterContext, filter: LooseFilter = {}): Statements<ReadonlySet<string>> {
  const frequent = new Set<string>();
  for (const { name, value } of variableFilters(filter)) {
    const tests = testsOf(NAME, value);
    const equal = isProblem(tests) ? undefined : equalScalar(tests);
    if (equal === undefined) continue;
    if (yield* isFrequent(withValue('instance', name, equal, hasPacks, documents))) frequent.add(JSON.stringify([name, equal]));
  }
  return frequent;
}

/** Whether a SELECT has very many rows. */
export function* isFrequent({ text, parameters }: Sql): Statements<boolean> {
  const [found] = yield query(`SELECT count(*) AS count FROM (${text} LIMIT ${FREQUENT_MATCHES}) found`, parameters);
  return Number(found?.['count']) >= FREQUENT_MATCHES;
}

export function variableFilters(filter: unknown): readonly VariableFilter[] {
  if (!isObject(filter)) return [];
  return Object.entries(filter).flatMap(([name, list]) => {
    if (!Array.isArray(list)) return [];
    return VARIABLE_FIELDS.includes(name) ? list.filter(isVariableFilter) : list.flatMap(variableFilters);
  });
}
