/** The service millrace.v1.Attempts, in a broker and in a proxy. */
import { AttemptsService } from '@millrace/proto/v1/attempts';
import { handOverJob, saveCheckpoint } from '../../gateway/service/commands/attempt-commands.ts';
import type { ServiceContext } from '../../gateway/service/gateway-context.ts';
import { commandHandler } from '../grpc/handlers.ts';
import type { ServiceHost } from '../wire/calls.ts';

export function addAttempts(server: ServiceHost, context: ServiceContext): void {
  server.addService(AttemptsService, {
    saveCheckpoint: commandHandler(saveCheckpoint, context),
    handOverJob: commandHandler(handOverJob, context),
  });
}
