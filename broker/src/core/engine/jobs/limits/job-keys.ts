/**
 * Assigns jobs to the buckets of a concurrency or rate limit. A bucket is the set of jobs that a limit counts together: those with the same
 * value of the limit's key expression. That expression, `by`, is evaluated in the scope of the job's element.
 */
import { compileExpression, type Expression } from '../../../feel/expression.ts';
import { toJson } from '../../../feel/json.ts';
import { Budget } from '../../../feel/run.ts';
import { isProblem, type Problem } from '../../../protocol/problem.ts';
import { clockOf, scopeOf } from '../../processing/expressions.ts';
import type { Processing } from '../../processing/processing.ts';
import { bucketName, type Limit } from '../../state/job-limits.ts';

/** Steps that the expression may take for one job. */
const KEY_STEPS_MAX = 2_000;
/** Longest key, in UTF-16 units. Longer ones count as their beginning. */
const KEY_LENGTH_MAX = 256;

const compiled = new WeakMap<Limit, Expression | Problem>();

/** Compiles the text of `by`, which begins with `=`. */
export function compileKey(by: string): Expression | Problem {
  return compileExpression(by.slice(1));
}

/** Puts jobs into their buckets of a limit. Without one, they return to the queue of their type. */
export function assignBuckets(p: Processing, limit: Limit | undefined, jobKeys: readonly number[]): void {
  if (jobKeys.length === 0) return;
  const buckets = jobKeys.map((key, index) => {
    p.state.jobs.requireFrom(jobKeys, index);
    return limit === undefined ? '' : bucketName(limit, keyOf(p, limit, p.state.jobs.known(key).value.elementInstanceKey));
  });
  p.emitWhole('JOB_LIMIT_KEY', 'ASSIGNED', -1, { jobKeys, buckets });
}

/** Jobs without a value share the empty key. An incident would let a typo in a limit stop all instances. */
function keyOf(p: Processing, limit: Limit, scopeKey: number): string {
  if (limit.by === '') return '';
  let expression = compiled.get(limit);
  if (expression === undefined) compiled.set(limit, (expression = compileKey(limit.by)));
  const result = isProblem(expression) ? expression : expression.evaluate(scopeOf(p, scopeKey), clockOf(p), new Budget(KEY_STEPS_MAX));
  if (isProblem(result) || result.value === null) return '';
  return (typeof result.value === 'string' ? result.value : toJson(result.value)).slice(0, KEY_LENGTH_MAX).toWellFormed();
}
