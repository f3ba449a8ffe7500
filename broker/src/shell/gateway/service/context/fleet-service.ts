/**
 * The operations on a fleet's list of clusters, without a transport. The *home* is the cluster that changes the list and takes deployments.
 */
import type {
  ActivateClusterRequest,
  AddClusterRequest,
  AddClusterResponse,
  ClusterList,
  DeclareClusterLostRequest,
  DrainClusterRequest,
  ForceHomeRequest,
  FoundFleetRequest,
  ListClustersRequest,
  ListClustersResponse,
  RemoveClusterRequest,
  SetClusterWeightRequest,
} from '@millrace/proto/v1/fleet';
import type { Caller } from '../authorization/caller.ts';
import type { Refusal } from '../requests/refusal.ts';

/** The response of most changes. */
export interface ListAfterwards {
  list: ClusterList | undefined;
}

/** The permission of the caller was checked before. */
type Method<Request, Response = ListAfterwards> = (
  request: Request,
  requester: { readonly caller?: Caller | undefined },
) => Promise<Response | Refusal>;

/** A broker does the work; a proxy passes changes on to one. */
export interface FleetService {
  readonly listClusters: Method<ListClustersRequest, ListClustersResponse>;
  readonly foundFleet: Method<FoundFleetRequest>;
  readonly addCluster: Method<AddClusterRequest, AddClusterResponse>;
  readonly setClusterWeight: Method<SetClusterWeightRequest>;
  readonly drainCluster: Method<DrainClusterRequest>;
  readonly activateCluster: Method<ActivateClusterRequest>;
  readonly removeCluster: Method<RemoveClusterRequest>;
  readonly declareClusterLost: Method<DeclareClusterLostRequest>;
  readonly forceHome: Method<ForceHomeRequest>;
}
