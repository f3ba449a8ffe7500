/**
 * The service millrace.v1.Commands: commands that the Zeebe-compatible gateway does not have. It
 * does not compile when a method of the contract is missing.
 */

import { encodeMessage } from '@millrace/proto/fast-writer';
import { CommandsService, CreateProcessInstancesResponse } from '@millrace/proto/v1/commands';
import { createInstance, createInstances, createItem } from '../../gateway/service/commands/create-instances.ts';
import { activateAdHocElements, evaluateConditionals, updateJob } from '../../gateway/service/commands/element-commands.ts';
import { correlate, publish } from '../../gateway/service/commands/message-commands.ts';
import { assignUserTask, claimUserTask, completeUserTask, updateUserTask } from '../../gateway/service/commands/user-task-commands.ts';
import { service, unary } from '../grpc/service.ts';

/** The generated service, with a faster encoder for its busiest response. */
const definition = {
  ...CommandsService,
  createProcessInstances: {
    ...CommandsService.createProcessInstances,
    responseSerialize: (response: CreateProcessInstancesResponse): Buffer => encodeMessage(CreateProcessInstancesResponse, response),
  },
};

export const commandsService = service(definition, {
  pinClock: unary(({ timeMs }, context, requester) => context.moveClock({ kind: 'PIN', atMs: Number(timeMs) }, requester)),
  advanceClock: unary(({ durationMs }, context, requester) => context.moveClock({ kind: 'ADVANCE', byMs: Number(durationMs) }, requester)),
  resetClock: unary((_request, context, requester) => context.moveClock({ kind: 'RESET' }, requester)),
  createProcessInstance: createInstance,
  createProcessInstances: { item: createItem, serve: unary(createInstances) },
  publishMessage: publish,
  correlateMessage: correlate,
  completeUserTask,
  assignUserTask,
  claimUserTask,
  updateUserTask,
  evaluateConditional: evaluateConditionals,
  activateAdHocElements,
  updateJob,
});
