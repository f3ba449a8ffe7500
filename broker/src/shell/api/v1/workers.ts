/** The service millrace.v1.Workers, in a broker and in a proxy. */
import { WorkersService } from '@millrace/proto/v1/workers';
import type { ServiceContext } from '../../gateway/service/gateway-context.ts';
import { unaryHandler } from '../grpc/handlers.ts';
import type { ServiceHost } from '../wire/calls.ts';

export function addWorkers(server: ServiceHost, { workerQueries }: ServiceContext): void {
  server.addService(WorkersService, {
    listWorkers: unaryHandler(workerQueries.listWorkers),
    getJobBacklog: unaryHandler(workerQueries.getJobBacklog),
    listJobDeliveries: unaryHandler(workerQueries.listJobDeliveries),
  });
}
