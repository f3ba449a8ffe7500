/** Turns filters into SQL conditions. */
import type { CollectionName } from '../collections.ts';
import { columnOf, FILTER_COLUMNS } from './columns.ts';
import { ALL, type FilterContext, isObject, joined, type LooseFilter, type Result } from './conditions.ts';
import { conditionSql } from './field-sql.ts';
import { relatedFields } from './related-sql.ts';
import { invalid, namedField } from './values.ts';

/** States of items that have not ended. */
const OPEN_STATES: { readonly [C in CollectionName]?: readonly unknown[] } = {
  jobs: ['CREATED', 'FAILED', 'RETRIES_UPDATED', 'TIMED_OUT'],
  batchOperationItems: ['ACTIVE'],
  userTasks: ['CREATING', 'CREATED', 'ASSIGNING', 'UPDATING', 'COMPLETING', 'CANCELING'],
};

/** Returns the condition of a whole filter. `limits.ts` has checked its size. */
export function filterSql(context: FilterContext, filter: LooseFilter = {}): Result {
  if (!isObject(filter)) return invalid('the filter is not a JSON object');
  const { $or: alternatives = [], $and: further = [], ...fields } = filter;
  return joined('AND', [fieldsSql(context, fields), listSql(context, 'OR', alternatives), listSql(context, 'AND', further)]);
}

function listSql(context: FilterContext, operator: 'AND' | 'OR', filters: unknown): Result {
  // A condition that is left out would select everything, and somebody may want to change what is selected.
  if (!Array.isArray(filters) || !filters.every(isObject))
    return invalid(`$${operator.toLowerCase()} is not a list of filters: use [{...}, {...}]`);
  const parts = filters.map((one) => filterSql(context, one));
  return parts.length === 0 ? ALL : joined(operator, parts);
}

function fieldsSql(context: FilterContext, filter: LooseFilter): Result {
  const { collection } = context;
  const related = relatedFields[collection];
  const parts: Result[] = [];
  for (const [name, condition] of Object.entries(filter)) {
    if (condition === undefined || related?.names.includes(name) === true) continue;
    const field = namedField(collection, name);
    const sql = field && (columnOf(collection, name) ?? FILTER_COLUMNS[collection]?.[name]);
    if (field === undefined || sql === undefined) return invalid(`${collection} have no field '${name}' to filter by`);
    parts.push(conditionSql(context, field, sql, condition));
  }
  parts.push(...(related?.sql(context, filter) ?? []));
  // This condition is redundant, but lets the database use the partial indexes of open jobs and user tasks.
  if (OPEN_STATES[collection]?.includes(filter['state']) === true) parts.push({ text: 'x.ended IS NULL', parameters: [] });
  return joined('AND', parts);
}
