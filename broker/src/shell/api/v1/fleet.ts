/** The gRPC service millrace.v1.Fleet, of a broker or a proxy: shows and changes the list of the clusters that share one proxy address. */

import { FleetService as definition } from '@millrace/proto/v1/fleet';
import { status } from '../../../core/protocol/status.ts';
import { refuse } from '../../gateway/service/requests/refusal.ts';
import { service, unary } from '../grpc/service.ts';

const NO_FLEET = refuse(status.UNIMPLEMENTED, 'this gateway belongs to no cluster that can be in a fleet');

export const fleetService = service(definition, {
  listClusters: unary(async (request, { fleet }, requester) => (await fleet?.listClusters(request, requester)) ?? NO_FLEET),
  foundFleet: unary(async (request, { fleet }, requester) => (await fleet?.foundFleet(request, requester)) ?? NO_FLEET),
  addCluster: unary(async (request, { fleet }, requester) => (await fleet?.addCluster(request, requester)) ?? NO_FLEET),
  setClusterWeight: unary(async (request, { fleet }, requester) => (await fleet?.setClusterWeight(request, requester)) ?? NO_FLEET),
  drainCluster: unary(async (request, { fleet }, requester) => (await fleet?.drainCluster(request, requester)) ?? NO_FLEET),
  activateCluster: unary(async (request, { fleet }, requester) => (await fleet?.activateCluster(request, requester)) ?? NO_FLEET),
  removeCluster: unary(async (request, { fleet }, requester) => (await fleet?.removeCluster(request, requester)) ?? NO_FLEET),
  declareClusterLost: unary(async (request, { fleet }, requester) => (await fleet?.declareClusterLost(request, requester)) ?? NO_FLEET),
  forceHome: unary(async (request, { fleet }, requester) => (await fleet?.forceHome(request, requester)) ?? NO_FLEET),
});
