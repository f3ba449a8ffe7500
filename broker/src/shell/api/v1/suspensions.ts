/** The service millrace.v1.Suspensions, in a broker and in a proxy. */
import { SuspensionsService } from '@millrace/proto/v1/suspensions';
import * as commands from '../../gateway/service/commands/suspension-commands.ts';
import type { ServiceContext } from '../../gateway/service/gateway-context.ts';
import { listSuspensions } from '../../gateway/service/list-suspensions.ts';
import { commandHandler, unaryHandler } from '../grpc/handlers.ts';
import type { ServiceHost } from '../wire/calls.ts';

export function addSuspensions(server: ServiceHost, context: ServiceContext): void {
  server.addService(SuspensionsService, {
    suspendProcessInstance: commandHandler(commands.suspendProcessInstance, context),
    resumeProcessInstance: commandHandler(commands.resumeProcessInstance, context),
    suspendProcess: commandHandler(commands.suspendProcess, context),
    resumeProcess: commandHandler(commands.resumeProcess, context),
    suspendJobType: commandHandler(commands.suspendJobType, context),
    resumeJobType: commandHandler(commands.resumeJobType, context),
    listSuspensions: unaryHandler((request, requester) => listSuspensions(request, context, requester)),
  });
}
