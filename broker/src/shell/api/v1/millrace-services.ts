/** Adds the services of the package millrace.v1 to a server. */

import type { GatewayContext } from '../../gateway/service/gateway-context.ts';
import { addCanceledJobFeed } from '../fleet/canceled-job-feed.ts';
import { addJobFeed } from '../fleet/job-feed.ts';
import { addFleetQueries } from '../fleet/queries.ts';
import type { ServiceHost } from '../wire/calls.ts';
import { addAdmin } from './admin.ts';
import { addAttempts } from './attempts.ts';
import { addCommands } from './commands.ts';
import { addFleet } from './fleet.ts';
import { addRecords } from './follow-records.ts';
import { addJobStream } from './job-stream.ts';
import { addLimits } from './limits.ts';
import { addLink } from './link.ts';
import { addPartitionsService } from './partitions.ts';
import { addSuspensions } from './suspensions.ts';
import { addWorkers } from './workers.ts';

export function addMillraceServices(server: ServiceHost, context: GatewayContext): void {
  addJobStream(server, context);
  addAttempts(server, context);
  addJobFeed(server, context);
  addCanceledJobFeed(server, context);
  addCommands(server, context);
  addSuspensions(server, context);
  addLimits(server, context);
  addWorkers(server, context);
  addRecords(server, context);
  addAdmin(server, context);
  addPartitionsService(server, context);
  addFleet(server, context);
  addLink(server, context);
  addFleetQueries(server, context);
}
