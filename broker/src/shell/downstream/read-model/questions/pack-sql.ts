/**
 * The keys and names of packed variables are in no index. These conditions lead to their packs. Each follows from a part of the
 * question, which must be tested beside it.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { storableJson } from '../../exporters/targets/postgres-json.ts';
import { indexedPart } from '../long-values.ts';
import type { QuestionProblem } from '../questions.ts';
import type { Sql, Statements } from '../statements.ts';
import { PACK_SIZE_MAX, PACKED_VALUES } from '../variable-packs.ts';
import { ALL, joined, type LooseFilter, type Test, testsOf } from './conditions.ts';
import { type NamedField, namedField, type PartitionNumbers, toStored } from './values.ts';
import { equalScalar, isFrequent } from './variable-sql.ts';

const LISTED = 'SELECT value FROM json_each(?)';

/** Returns the condition for the packs that can have these keys. */
export function packsWithKeys(keys: readonly (string | number)[]): Sql {
  return {
    text: 'x.pack IN (SELECT m.value - s.slot FROM json_each(?) m CROSS JOIN variable_slot s)',
    parameters: [JSON.stringify(keys)],
  };
}

/** The same for a key and all below it, or all above it. */
export function packsFrom(key: number, isDown: boolean): Sql {
  return isDown ? { text: 'x.pack <= ?', parameters: [key] } : { text: 'x.pack > ?', parameters: [key - PACK_SIZE_MAX] };
}

/** The same for a valid filter of variables. */
export function* packsOfFilter(numbers: PartitionNumbers, filter: LooseFilter = {}): Statements<Sql> {
  const bounds = testsOn(filter, 'variableKey').flatMap((test) =>
    'text' in test && test.operator !== '$like'
      ? packsFrom(Number(stored(numbers, 'variableKey', [test.text])[0]), test.operator.startsWith('$lt'))
      : [],
  );
  // A key names fewer packs than a name, and needs no count.
  const lead = (yield* leadOf(numbers, filter, false)) ?? (yield* leadOf(numbers, filter, true));
  return joined('AND', [lead ?? ALL, ...bounds]);
}

/** Undefined: no index helps. */
function* leadOf(numbers: PartitionNumbers, filter: LooseFilter, usesNames: boolean): Statements<Sql | undefined> {
  const listed = (name: string): readonly (string | number)[] | undefined =>
    testsOn(filter, name).flatMap((test) => (test.operator === '$in' ? [stored(numbers, name, test.values)] : []))[0];
  const [keys, instances, names] = [listed('variableKey'), listed('processInstanceKey') ?? listed('scopeKey'), listed('name')];
  if (keys !== undefined) return packsWithKeys(keys);
  if (instances !== undefined) return { text: `x.instance IN (${LISTED})`, parameters: [JSON.stringify(instances)] };
  const { $and = [], $or = [] } = filter as { readonly $and?: readonly LooseFilter[]; readonly $or?: readonly LooseFilter[] };
  let lead = usesNames && names !== undefined ? yield* withNames(names, equalScalar(testsOn(filter, 'value'))) : undefined;
  for (const part of $and) lead ??= yield* leadOf(numbers, part, usesNames);
  if (lead !== undefined || $or.length === 0) return lead;
  const alternatives: Sql[] = [];
  for (const part of $or) {
    const one = yield* leadOf(numbers, part, usesNames);
    if (one === undefined) return undefined;
    alternatives.push(one);
  }
  return joined('OR', alternatives);
}

/** Undefined: so many instances match that it costs less to read the packs in their order. */
function* withNames(names: readonly (string | number)[], value: string | undefined): Statements<Sql | undefined> {
  const text = `SELECT m.value FROM ${PACKED_VALUES} WHERE w.name IN (${LISTED})${value === undefined ? '' : ' AND w.start = ?'}`;
  const parameters = [storableJson(JSON.stringify(names)), ...(value === undefined ? [] : [indexedPart(value).join('')])];
  return (yield* isFrequent({ text, parameters })) ? undefined : { text: `x.instance IN (${text})`, parameters };
}

function testsOn(filter: LooseFilter, name: string): readonly Test[] {
  const tests = filter[name] === undefined ? [] : testsOf(name, filter[name]);
  return isProblem<QuestionProblem>(tests) ? [] : tests;
}

/** These fields are never null, so null selects nothing. */
function stored(numbers: PartitionNumbers, name: string, values: readonly unknown[]): readonly (string | number)[] {
  const field = namedField('variables', name) as NamedField;
  return values.flatMap((value) => (value === null ? [] : (toStored(field, value, numbers) as string | number)));
}
