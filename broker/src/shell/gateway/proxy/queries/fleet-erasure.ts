/** The steps of an erasure in every cluster of ours. One that cannot be reached fails the step: it may have the data. */
import { clusterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { RepairsService } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import type { Repairs } from '../../service/context/repairs.ts';
import { seesAllTenants } from '../../service/erasure/erasure-denial.ts';
import type { Refusal } from '../../service/requests/refusal.ts';
import { callCluster, changeEveryCluster } from '../cluster-calls.ts';
import type { Clusters } from '../clusters.ts';
import { naming } from './coverage.ts';

export function fleetErasure(clusters: Clusters): Pick<Repairs, 'eraseHistory' | 'inspectErasure'> {
  return {
    async eraseHistory(step, { caller, actor = '' }) {
      const answers = await changeEveryCluster(clusters, (cluster) => {
        const own = (keys: readonly bigint[]): bigint[] => keys.filter((key) => clusterOfKey(key) === cluster.id);
        const keys = { messageKeys: own(step.messageKeys), actionKeys: own(step.actionKeys), instanceKeys: own(step.instanceKeys) };
        return callCluster(
          cluster,
          RepairsService.eraseHistory,
          { ...step, ...keys, evaluationKeys: own(step.evaluationKeys), actor },
          caller,
        );
      });
      return isProblem<Refusal>(answers) ? answers : answers.flatMap(({ positions }) => positions);
    },
    async inspectErasure(awaited, { caller }, searchedTenant) {
      const views = await changeEveryCluster(clusters, async (cluster) => {
        const view = await callCluster(cluster, RepairsService.inspectErasure, { awaited: [...awaited], searchedTenant }, caller);
        const named = (sentences: readonly string[]): string[] => sentences.map((sentence) => naming(cluster, sentence));
        return isProblem<Refusal>(view) ? view : { ...view, pending: named(view.pending), problems: named(view.problems) };
      });
      if (isProblem<Refusal>(views)) return views;
      const kept = views.map(({ archiveKeptMs }) => Number(archiveKeptMs));
      return {
        processed: views.flatMap(({ processed }) => processed),
        pending: views.flatMap(({ pending }) => pending),
        problems: views.flatMap(({ problems }) => problems),
        hasPostgres: views.some(({ hasPostgres }) => hasPostgres),
        seesAllTenants: seesAllTenants({ caller }) && views.every((view) => view.seesAllTenants),
        identities: [clusters.list?.fleetId ?? [], ...views.map(({ identities }) => identities)].flat(),
        archiveKeptMs: BigInt(kept.includes(-1) ? -1 : Math.max(...kept)),
        exporters: [...new Set(views.flatMap(({ exporters }) => exporters))],
      };
    },
  };
}
