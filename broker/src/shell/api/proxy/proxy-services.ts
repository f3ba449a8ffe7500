/** The gRPC services of a proxy. Most are those of a broker, on another context. */

import { AdminService, GetTopologyResponse } from '@millrace/proto/v1/admin';
import { PartitionsService } from '@millrace/proto/v1/partitions';
import { notInProxy } from '../../gateway/proxy/own-address.ts';
import type { ProxyContext } from '../../gateway/proxy/proxy-context.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { unaryHandler } from '../grpc/handlers.ts';
import { addGatewayServices } from '../server/gateway.ts';
import { brokerOf } from '../v1/admin.ts';
import { addAttempts } from '../v1/attempts.ts';
import { addCommands } from '../v1/commands.ts';
import { addFleet } from '../v1/fleet.ts';
import { addRecords } from '../v1/follow-records.ts';
import { addJobStream } from '../v1/job-stream.ts';
import { addLimits } from '../v1/limits.ts';
import { addSuspensions } from '../v1/suspensions.ts';
import { addWorkers } from '../v1/workers.ts';
import type { Failure, HandlersOf, ResponseStream, ServiceHost } from '../wire/calls.ts';

/** `restAddress` returns `host:port` of the proxy's REST API. */
export function addProxyServices(server: ServiceHost, context: ProxyContext, restAddress: () => string): void {
  addGatewayServices(server, context);
  addJobStream(server, context);
  addAttempts(server, context);
  addCommands(server, context);
  addSuspensions(server, context);
  addLimits(server, context);
  addWorkers(server, context);
  addRecords(server, context);
  addProxyAdmin(server, context, restAddress);
  addFleet(server, context);
}

/** Only the topology makes sense for a whole fleet. */
function addProxyAdmin(server: ServiceHost, { cluster, clusters }: ProxyContext, restAddress: () => string): void {
  const refusals = Object.entries(AdminService).map(([name, { path }]) => [
    name,
    (call: ResponseStream<unknown>, respond?: (failure: Failure) => void): void => {
      const failure = grpcError(notInProxy(path.slice(path.lastIndexOf('/') + 1), clusters));
      if (respond === undefined) call.emit('error', failure);
      else respond(failure);
    },
  ]);
  const getTopology = unaryHandler(async () => {
    const { clusterId, nodeId, clusterSize, partitionCount, replicationFactor, version } = cluster;
    // The partitions have their numbers already.
    const brokers = (await cluster.askBrokers()).map((broker) => brokerOf(broker, { clusterId: 0 }));
    const sizes = { clusterSize, partitionCount, replicationFactor };
    return GetTopologyResponse.fromPartial({ ...sizes, clusterId, nodeId, version, brokers, restAddress: restAddress() });
  });
  server.addService(PartitionsService, {
    removePartitions: unaryHandler<object, never>(async () => notInProxy('RemovePartitions', clusters)),
    getPartitionRemoval: unaryHandler<object, never>(async () => notInProxy('GetPartitionRemoval', clusters)),
  });
  server.addService(AdminService, { ...Object.fromEntries(refusals), getTopology } as HandlersOf<typeof AdminService>);
}
