/**
 * Answers questions about workers in a proxy: its own workers, and what its clusters know. Proxies do not know each other,
 * so the workers of another one are seen only by what it asks of the clusters.
 */
import { type ConnectedWorker, WorkersService } from '@millrace/proto/v1/workers';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Refusal } from '../service/refusal.ts';
import { addBacklogs, refusalOfBacklog } from '../service/workers/job-backlog.ts';
import type { LocalWorkers } from '../service/workers/local-workers.ts';
import { localWorkers, mergeWorkers, openJobTypes, shortened } from '../service/workers/worker-list.ts';
import { inOrderOfTime, visibleTenants, type WorkerQueries } from '../service/workers/worker-queries.ts';
import type { Clusters } from './clusters.ts';
import { gather, isDenial } from './gather.ts';
import { clusterOfKey, lookUpAll } from './queries/coverage.ts';

const THIS_PROXY = 'this proxy';

export function fleetWorkers(clusters: Clusters, local: LocalWorkers): WorkerQueries {
  return {
    async listWorkers({ type }, requester) {
      const allowed = visibleTenants(requester);
      if (isProblem<Refusal>(allowed)) return allowed;
      const { answers, gaps, failures } = await gather(clusters.all, WorkersService.listWorkers, { type }, requester);
      const denied = failures.find(isDenial);
      if (denied !== undefined) return denied;
      // The rules of each cluster also limit what the caller sees of this proxy.
      const [first, ...more] = [allowed, ...answers.map(({ answer }) => answer.tenantIds)].filter((ids) => ids.length > 0);
      const tenantIds = first?.filter((id) => more.every((ids) => ids.includes(id)));
      const here = tenantIds?.length === 0 ? [] : localWorkers(local, { type, tenantIds: tenantIds ?? [] });
      const elsewhere = answers.flatMap(({ cluster, answer }) =>
        withoutOwn(answer.workers, here).map((one) => ({ ...one, gateways: one.gateways.map((gateway) => `${cluster} ${gateway}`) })),
      );
      const workers = mergeWorkers([...here.map((one) => ({ ...one, gateways: [THIS_PROXY] })), ...elsewhere]);
      const counts = answers.flatMap(({ answer }) => answer.jobTypes);
      return { ...shortened({ workers, gaps }), jobTypes: openJobTypes(counts, workers), tenantIds: allowed };
    },
    async getJobBacklog(request, requester) {
      const refusal = refusalOfBacklog(request);
      if (refusal !== undefined) return refusal;
      const { answers, gaps, failures } = await gather(clusters.all, WorkersService.getJobBacklog, request, requester);
      // Workers get no jobs from a cluster that is down, but they do from one that only cannot count them.
      if (failures[0] !== undefined || answers.length === 0) return failures[0] ?? clusters.noneAvailable();
      return { ...addBacklogs(answers.map(({ answer }) => answer)), gaps };
    },
    async listJobDeliveries(request, requester) {
      const ownerId = clusterOfKey(String(request.jobKey)) ?? -1;
      const doubt = await lookUpAll(clusters, [ownerId]);
      const owners = clusters.all.filter(({ id }) => id === ownerId);
      const { answers, gaps, failures } = await gather(owners, WorkersService.listJobDeliveries, request, requester);
      const deliveries = inOrderOfTime([
        ...local.deliveries.of(request.jobKey).map((one) => ({ ...one, gateway: THIS_PROXY })),
        ...answers.flatMap(({ cluster, answer }) => answer.deliveries.map((one) => ({ ...one, gateway: `${cluster} ${one.gateway}` }))),
      ]);
      return failures.find(isDenial) ?? { deliveries, gaps: doubt === undefined ? gaps : [doubt.problem] };
    },
  };
}

/** A cluster also sees the workers of this proxy, by their names. */
function withoutOwn(workers: readonly ConnectedWorker[], own: readonly ConnectedWorker[]): ConnectedWorker[] {
  const known = new Set(own.flatMap(({ name, subscriptions }) => subscriptions.map(({ type }) => JSON.stringify([name, type]))));
  return workers.flatMap((worker) => {
    if (worker.protocol !== 'proxy') return [worker];
    const subscriptions = worker.subscriptions.filter(({ type }) => !known.has(JSON.stringify([worker.name, type])));
    return subscriptions.length === 0 ? [] : [{ ...worker, subscriptions }];
  });
}
