/**
 * The names of queues. A queue is a named group of runs (enqueued jobs), of any job types, that share a limit on concurrency or rate and
 * can be suspended together. `engine/jobs/limits/README.md` has the details.
 */
import { QUEUE_LENGTH_MAX } from './gen/bounds.ts';

/**
 * The limit and the suspension of a queue are stored as those of a job type whose name is this prefix and the queue's name. So they reach
 * all partitions and clusters by the same mechanism.
 */
export const QUEUE_PREFIX = 'millrace:queue:';

/** Why a run cannot be in this queue; undefined if it can, or names none. */
export function queueProblem(queue: string | undefined): string | undefined {
  if (queue === undefined || (queue !== '' && queue.length <= QUEUE_LENGTH_MAX && !/[\p{Cc}\p{Surrogate}]/u.test(queue))) return undefined;
  const found = queue.length > QUEUE_LENGTH_MAX ? `has ${queue.length}` : `is ${JSON.stringify(queue)}`;
  return `Expected a queue of 1 to ${QUEUE_LENGTH_MAX} characters without control characters, but it ${found}`;
}
