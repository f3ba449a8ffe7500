/**
 * The service millrace.v1.Commands: commands that the Zeebe-compatible gateway does not have. It
 * does not compile when a method of the contract is missing.
 */

import { encodeMessage } from '@millrace/proto/fast-writer';
import {
  type AdvanceClockRequest,
  type AdvanceClockResponse,
  CommandsService,
  CreateProcessInstancesResponse,
} from '@millrace/proto/v1/commands';
import { advanceWhenIdle } from '../../gateway/service/admin/advance-when-idle.ts';
import { createInstance, createInstances, createItem } from '../../gateway/service/commands/create-instances.ts';
import { activateAdHocElements, evaluateConditionals, updateJob } from '../../gateway/service/commands/element-commands.ts';
import { correlate, publish } from '../../gateway/service/commands/message-commands.ts';
import { assignUserTask, claimUserTask, completeUserTask, updateUserTask } from '../../gateway/service/commands/user-task-commands.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import { unaryHandler } from '../grpc/handlers.ts';
import { service, unary } from '../grpc/service.ts';
import type { UnaryHandler } from '../wire/calls.ts';

/** The generated service, with a faster encoder for its busiest response. */
const definition = {
  ...CommandsService,
  createProcessInstances: {
    ...CommandsService.createProcessInstances,
    responseSerialize: (response: CreateProcessInstancesResponse): Buffer => encodeMessage(CreateProcessInstancesResponse, response),
  },
};

function advanceClock(context: ServiceContext): UnaryHandler<AdvanceClockRequest, AdvanceClockResponse> {
  return (call, respond) => {
    const { durationMs, whenIdle } = call.request;
    const byMs = Number(durationMs);
    if (whenIdle !== undefined) call.sendHeaders();
    unaryHandler<AdvanceClockRequest, AdvanceClockResponse>((_request, requester) =>
      whenIdle === undefined
        ? context.moveClock({ kind: 'ADVANCE', byMs }, requester)
        : advanceWhenIdle({ ...whenIdle, byMs, isAbandoned: () => call.cancelled === true }, context, requester),
    )(call, respond);
  };
}

export const commandsService = service(definition, {
  pinClock: unary(({ timeMs }, context, requester) => context.moveClock({ kind: 'PIN', atMs: Number(timeMs) }, requester)),
  advanceClock,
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
