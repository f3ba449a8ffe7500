/**
 * Narrows a search of variables to the packs that can match. A pack is one row with several variables of an ended instance, whose keys and
 * names are in no index. Each condition here is only implied by a part of the filter, so the filter itself must be applied as well.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { storableJson } from '../../exporters/targets/postgres-json.ts';
import { indexedPart } from '../long-values.ts';
import type { QueryProblem } from '../queries.ts';
import type { Sql, Statements } from '../statements.ts';
import { CHECKED_PACKED_VARIABLES, PACK_SIZE_MAX, PACKED_VALUES, PACKED_VARIABLES } from '../variable-packs.ts';
import { ALL, type FilterSql, joined, type LooseFilter, type Test, testsOf } from './conditions.ts';
import { type NamedField, namedField, type PartitionNumbers, toStored } from './values.ts';
import { equalScalar, isFrequent } from './variable-sql.ts';

const LISTED = 'SELECT value FROM json_each(?)';

/** A table whose rows have several variables each. Its conditions are about the variable `x`, whose row has the key `x.pack`. */
export interface SharedRows {
  /** SQL that stands in for the table `variable`. */
  variables(isChecked: boolean): string;
  /** The rows that can have these keys. */
  withKeys(keys: readonly (string | number)[]): Sql;
  /** The same for a key and all below it, or all above it. */
  from(key: number, isDown: boolean): Sql;
  /** The same for one of some names, with a value that passes the tests. Undefined: all rows are read. */
  withContent(names: readonly (string | number)[] | undefined, tests: readonly Test[]): FilterSql | undefined;
}

export const packRows: SharedRows = {
  variables: (isChecked) => (isChecked ? CHECKED_PACKED_VARIABLES : PACKED_VARIABLES),
  withKeys: (keys) => ({
    text: 'x.pack IN (SELECT m.value - s.slot FROM json_each(?) m CROSS JOIN variable_slot s)',
    parameters: [JSON.stringify(keys)],
  }),
  from: (key, isDown) => (isDown ? { text: 'x.pack <= ?', parameters: [key] } : { text: 'x.pack > ?', parameters: [key - PACK_SIZE_MAX] }),
  withContent: (names, tests) => names && withNames(names, equalScalar(tests)),
};

/** Returns the condition for the rows that can match a valid filter of variables. */
export function* rowsOfFilter(rows: SharedRows, numbers: PartitionNumbers, filter: LooseFilter = {}): Statements<Sql> {
  const bounds = testsOn(filter, 'variableKey').flatMap((test) =>
    'text' in test && test.operator !== '$like'
      ? rows.from(Number(stored(numbers, 'variableKey', [test.text])[0]), test.operator.startsWith('$lt'))
      : [],
  );
  // Try keys first: they lead to fewer packs than names do, and need no count of matches.
  const lead = (yield* leadOf(rows, numbers, filter, false)) ?? (yield* leadOf(rows, numbers, filter, true));
  return joined('AND', [lead ?? ALL, ...bounds]);
}

/** Returns the condition that leads to the candidate rows through an index. Undefined: no index helps. */
function* leadOf(rows: SharedRows, numbers: PartitionNumbers, filter: LooseFilter, usesNames: boolean): Statements<Sql | undefined> {
  const listed = (name: string): readonly (string | number)[] | undefined =>
    testsOn(filter, name).flatMap((test) => (test.operator === '$in' ? [stored(numbers, name, test.values)] : []))[0];
  const [keys, instances, names] = [listed('variableKey'), listed('processInstanceKey') ?? listed('scopeKey'), listed('name')];
  if (keys !== undefined) return rows.withKeys(keys);
  if (instances !== undefined) return { text: `x.instance IN (${LISTED})`, parameters: [JSON.stringify(instances)] };
  const { $and = [], $or = [] } = filter as { readonly $and?: readonly LooseFilter[]; readonly $or?: readonly LooseFilter[] };
  let lead = usesNames ? rows.withContent(names, testsOn(filter, 'value')) : undefined;
  // So many instances match that it costs less to read the rows in their order.
  if (lead?.keys !== undefined && (yield* isFrequent({ ...lead, text: lead.keys }))) lead = undefined;
  for (const part of $and) lead ??= yield* leadOf(rows, numbers, part, usesNames);
  if (lead !== undefined || $or.length === 0) return lead;
  const alternatives: Sql[] = [];
  for (const part of $or) {
    const one = yield* leadOf(rows, numbers, part, usesNames);
    if (one === undefined) return undefined;
    alternatives.push(one);
  }
  return joined('OR', alternatives);
}

function withNames(names: readonly (string | number)[], value: string | undefined): FilterSql {
  const text = `SELECT m.value FROM ${PACKED_VALUES} WHERE w.name IN (${LISTED})${value === undefined ? '' : ' AND w.start = ?'}`;
  const parameters = [storableJson(JSON.stringify(names)), ...(value === undefined ? [] : [indexedPart(value).join('')])];
  return { text: `x.instance IN (${text})`, parameters, keys: text };
}

export function testsOn(filter: LooseFilter, name: string): readonly Test[] {
  const tests = filter[name] === undefined ? [] : testsOf(name, filter[name]);
  return isProblem<QueryProblem>(tests) ? [] : tests;
}

/** These fields are never null, so null selects nothing. */
function stored(numbers: PartitionNumbers, name: string, values: readonly unknown[]): readonly (string | number)[] {
  const field = namedField('variables', name) as NamedField;
  return values.flatMap((value) => (value === null ? [] : (toStored(field, value, numbers) as string | number)));
}
