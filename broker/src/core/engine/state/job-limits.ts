/**
 * The concurrency and rate limits of job types. Every partition has all of them. A bucket is the set of jobs that a limit counts together:
 * those with the same value of the limit's key expression.
 */
import { QUEUE_PREFIX } from '../../protocol/run-queue.ts';
import type { Value } from '../../protocol/value-types.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

export type Limit = Value<'JOB_LIMIT'>;

/** The name of a bucket: the revision in which the limit's expression was set, and one value of that expression. */
export function bucketName({ keyRevision }: Limit, key: string): string {
  return `${keyRevision} ${key}`;
}

export function keyRevisionOf(bucket: string): number {
  return Number.parseInt(bucket, 10);
}

export function keyOfBucket(bucket: string): string {
  return bucket.slice(bucket.indexOf(' ') + 1);
}

/** Removes the rows of all buckets of a limit. */
export function deleteBuckets<R extends object>(table: Table<string, R>, { keyRevision }: Limit): void {
  for (const [bucket] of [...table.entries()]) if (keyRevisionOf(bucket) === keyRevision) table.delete(bucket);
}

/** Limits by job type, and by the revision that their buckets name. */
export class JobLimits {
  readonly table: Table<string, Limit>;
  readonly #byKeyRevision = new Map<number, Limit>();

  constructor(undoLog: UndoLog) {
    this.table = new Table('job-limits', undoLog);
    this.table.watch((_type, before, after) => {
      if (before !== undefined) this.#byKeyRevision.delete(before.keyRevision);
      if (after !== undefined) this.#byKeyRevision.set(after.keyRevision, after);
    });
  }

  get(type: string): Limit | undefined {
    return this.table.get(type);
  }

  /** A job counts for one limit. That of its type comes first, so that naming a queue is no way around it. */
  ofJob(type: string, queue: string): Limit | undefined {
    return this.table.get(type) ?? (queue === '' ? undefined : this.table.get(QUEUE_PREFIX + queue));
  }

  /** Undefined if the limit was removed, or has another expression. */
  ofBucket(bucket: string): Limit | undefined {
    return this.#byKeyRevision.get(keyRevisionOf(bucket));
  }

  /** Sorted by job type. */
  all(): Limit[] {
    return [...this.#byKeyRevision.values()].sort((a, b) => (a.type < b.type ? -1 : 1));
  }
}
