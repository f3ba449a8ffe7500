/** The service millrace.v1.Partitions. */
import { PartitionsService } from '@millrace/proto/v1/partitions';
import { removePartitions } from '../../gateway/service/admin/removal/remove-partitions.ts';
import type { GatewayContext } from '../../gateway/service/gateway-context.ts';
import { unaryHandler } from '../grpc/handlers.ts';
import type { ServiceHost } from '../wire/calls.ts';

export function addPartitionsService(server: ServiceHost, context: GatewayContext): void {
  server.addService(PartitionsService, {
    removePartitions: unaryHandler((request, requester) => removePartitions(request, context, requester)),
    getPartitionRemoval: unaryHandler((_request, requester) => removePartitions(undefined, context, requester)),
  });
}
