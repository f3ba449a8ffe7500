/** Limits of job types, which the cluster enforces for all workers. Millrace only: other gateways answer UNIMPLEMENTED. */

import { readDurationMs } from '@millrace/proto/duration';
import type { Api } from '../api/gen/api.ts';
import { invalidArgument } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';
import { typeOfQueue } from '../runs/queue-names.ts';
import { parseDuration } from '../values/duration.ts';

/** A number of jobs in a time, such as '50/s', '100/m', '1000/h' or '5/10s'. They start evenly spaced. */
export type JobRate = `${number}/${number | ''}${'ms' | 's' | 'm' | 'h' | 'd'}`;

/** The limit of a job type, over all tenants. It needs at least one of `concurrency`, `rate` and `by`. */
export interface JobLimit {
  /** It need not be deployed yet. */
  readonly type: string;
  /** Most jobs that are activated at the same time, from 1 to 1,000,000. Default: any number. */
  readonly concurrency?: number | undefined;
  /** Most activations in a time; up to '10000/s', with a period of up to a day. Default: any number. */
  readonly rate?: JobRate | undefined;
  /**
   * A FEEL expression over the variables of a job, such as '=customer'. The limit counts for each of its values, and
   * the values are served in turn. Default: it counts for the whole type.
   */
  readonly by?: string | undefined;
  /** In a fleet: each cluster gets the whole limit. Default: the clusters share it in equal parts. */
  readonly perCluster?: boolean | undefined;
}

/** A limit, with counts of the jobs that it applies to. */
export interface JobLimitUse extends JobLimit {
  /** Jobs that are activated. */
  readonly running: number;
  /** Jobs that wait for the limit, or for a worker. */
  readonly waiting: number;
  /** Only in the list for one type: up to 100 values of `by`, the busiest first. The key '' has the jobs without a value. */
  readonly keys: readonly { readonly key: string; readonly running: number; readonly waiting: number }[];
  /** Partitions that do not have the last change yet. Until they do, no job starts. */
  readonly awaitedPartitions: readonly number[];
  /** Behind a proxy: a cluster lacks this limit, or has another one. Set it again. */
  readonly differsBetweenClusters: boolean;
}

/** Changes need the permission `administer`. */
export interface LimitCommands {
  /**
   * Sets the limit of a job type, in place of the one that it has. It also holds for jobs that wait or run already.
   * INVALID_ARGUMENT if it limits nothing, a number is out of range, or `by` is no expression. FAILED_PRECONDITION if
   * the clusters of a fleet must share a concurrency below their number.
   *
   * @example
   * await client.setJobLimit({ type: 'charge-card', concurrency: 2, rate: '50/s', by: '=customer' });
   */
  setJobLimit(limit: JobLimit, options?: CallOptions): Promise<void>;
  /**
   * Removes the limit of a job type. `removed` is false if it had none.
   *
   * @example
   * await client.removeJobLimit({ type: 'charge-card' });
   */
  removeJobLimit(request: { readonly type: string }, options?: CallOptions): Promise<{ readonly removed: boolean }>;
  /**
   * Like `setJobLimit`, for all enqueued jobs (runs) in a named queue together. A job type with a limit of its own counts only for that.
   * Lists show it with the type `millrace:queue:<name>`.
   *
   * @example
   * await client.setQueueLimit({ queue: 'library', concurrency: 5 });
   */
  setQueueLimit(limit: Omit<JobLimit, 'type'> & { readonly queue: string }, options?: CallOptions): Promise<void>;
  /**
   * Removes the limit of a queue. `removed` is false if it had none.
   *
   * @example
   * await client.removeQueueLimit({ queue: 'library' });
   */
  removeQueueLimit(request: { readonly queue: string }, options?: CallOptions): Promise<{ readonly removed: boolean }>;
  /**
   * Lists the limits with their use, sorted by job type; with a `type`, only that one. `isIncomplete`: a partition or
   * cluster has not answered, and its jobs are not counted. `gaps` has a sentence for each such cluster.
   *
   * @example
   * const { limits } = await client.listJobLimits();
   */
  listJobLimits(
    request?: { readonly type?: string | undefined },
    options?: CallOptions,
  ): Promise<{ readonly limits: readonly JobLimitUse[]; readonly isIncomplete: boolean; readonly gaps: readonly string[] }>;
}

const INT32_MAX = 2 ** 31 - 1;

/** Creates the commands on top of the generated calls. */
export function createLimitCommands(api: Api): LimitCommands {
  const commands: LimitCommands = {
    async setJobLimit({ type, concurrency, rate, by = '', perCluster }, options) {
      if (concurrency !== undefined && !isCount(concurrency))
        throw invalidArgument(`Expected a concurrency from 1 to 1000000, but got ${String(concurrency)}`);
      await api.setJobLimit({ limit: { type, concurrency, ...rateToWire(rate), by, perCluster } }, options);
    },
    removeJobLimit: api.removeJobLimit,
    setQueueLimit: async ({ queue, ...limit }, options) => commands.setJobLimit({ ...limit, type: typeOfQueue(queue) }, options),
    removeQueueLimit: async ({ queue }, options) => commands.removeJobLimit({ type: typeOfQueue(queue) }, options),
    async listJobLimits(request, options) {
      const { limits, isIncomplete, gaps } = await api.listJobLimits(request, options);
      return { limits: limits.map(fromWire), isIncomplete, gaps };
    },
  };
  return commands;
}

function isCount(value: number): boolean {
  return Number.isInteger(value) && value >= 1 && value <= INT32_MAX;
}

function rateToWire(rate: JobRate | undefined): Pick<Api.JobLimitInput, 'rateCount' | 'ratePeriod'> {
  if (rate === undefined) return {};
  const [, count, period = ''] = /^(\d+)\/([\w ]+)$/.exec(rate) ?? [];
  const [rateCount, ratePeriodMs] = [Number(count), readDurationMs(/^(ms|s|m|h|d)$/.test(period) ? `1${period}` : period) ?? 0];
  if (isCount(rateCount) && isCount(ratePeriodMs)) return { rateCount, ratePeriod: ratePeriodMs };
  throw invalidArgument(`Expected a rate of whole numbers, such as '50/s', '100/m', '1000/h' or '5/10s', but got ${JSON.stringify(rate)}`);
}

function fromWire({ limit, ...use }: Api.JobLimitUse): JobLimitUse {
  const { type, concurrency, rateCount, ratePeriod: ratePeriodMs, by, perCluster } = limit;
  const unit = (['d', 'h', 'm', 's'] as const).find((one) => ratePeriodMs % parseDuration(`1${one}`) === 0) ?? 'ms';
  const length = ratePeriodMs / parseDuration(`1${unit}`);
  const rate = rateCount === 0 ? undefined : (`${rateCount}/${length === 1 ? '' : length}${unit}` as const);
  return { type, concurrency: concurrency || undefined, rate, by: by || undefined, ...(perCluster && { perCluster }), ...use };
}
