/** Builds a proxy's history and its operations on instances (`Repairs`), which span all clusters of the fleet. */

import { isLinked } from '../../../../core/protocol/fleet-list.ts';
import { partitionNumber } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { type ReadInstanceRecordsRequest, RepairsService } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import { MergedReadModel } from '../../../downstream/read-model/merged-read-model.ts';
import type { PositionToken, ReadModel } from '../../../downstream/read-model/queries.ts';
import { locateAt, locateAtLost } from '../../fleet/locate-keys.ts';
import type { InstanceRecords, Repairs } from '../../service/context/repairs.ts';
import type { FollowContext } from '../../service/records/follow-targets.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import { type Locate, locateInFleet } from '../../service/routing/moved-keys.ts';
import { callCluster, refusalOfCluster } from '../cluster-calls.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import { BatchAnswers } from './batch-answers.ts';
import { ChangeNotices } from './change-notices.ts';
import { ClusterAnswers } from './cluster-answers.ts';
import { changeParts, startParts } from './fleet-batches.ts';
import { fleetErasure } from './fleet-erasure.ts';
import { FleetFollow } from './fleet-follow.ts';
import { objectsOfFleet } from './fleet-objects.ts';
import { callForJson } from './pieces.ts';

/** Longest wait for the records of an instance, ms. The cluster reads up to 500,000 to find them. */
const RECORDS_MS_MAX = 60_000;

export function fleetQueries(clusters: Clusters, context: FollowContext): { readonly readModel: ReadModel; readonly repairs: Repairs } {
  const answers = new BatchAnswers(new ClusterAnswers(clusters, new ChangeNotices(clusters, context.timers)));
  const ofKey = (key: bigint): Promise<ProxiedCluster | Refusal> => clusters.lookUp(() => clusters.ofKey(key));
  const repairs: Repairs = {
    processedPosition: async (key) =>
      positionOf(await callCluster(await ofKey(key), RepairsService.getProcessedPosition, { key }, undefined)),
    partitionNumbers: () =>
      clusters.all
        .filter(({ entry }) => isLinked(entry))
        .flatMap(({ id, entry }) => Array.from({ length: entry.partitionCount }, (_, index) => partitionNumber(id, index + 1))),
    refreshPartitions: () => clusters.refresh(({ entry }) => isLinked(entry)),
    refuseWithoutList: () => (clusters.all.length === 0 ? clusters.noneAvailable() : undefined),
    locate(keys) {
      const askers = clusters.all
        .filter(({ entry }) => isLinked(entry))
        .map(({ id, channel, unavailable }): [number, Locate] => [id, unavailable ? async () => unavailable : locateAt(id, channel)]);
      for (const { id, entry } of clusters.all) if (entry.state === 'lost') askers.push([id, locateAtLost(id)]);
      return locateInFleet(new Map(askers), keys);
    },
    startBatch: (head, plan, items, requester) => startParts(clusters, { head, plan, items }, requester),
    changeBatch: (change, requester) => changeParts(clusters, answers.parts, change, requester),
    async deleteHistory(request, { caller, actor = '' }) {
      const cluster = await ofKey(request.processInstanceKey);
      const written = positionOf(await callCluster(cluster, RepairsService.deleteHistory, { ...request, actor }, caller));
      return isProblem<Refusal>(written) ? written : { partitionNumber: written.partitionId, position: Number(written.position) };
    },
    ...fleetErasure(clusters),
    referencedObjects: (search, requester) => objectsOfFleet(search, clusters, requester),
    async recordsOf(instance, { caller }, signal) {
      const processInstanceKey = BigInt(instance.processInstanceKey);
      const cluster = await ofKey(processInstanceKey);
      if (isProblem(cluster)) return cluster;
      const options = { caller, signal, timeoutMs: RECORDS_MS_MAX };
      return (
        refusalOfCluster(cluster) ??
        (await callForJson<ReadInstanceRecordsRequest, InstanceRecords>(
          cluster,
          RepairsService.readInstanceRecords,
          { processInstanceKey },
          options,
        ))
      );
    },
    follow: (call, { caller }) => new FleetFollow(call, clusters, context, caller).run(),
  };
  return { readModel: new MergedReadModel(answers), repairs };
}

function positionOf(response: { readonly position: PositionToken | undefined } | Refusal): PositionToken | Refusal {
  if (isProblem<Refusal>(response)) return response;
  return response.position ?? refuse(status.INTERNAL, 'internal error: the cluster has answered without a position');
}
