/**
 * Rewrites a filter that selects instances by the batch operations that had them as items. Only the partition that takes deployments stores
 * those items, so the condition is replaced with a list of instance keys before the other partitions are asked.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { BATCH_ITEMS_MAX } from '../../../../core/protocol/values/batch-operation.ts';
import type { QueryProblem } from '../queries.ts';
import { isObject, type LooseFilter, type Test, testsOf } from './conditions.ts';
import { invalid } from './values.ts';

/** Returns the keys of the instances of all operations whose key meets a condition. */
type InstancesOf = (condition: LooseFilter) => Promise<readonly string[] | QueryProblem>;

const FIELDS: readonly string[] = ['batchOperationKey', 'batchOperationId'];
/** Conditions on operations in one filter. Each is a query of its own. */
const LOOKUPS_MAX = 20;
/** A key that no instance has. It keeps the list from being empty, which would select all instances. */
const NO_KEY = '0';

/** Returns a filter of instances that has keys in place of the conditions on batch operations. */
export async function withBatchInstances(filter: unknown, instancesOf: InstancesOf): Promise<{ readonly filter: unknown } | QueryProblem> {
  const wanted: { readonly test: Test; readonly filter: Record<string, unknown> }[] = [];
  const problems: QueryProblem[] = [];
  const replaced = (part: unknown): unknown => {
    if (!isObject(part)) return part;
    const further: Record<string, unknown>[] = [];
    const kept = Object.entries(part).flatMap(([name, condition]) => {
      if (!FIELDS.includes(name) || condition === undefined)
        return [[name, name.startsWith('$') && Array.isArray(condition) ? condition.map(replaced) : condition] as const];
      const tests = testsOf(`processInstances.${name}`, condition);
      if (isProblem<QueryProblem>(tests)) problems.push(tests);
      else for (const test of tests) wanted.push({ test, filter: (further[further.length] = {}) });
      return [];
    });
    return further.length === 0 ? Object.fromEntries(kept) : { $and: [Object.fromEntries(kept), ...further] };
  };
  const result = replaced(filter);
  if (problems[0] !== undefined) return problems[0];
  if (wanted.length > LOOKUPS_MAX) return invalid(`the filter has more than ${LOOKUPS_MAX} conditions on batch operations: use $in`);
  let total = 0;
  for (const { test, filter: onKeys } of wanted) {
    const keys = await instancesOf(conditionOf(test));
    if (isProblem<QueryProblem>(keys)) return keys;
    total += keys.length;
    if (total > BATCH_ITEMS_MAX)
      return invalid(`the batch operations of the filter have more than ${BATCH_ITEMS_MAX} instances: name fewer`);
    const isExcluded = test.operator === '$notIn' || (test.operator === '$exists' && !test.exists);
    onKeys['processInstanceKey'] = { [isExcluded ? '$notIn' : '$in']: [NO_KEY, ...keys] };
  }
  return { filter: result };
}

function conditionOf(test: Test): LooseFilter {
  if ('values' in test) return { $in: test.values };
  return test.operator === '$exists' ? {} : { [test.operator]: test.text };
}
