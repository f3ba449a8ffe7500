/**
 * Commands for user tasks. Millrace only: Zeebe's gRPC contract has none, so other gateways answer
 * UNIMPLEMENTED.
 */
import { CommandsService } from '@millrace/proto/v1/commands';
import { changesToWire, type UserTaskChanges } from './job-commands.ts';
import { type KeyInput, keyToWire } from './keys.ts';
import type { CallOptions } from './options.ts';
import { type Written, writtenFromWire } from './position-token.ts';
import type { Transport } from './transport.ts';
import { encodeVariablesLeniently } from './variables.ts';

interface OfUserTask {
  readonly userTaskKey: KeyInput<'userTask'>;
  /**
   * Name of the action, which listeners and records see. Default: the name of the command, such as
   * 'claim'.
   */
  readonly action?: string | undefined;
}

/**
 * Commands for user tasks. They reject with NOT_FOUND when the task does not exist, and with
 * FAILED_PRECONDITION when it is ending.
 */
export interface UserTaskCommands {
  /**
   * Completes a task. FAILED_PRECONDITION also when a listener denies it.
   *
   * @example
   * await client.completeUserTask({ userTaskKey, variables: { approved: true } });
   */
  completeUserTask(request: OfUserTask & { readonly variables?: object | undefined }, options?: CallOptions): Promise<Written>;
  /**
   * Assigns a task; an empty assignee removes the assignment. With `allowOverride: false` the task
   * must be unassigned. Default: true.
   *
   * @example
   * await client.assignUserTask({ userTaskKey, assignee: 'ada' });
   */
  assignUserTask(
    request: OfUserTask & { readonly assignee: string; readonly allowOverride?: boolean | undefined },
    options?: CallOptions,
  ): Promise<Written>;
  /**
   * Assigns a task that nobody else has. FAILED_PRECONDITION when another person has it.
   *
   * @example
   * await client.claimUserTask({ userTaskKey, assignee: 'ada' });
   */
  claimUserTask(request: OfUserTask & { readonly assignee: string }, options?: CallOptions): Promise<Written>;
  /**
   * Changes attributes of a task. INVALID_ARGUMENT when there are no changes.
   *
   * @example
   * await client.updateUserTask({ userTaskKey, changes: { priority: 80 } });
   */
  updateUserTask(request: OfUserTask & { readonly changes: Omit<UserTaskChanges, 'assignee'> }, options?: CallOptions): Promise<Written>;
}

const idempotent = { idempotent: true };

/** Creates the commands on top of a transport. */
export function createUserTaskCommands(transport: Transport): UserTaskCommands {
  return {
    async completeUserTask({ userTaskKey, action, variables }, options) {
      const message = { userTaskKey: keyToWire(userTaskKey), variables: encodeVariablesLeniently(variables), action: action ?? '' };
      return writtenFromWire(await transport.unary(CommandsService.completeUserTask, message, idempotent, options));
    },
    async assignUserTask({ userTaskKey, action, assignee, allowOverride }, options) {
      const message = { userTaskKey: keyToWire(userTaskKey), assignee, allowOverride, action: action ?? '' };
      return writtenFromWire(await transport.unary(CommandsService.assignUserTask, message, idempotent, options));
    },
    async claimUserTask({ userTaskKey, action, assignee }, options) {
      const message = { userTaskKey: keyToWire(userTaskKey), assignee, action: action ?? '' };
      return writtenFromWire(await transport.unary(CommandsService.claimUserTask, message, idempotent, options));
    },
    async updateUserTask({ userTaskKey, action, changes }, options) {
      const message = { userTaskKey: keyToWire(userTaskKey), changes: changesToWire(changes), action: action ?? '' };
      return writtenFromWire(await transport.unary(CommandsService.updateUserTask, message, idempotent, options));
    },
  };
}
