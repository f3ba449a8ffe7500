/** The service millrace.v1.Fleet, of a broker or a proxy. */
import { FleetService as definition } from '@millrace/proto/v1/fleet';
import type { FleetService } from '../../gateway/service/admin/fleet-service.ts';
import { unaryHandler } from '../grpc/handlers.ts';
import type { ServiceHost } from '../wire/calls.ts';

export function addFleet(server: ServiceHost, { fleet }: { readonly fleet?: FleetService | undefined }): void {
  if (fleet === undefined) return;
  server.addService(definition, {
    listClusters: unaryHandler((request, requester) => fleet.listClusters(request, requester)),
    foundFleet: unaryHandler((request, requester) => fleet.foundFleet(request, requester)),
    addCluster: unaryHandler((request, requester) => fleet.addCluster(request, requester)),
    setClusterWeight: unaryHandler((request, requester) => fleet.setClusterWeight(request, requester)),
    drainCluster: unaryHandler((request, requester) => fleet.drainCluster(request, requester)),
    activateCluster: unaryHandler((request, requester) => fleet.activateCluster(request, requester)),
    removeCluster: unaryHandler((request, requester) => fleet.removeCluster(request, requester)),
    declareClusterLost: unaryHandler((request, requester) => fleet.declareClusterLost(request, requester)),
    forceHome: unaryHandler((request, requester) => fleet.forceHome(request, requester)),
  });
}
