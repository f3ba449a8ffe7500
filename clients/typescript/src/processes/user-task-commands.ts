/**
 * Commands for user tasks. Millrace only: Zeebe's gRPC contract has none, so other gateways answer
 * UNIMPLEMENTED.
 */

import type { Api } from '../api/gen/api.ts';
import { changesToWire, type UserTaskChanges } from '../jobs/job-commands.ts';
import type { CallOptions } from '../options.ts';
import type { KeyInput } from '../values/keys.ts';
import type { Written } from '../values/position-token.ts';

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

/** Creates the commands on top of the generated calls. */
export function createUserTaskCommands(api: Api): UserTaskCommands {
  return {
    completeUserTask: api.completeUserTask,
    assignUserTask: api.assignUserTask,
    claimUserTask: api.claimUserTask,
    updateUserTask: async ({ userTaskKey, action, changes }, options) =>
      api.updateUserTask({ userTaskKey, action, changes: changesToWire(changes) }, options),
  };
}
