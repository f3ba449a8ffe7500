/** How large a query may be. A larger one is not valid: asking again does not help. */
import type { QueryProblem } from '../queries.ts';
import { invalid } from './values.ts';
import { VARIABLE_FIELDS } from './variable-sql.ts';

/** Objects and lists inside one another. */
const FILTER_DEPTH_MAX = 16;
/** Conditions of a filter: each value outside of a list of values is one, and so is each such list. */
const CONDITIONS_MAX = 2_000;
/** Conditions on variables that must all be true. Each is a join, which the database has to plan. */
const VARIABLES_MAX = 50;
/** Values in one `$in` or `$notIn`, and in all of a filter. */
const LIST_MAX = 10_000;
const VALUES_MAX = 30_000;
/** Characters of a `$like`. SQLite takes 50,000 bytes. */
const PATTERN_MAX = 10_000;

/** Returns why a filter is too large; undefined if it is not. It uses no recursion, so it can run before all that does. */
export function oversizedFilter(filter: unknown): QueryProblem | undefined {
  const left: (readonly [name: string, part: unknown, depth: number])[] = [['filter', filter, 1]];
  let conditions = 0;
  let values = 0;
  for (let next = left.pop(); next !== undefined; next = left.pop()) {
    const [name, part, depth] = next;
    const problem = oversizedPart(name, part, depth);
    if (problem !== undefined) return invalid(problem);
    const parts = typeof part === 'object' && part !== null ? Object.entries(part) : [];
    const isValues = Array.isArray(part) && (name === '$in' || name === '$notIn');
    if (isValues) values += parts.length;
    if (isValues || parts.length === 0) conditions++;
    if (values > VALUES_MAX) return invalid(`the lists of the filter have more than ${VALUES_MAX} values in all: ask in several parts`);
    if (conditions > CONDITIONS_MAX)
      return invalid(`the filter has more than ${CONDITIONS_MAX} conditions: use $in, or ask in several parts`);
    for (const [member, inner] of parts)
      if (!isValues || (typeof inner === 'object' && inner !== null)) left.push([member, inner, depth + 1]);
  }
  return undefined;
}

function oversizedPart(name: string, part: unknown, depth: number): string | undefined {
  if (depth > FILTER_DEPTH_MAX) return `the filter is nested deeper than ${FILTER_DEPTH_MAX} levels: use fewer`;
  if (name === '$like' && typeof part === 'string' && part.length > PATTERN_MAX)
    return `a $like has ${part.length} characters: use at most ${PATTERN_MAX}`;
  const max = VARIABLE_FIELDS.includes(name) ? VARIABLES_MAX : LIST_MAX;
  return Array.isArray(part) && part.length > max ? `${name} has ${part.length} values: use at most ${max}` : undefined;
}
