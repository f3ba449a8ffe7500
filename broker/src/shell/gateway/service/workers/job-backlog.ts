/** Counts open jobs by what they wait for, and tells how many of them workers could have now. */

import type { JobLimitUse } from '@millrace/proto/v1/limits';
import { type GetJobBacklogRequest, type GetJobBacklogResponse, WorkersService } from '@millrace/proto/v1/workers';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { QUEUE_PREFIX } from '../../../../core/protocol/run-queue.ts';
import { status } from '../../../../core/protocol/status.ts';
import { jobsByPhase } from '../../../../summaries/job-counts.ts';
import type { QuestionOptions, QuestionProblem, ReadModel } from '../../../downstream/read-model/questions.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { listJobLimits } from '../list-job-limits.ts';
import { operations } from '../operations.ts';
import { NO_HISTORY, refusalOfQuery, scopeOf } from '../queries.ts';
import type { QueryRpc } from '../query-rpc.ts';
import { type Refusal, refuse } from '../refusal.ts';
import type { Requester } from '../submit.ts';
import { addJobCounts, JOB_COUNTS, type JobCounts } from './worker-list.ts';

/** Most job types of one request. */
const TYPES_MAX = 50;

type Context = Pick<ServiceContext, 'readModel' | 'query'>;
type Demand = Pick<JobCounts, 'waiting' | 'running'>;

/** Returns the open jobs of each type, tenant and process. An empty `type` stands for all. */
export async function countJobs(readModel: ReadModel | undefined, type: string, options: QuestionOptions): Promise<JobCounts[] | Refusal> {
  if (readModel === undefined) return NO_HISTORY;
  const found = await readModel.statistics('jobs', { ...(type !== '' && { type }), withLeases: true }, options);
  if (isProblem<QuestionProblem>(found)) return refusalOfQuery(found);
  const counts = found.items.map((group) => ({ type: group.type, tenantId: group.tenantId, ...jobsByPhase(group) }));
  return counts.filter((one) => JOB_COUNTS.some((name) => one[name] > 0));
}

export const getJobBacklog: QueryRpc<GetJobBacklogRequest, GetJobBacklogResponse> = {
  operation: operations.getJobBacklog,
  method: WorkersService.getJobBacklog,
  check: ({ types }) =>
    types.length > 0 && types.length <= TYPES_MAX && !types.includes('')
      ? undefined
      : refuse(status.INVALID_ARGUMENT, `name from 1 to ${TYPES_MAX} job types, none of them empty, such as type=charge-card`),
  answer: backlogOfCluster,
};

/** It fails rather than count too little, so that no worker is stopped by mistake. */
async function backlogOfCluster(
  request: GetJobBacklogRequest,
  context: Context,
  { caller }: Requester,
): Promise<GetJobBacklogResponse | Refusal> {
  const scope = scopeOf(operations.getJobBacklog, caller);
  const ofTypes = new Map<string, Omit<GetJobBacklogResponse, 'backlog' | 'gaps'>>();
  for (const type of new Set(request.types)) {
    const counts = await countJobs(context.readModel?.(), type, scope);
    if (isProblem<Refusal>(counts)) return counts;
    ofTypes.set(type, addJobCounts(counts.filter(({ tenantId }) => request.tenantId === '' || tenantId === request.tenantId)));
  }
  const all = addJobCounts([...ofTypes.values()]);
  const limited = new Set(all.waiting === 0 ? [] : (await limitsOf(context, '')).map(({ limit }) => limit?.type ?? ''));
  let backlog = 0;
  for (const [name, { waiting, running }] of await byLimit(ofTypes, limited, request, context, scope)) {
    const [use] = waiting > 0 && limited.has(name) ? await limitsOf(context, name) : [];
    // What other types use of a queue is not subtracted: a type gets its turn only while it has a worker.
    backlog += use === undefined ? waiting + running : Math.max(running, Math.min(waiting + running, allowedBy(use)));
  }
  return { backlog, ...all, gaps: [] };
}

/** Groups jobs by the name of the limit that they count for: that of their type if it has one, or else that of their queue. */
async function byLimit(
  ofTypes: ReadonlyMap<string, Demand>,
  limited: ReadonlySet<string>,
  { tenantId }: GetJobBacklogRequest,
  context: Context,
  scope: QuestionOptions,
): Promise<ReadonlyMap<string, Demand>> {
  const hasQueueLimit = [...limited].some((name) => name.startsWith(QUEUE_PREFIX));
  const demands = new Map<string, Demand>();
  for (const [type, whole] of ofTypes) {
    const about = { type, tenantId: tenantId || undefined };
    const found = hasQueueLimit && !limited.has(type) ? await context.readModel?.()?.statistics('jobQueues', about, scope) : undefined;
    const parts = found === undefined || isProblem<QuestionProblem>(found) ? [{ ...whole, queue: null }] : found.items;
    for (const { queue, waiting, running } of parts) {
      const name = queue === null ? type : QUEUE_PREFIX + queue;
      const known = demands.get(name) ?? { waiting: 0, running: 0 };
      demands.set(name, { waiting: known.waiting + waiting, running: known.running + running });
    }
  }
  return demands;
}

/** An empty `type` lists all, without their keys. Below feature level 2 there are no limits, and without an answer none is applied. */
async function limitsOf(context: Context, type: string): Promise<readonly JobLimitUse[]> {
  const listed = await context.query(listJobLimits, { type }, {});
  return isProblem<Refusal>(listed) || listed.isIncomplete ? [] : listed.limits;
}

/** Jobs that a limit lets run at once. With a rate, those are the running ones and those that may start within a second. */
export function allowedBy({ limit, keys, ...total }: JobLimitUse): number {
  const { concurrency = 0, rateCount = 0, ratePeriodMs = 0, by = '' } = limit ?? {};
  const starts = rateCount === 0 ? Number.POSITIVE_INFINITY : Math.ceil((rateCount * 1_000) / ratePeriodMs);
  const allowed = (running: number): number => Math.min(concurrency || Number.POSITIVE_INFINITY, running + starts);
  if (by === '') return allowed(total.running);
  // Only the busiest keys are listed. The jobs of the others count in full.
  const heldBack = keys.reduce((sum, { running, waiting }) => sum + Math.max(0, running + waiting - allowed(running)), 0);
  return total.running + total.waiting - heldBack;
}
