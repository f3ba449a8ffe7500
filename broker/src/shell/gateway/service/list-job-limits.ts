/** Lists the limits of job types, with the use of all partitions or clusters added up. */
import type { JobKeyUse, JobLimitUse, ListJobLimitsRequest, ListJobLimitsResponse } from '@millrace/proto/v1/limits';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { jobLimitUse, LISTED_KEYS_MAX, type LimitUse } from '../../../core/protocol/values/job-limit.ts';
import { submitAll } from './command-batch.ts';
import { type CommandRpc, expectRecord } from './command-rpc.ts';
import type { GatewayContext } from './gateway-context.ts';
import { operations } from './operations.ts';
import { type Refusal, refuse } from './refusal.ts';
import type { Requester } from './submit.ts';

const inspectPartition: CommandRpc<ListJobLimitsRequest, ListJobLimitsResponse> = {
  name: 'v1.ListJobLimits',
  operation: operations.listJobLimits,
  prepare: ({ type }) => ({ valueType: 'JOB_LIMIT_USE', intent: 'INSPECT', key: -1, value: jobLimitUse.codec.complete({ type }) }),
  respond(answer) {
    const record = expectRecord(answer, 'JOB_LIMIT_USE');
    return isProblem(record) ? record : { limits: record.value.limits.map(toWire), isIncomplete: false, gaps: [] };
  },
};

function toWire({ running, waiting, keys, awaited, ...limit }: LimitUse): JobLimitUse {
  return { limit, running, waiting, keys: [...keys], awaitedPartitions: [...awaited], differsBetweenClusters: false };
}

/** Asks the leaders of all partitions. It fails only if none answers. */
export async function listJobLimits(
  request: ListJobLimitsRequest,
  context: GatewayContext,
  requester: Requester,
): Promise<ListJobLimitsResponse | Refusal> {
  if (requester.caller?.grant(operations.listJobLimits).limits !== undefined)
    return refuse(status.PERMISSION_DENIED, 'limits count over all tenants and processes, and the rules of --access allow only some');
  const results = await submitAll(inspectPartition, request, context, requester);
  const answers = results.filter((result): result is ListJobLimitsResponse => !isProblem(result));
  if (answers.length === 0) return results[0] as Refusal;
  return { limits: addUp(answers, () => false), isIncomplete: answers.length < results.length, gaps: [] };
}

/** Makes one list of those of several clusters. `gaps` name those that have not answered. */
export function mergeJobLimits(answers: readonly ListJobLimitsResponse[], gaps: string[]): ListJobLimitsResponse {
  const differs = (parts: readonly JobLimitUse[]): boolean =>
    parts.length < answers.length || new Set(parts.map(({ limit }) => JSON.stringify(limit))).size > 1;
  return { limits: addUp(answers, differs), isIncomplete: gaps.length > 0 || answers.some(({ isIncomplete }) => isIncomplete), gaps };
}

function addUp(answers: readonly ListJobLimitsResponse[], differs: (parts: readonly JobLimitUse[]) => boolean): JobLimitUse[] {
  const all = answers.flatMap(({ limits }) => limits);
  return grouped(all, ({ limit }) => limit?.type ?? '').map(([, parts]) => ({
    limit: parts[0]?.limit,
    ...sumOf(parts),
    keys: busiest(parts.flatMap(({ keys }) => keys)),
    awaitedPartitions: [...new Set(parts.flatMap(({ awaitedPartitions }) => awaitedPartitions))],
    differsBetweenClusters: differs(parts),
  }));
}

function busiest(keys: readonly JobKeyUse[]): JobKeyUse[] {
  const sums = grouped(keys, ({ key }) => key).map(([key, parts]) => ({ key, ...sumOf(parts) }));
  return sums.sort((a, b) => b.running + b.waiting - a.running - a.waiting).slice(0, LISTED_KEYS_MAX);
}

function sumOf(parts: readonly Omit<JobKeyUse, 'key'>[]): Omit<JobKeyUse, 'key'> {
  return { running: parts.reduce((sum, { running }) => sum + running, 0), waiting: parts.reduce((sum, { waiting }) => sum + waiting, 0) };
}

/** Sorted by name. */
function grouped<T>(items: readonly T[], nameOf: (item: T) => string): (readonly [string, T[]])[] {
  const groups = new Map<string, T[]>();
  for (const item of items) groups.set(nameOf(item), [...(groups.get(nameOf(item)) ?? []), item]);
  return [...groups].sort(([a], [b]) => (a < b ? -1 : 1));
}
