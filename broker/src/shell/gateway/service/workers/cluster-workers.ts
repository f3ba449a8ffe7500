/** Answers questions about workers for a whole cluster, by asking each of its brokers and gateways. */
import type { ConnectedWorker, JobDelivery } from '@millrace/proto/v1/workers';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { PeerRequests } from '../../../cluster/peers/peer-requests.ts';
import { REQUESTS, type RequestOf, type ResponseOf } from '../../../cluster/peers/requests.ts';
import { BROKER_ANSWER_MS_MAX } from '../../../cluster/view/known-brokers.ts';
import type { GatewayContext } from '../gateway-context.ts';
import type { Refusal } from '../refusal.ts';
import { countJobs, getJobBacklog } from './job-backlog.ts';
import { localWorkers, mergeWorkers, openJobTypes, shortened } from './worker-list.ts';
import { inOrderOfTime, visibleTenants, type WorkerQueries } from './worker-queries.ts';

type Name = 'workers' | 'jobDeliveries';

/** `context` is a function, because the queries are a part of what it returns. Without `requests`, only this member is asked. */
export function clusterWorkers(context: () => GatewayContext, requests: PeerRequests | undefined): WorkerQueries {
  const own: { readonly [N in Name]: (request: RequestOf<N>) => ResponseOf<N> } = {
    workers: (filter) => shortened({ workers: localWorkers(context().workers, filter), gaps: [] }, Number.POSITIVE_INFINITY),
    jobDeliveries: ({ jobKey }) => ({ deliveries: context().workers.deliveries.of(BigInt(jobKey)) }),
  };
  requests?.answer('workers', async (_from, request) => own.workers(request));
  requests?.answer('jobDeliveries', async (_from, request) => own.jobDeliveries(request));

  async function askAll<N extends Name>(name: N, request: RequestOf<N>) {
    const { nodeId, upgrade } = context().cluster;
    const [self, ...others] = upgrade?.builds() ?? [];
    const answers = [{ gateway: labelOf(self?.member ?? String(nodeId)), answer: own[name](request) }];
    const gaps: string[] = [];
    const asking = others.map(async ({ member, alive, levelMax }) => {
      const gateway = labelOf(member);
      if (!alive || requests === undefined) return void gaps.push(`${gateway} did not answer: it is down or cut off`);
      if (levelMax < REQUESTS[name].level) return void gaps.push(`${gateway} runs an older build, which does not tell of its workers`);
      const answer = await requests.ask(member, name, request, BROKER_ANSWER_MS_MAX);
      if (isProblem(answer)) gaps.push(`${gateway} did not answer: ${answer.problem}`);
      else answers.push({ gateway, answer });
    });
    await Promise.all(asking);
    return { answers, gaps: gaps.sort() };
  }

  return {
    async listWorkers({ type }, requester) {
      const tenantIds = visibleTenants(requester);
      if (isProblem<Refusal>(tenantIds)) return tenantIds;
      const [{ answers, gaps }, counts] = await Promise.all([
        askAll('workers', { type, tenantIds }),
        countJobs(context().readModel?.(), type, { visible: tenantIds.length === 0 ? undefined : [{ tenantIds }] }),
      ]);
      const workers = mergeWorkers(
        answers.flatMap(({ gateway, answer }) => answer.workers.map((one) => ({ ...one, gateways: [gateway] }))),
      );
      gaps.push(...answers.flatMap(({ gateway, answer }) => answer.gaps.map((gap) => `${gateway}: ${gap}`)));
      if (isProblem<Refusal>(counts)) gaps.push(`open jobs are not counted: ${counts.problem}`);
      return { ...shortened({ workers, gaps }), jobTypes: isProblem<Refusal>(counts) ? [] : openJobTypes(counts, workers), tenantIds };
    },
    getJobBacklog: (request, requester) => getJobBacklog(request, context(), requester),
    async listJobDeliveries({ jobKey }) {
      const { answers, gaps } = await askAll('jobDeliveries', { jobKey: String(jobKey) });
      return {
        deliveries: inOrderOfTime(answers.flatMap(({ gateway, answer }) => answer.deliveries.map((one) => ({ ...one, gateway })))),
        gaps,
      };
    },
  };
}

/** A broker is known by its node id, and a gateway by a name such as `gateway-1f2e`. */
function labelOf(member: string): string {
  return /^\d+$/.test(member) ? `broker ${member}` : member;
}

declare module '../../../cluster/peers/requests.ts' {
  interface Exchanges {
    workers: Exchange<
      { readonly type: string; readonly tenantIds: readonly string[] },
      { readonly workers: readonly ConnectedWorker[]; readonly gaps: readonly string[] }
    >;
    jobDeliveries: Exchange<{ readonly jobKey: string }, { readonly deliveries: readonly JobDelivery[] }>;
  }
}
