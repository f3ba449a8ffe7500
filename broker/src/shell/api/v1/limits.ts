/** The service millrace.v1.Limits, in a broker and in a proxy. */
import { LimitsService } from '@millrace/proto/v1/limits';
import { removeJobLimit, setJobLimit } from '../../gateway/service/commands/job-limit-commands.ts';
import type { ServiceContext } from '../../gateway/service/gateway-context.ts';
import { commandHandler, unaryHandler } from '../grpc/handlers.ts';
import type { ServiceHost } from '../wire/calls.ts';

export function addLimits(server: ServiceHost, context: ServiceContext): void {
  server.addService(LimitsService, {
    setJobLimit: commandHandler(setJobLimit, context),
    removeJobLimit: commandHandler(removeJobLimit, context),
    listJobLimits: unaryHandler(context.listJobLimits),
  });
}
