/**
 * The service millrace.v1.Commands: commands that the Zeebe-compatible gateway does not have. It
 * does not compile when a method of the contract is missing.
 */

import { encodeMessage } from '@millrace/proto/fast-writer';
import { CommandsService, CreateProcessInstancesResponse } from '@millrace/proto/v1/commands';
import { createInstance, createInstances } from '../../gateway/service/commands/create-instances.ts';
import { activateAdHocElements, evaluateConditionals, updateJob } from '../../gateway/service/commands/element-commands.ts';
import { correlate, publish } from '../../gateway/service/commands/message-commands.ts';
import { assignUserTask, claimUserTask, completeUserTask, updateUserTask } from '../../gateway/service/commands/user-task-commands.ts';
import type { ServiceContext } from '../../gateway/service/gateway-context.ts';
import { commandHandler, unaryHandler } from '../grpc/handlers.ts';
import type { ServiceHost } from '../wire/calls.ts';

/** The generated service, with a faster encoder for its busiest response. */
const service = {
  ...CommandsService,
  createProcessInstances: {
    ...CommandsService.createProcessInstances,
    responseSerialize: (response: CreateProcessInstancesResponse): Buffer => encodeMessage(CreateProcessInstancesResponse, response),
  },
};

export function addCommands(server: ServiceHost, context: ServiceContext): void {
  server.addService(service, {
    pinClock: unaryHandler(({ timeMs }, requester) => context.moveClock({ kind: 'PIN', atMs: Number(timeMs) }, requester)),
    advanceClock: unaryHandler(({ durationMs }, requester) => context.moveClock({ kind: 'ADVANCE', byMs: Number(durationMs) }, requester)),
    resetClock: unaryHandler((_request, requester) => context.moveClock({ kind: 'RESET' }, requester)),
    createProcessInstance: commandHandler(createInstance, context),
    createProcessInstances: unaryHandler((request, requester) => createInstances(request, context, requester)),
    publishMessage: commandHandler(publish, context),
    correlateMessage: commandHandler(correlate, context),
    completeUserTask: commandHandler(completeUserTask, context),
    assignUserTask: commandHandler(assignUserTask, context),
    claimUserTask: commandHandler(claimUserTask, context),
    updateUserTask: commandHandler(updateUserTask, context),
    evaluateConditional: commandHandler(evaluateConditionals, context),
    activateAdHocElements: commandHandler(activateAdHocElements, context),
    updateJob: commandHandler(updateJob, context),
  });
}
