/** Commands for user tasks that the engine manages itself: complete, assign, claim and update. */

import {
  AssignUserTaskRequest,
  AssignUserTaskResponse,
  ClaimUserTaskRequest,
  ClaimUserTaskResponse,
  CompleteUserTaskRequest,
  CompleteUserTaskResponse,
  UpdateUserTaskRequest,
  UpdateUserTaskResponse,
} from '@millrace/proto/v1/commands';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyCommand, CommandOf } from '../../../../core/protocol/record.ts';
import { status } from '../../../../core/protocol/status.ts';
import { userTask } from '../../../../core/protocol/values/job.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { type Caller, groupNamesOf } from '../authorization/caller.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { positionToken } from '../requests/position-token.ts';
import { refuse } from '../requests/refusal.ts';
import { checkedVariables } from '../requests/request-fields.ts';
import { userTaskCorrections } from './job-result.ts';

type UserTaskCommand = CommandOf<'USER_TASK'>;

export const completeUserTask: CommandRpc<CompleteUserTaskRequest, CompleteUserTaskResponse> = {
  name: 'v1.CompleteUserTask',
  operation: operations.completeUserTask,
  codec: commandCodec(CompleteUserTaskRequest, CompleteUserTaskResponse),
  keyOf: ({ userTaskKey }) => userTaskKey,
  prepare(request) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    return command(request.userTaskKey, 'COMPLETE', { variables, action: request.action || 'complete' });
  },
  authorize: limitedToOwnTask,
  respond,
};

/**
 * Assigns a task to a person, or to nobody when the assignee is empty. Without `allowOverride`, it
 * claims the task.
 */
export const assignUserTask: CommandRpc<AssignUserTaskRequest, AssignUserTaskResponse> = {
  name: 'v1.AssignUserTask',
  operation: operations.assignUserTask,
  codec: commandCodec(AssignUserTaskRequest, AssignUserTaskResponse),
  keyOf: ({ userTaskKey }) => userTaskKey,
  prepare({ userTaskKey, assignee, allowOverride, action }) {
    const intent = allowOverride === false ? 'CLAIM' : 'ASSIGN';
    return command(userTaskKey, intent, { assignee, action: action || (assignee === '' ? 'unassign' : 'assign') });
  },
  authorize: limitedToOwnTask,
  respond,
};

/** Assigns a task to a person, unless another person has it. */
export const claimUserTask: CommandRpc<ClaimUserTaskRequest, ClaimUserTaskResponse> = {
  name: 'v1.ClaimUserTask',
  operation: operations.claimUserTask,
  codec: commandCodec(ClaimUserTaskRequest, ClaimUserTaskResponse),
  keyOf: ({ userTaskKey }) => userTaskKey,
  prepare({ userTaskKey, assignee, action }) {
    if (assignee === '') return refuse(status.INVALID_ARGUMENT, 'the assignee is empty');
    return command(userTaskKey, 'CLAIM', { assignee, action: action || 'claim' });
  },
  authorize: limitedToOwnTask,
  respond,
};

/** Updates all attributes except the assignee. */
export const updateUserTask: CommandRpc<UpdateUserTaskRequest, UpdateUserTaskResponse> = {
  name: 'v1.UpdateUserTask',
  operation: operations.updateUserTask,
  codec: commandCodec(UpdateUserTaskRequest, UpdateUserTaskResponse),
  keyOf: ({ userTaskKey }) => userTaskKey,
  prepare({ userTaskKey, changes, action }) {
    const { corrections, correctedAttributes } = userTaskCorrections({ corrections: changes });
    if (correctedAttributes.includes('assignee'))
      return refuse(status.INVALID_ARGUMENT, 'an update cannot change the assignee; use AssignUserTask');
    if (correctedAttributes.length === 0) return refuse(status.INVALID_ARGUMENT, 'the update is empty: set at least one attribute');
    const value = {
      dueDate: corrections.dueDate,
      followUpDate: corrections.followUpDate,
      candidateGroupsList: corrections.candidateGroups,
      candidateUsersList: corrections.candidateUsers,
      priority: corrections.priority,
      changedAttributes: correctedAttributes,
      action: action || 'update',
    };
    return command(userTaskKey, 'UPDATE', value);
  },
  respond,
};

function command(userTaskKey: bigint, intent: UserTaskCommand['intent'], changes: Partial<UserTaskCommand['value']>): UserTaskCommand {
  const key = counterOfKey(userTaskKey);
  return { valueType: 'USER_TASK', intent, key, value: { ...userTask.codec.initial, userTaskKey: key, ...changes } };
}

/**
 * A caller with the permission `tasks` may act only on their own tasks. The REST API has checked that, but the assignment can change before
 * the command runs, so the engine checks again.
 */
function limitedToOwnTask(given: AnyCommand, { name, groups, rules }: Caller): AnyCommand {
  if (given.valueType !== 'USER_TASK' || !rules.some(({ may }) => may.includes('tasks'))) return given;
  return { ...given, value: { ...given.value, candidateUsersList: [name], candidateGroupsList: groupNamesOf(groups) } };
}

function respond(
  _record: unknown,
  partition: Partition,
  _context: unknown,
  _request: unknown,
  position: number,
): { positions: ReturnType<typeof positionToken>[] } {
  return { positions: [positionToken(partition, position)] };
}
