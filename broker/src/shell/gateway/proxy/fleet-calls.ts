/** The service Fleet in a proxy: it shows what the proxy knows, and passes changes to a cluster. */
import { type ClusterList, type ListClustersResponse, FleetService as methods } from '@millrace/proto/v1/fleet';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { CallFailure, ChannelMethod } from '../fleet/channel.ts';
import { listMessage, listOfMessage } from '../fleet/fleet-list.ts';
import type { FleetService } from '../service/context/fleet-service.ts';
import type { Requester } from '../service/context/submit.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import type { FleetClusters } from './fleet-clusters.ts';

/** A change waits for other clusters, ms. */
const CHANGE_TIMEOUT_MS = 30_000;

export function proxyFleet(clusters: FleetClusters): FleetService {
  return {
    listClusters: ({ localOnly }) => listClusters(clusters, localOnly),
    foundFleet: (request, requester) => changeFleet(clusters, methods.foundFleet, request, requester),
    addCluster: (request, requester) => changeFleet(clusters, methods.addCluster, request, requester),
    setClusterWeight: (request, requester) => changeFleet(clusters, methods.setClusterWeight, request, requester),
    drainCluster: (request, requester) => changeFleet(clusters, methods.drainCluster, request, requester),
    activateCluster: (request, requester) => changeFleet(clusters, methods.activateCluster, request, requester),
    removeCluster: (request, requester) => changeFleet(clusters, methods.removeCluster, request, requester),
    declareClusterLost: (request, requester) => changeFleet(clusters, methods.declareClusterLost, request, requester),
    forceHome: (request, requester) => changeFleet(clusters, methods.forceHome, request, requester),
  };
}

async function listClusters(clusters: FleetClusters, isLocal: boolean): Promise<ListClustersResponse | Refusal> {
  if (!isLocal) await clusters.refresh();
  const { list, all } = clusters;
  if (list === undefined) return clusters.noneAvailable();
  return {
    list: listMessage(list),
    reports: all.flatMap(({ report, isAnswering }) => (isAnswering && report !== undefined ? report : [])),
    health: all.map((cluster) => ({
      clusterId: cluster.id,
      reachable: cluster.health === 'up',
      problem: cluster.reason || cluster.weakness,
      share: clusters.shareOf(cluster),
    })),
    fromProxy: true,
  };
}

/** Any cluster but a foreign (Zeebe) one can serve a change. The home, which alone changes the list, is preferred if it is up. */
async function changeFleet<Request, Response extends { readonly list?: ClusterList | undefined }>(
  clusters: FleetClusters,
  method: ChannelMethod<Request, Response>,
  request: Request,
  { caller }: Requester,
): Promise<Response | Refusal> {
  const able = clusters.all.filter(({ health, entry }) => health === 'up' && !entry.isForeign);
  const cluster = able.find(({ id }) => id === clusters.list?.homeId) ?? able[0];
  if (cluster === undefined) return refuse(status.UNAVAILABLE, `no cluster can change the list: ${clusters.noneAvailable().problem}`);
  const answer = await cluster.channel.call(method, request, { caller, timeoutMs: CHANGE_TIMEOUT_MS });
  if (!isProblem<CallFailure>(answer) && answer.list !== undefined) clusters.adopt(listOfMessage(answer.list), `cluster ${cluster.id}`);
  return answer;
}
