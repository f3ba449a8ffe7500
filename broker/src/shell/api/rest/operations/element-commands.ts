/** Commands for incidents, variables, ad-hoc sub-processes and user tasks. */

import { activateAdHocElements } from '../../../gateway/service/commands/element-commands.ts';
import { resolveIncident } from '../../../gateway/service/commands/resolve-incident.ts';
import { setVariables } from '../../../gateway/service/commands/set-variables.ts';
import { assignUserTask, completeUserTask, updateUserTask } from '../../../gateway/service/commands/user-task-commands.ts';
import { command, type Operation } from '../operation.ts';
import { document, flag, integer, list, object, optional, text } from '../shape.ts';
import { operationReference, referenceOf } from './common-members.ts';
import { listOf } from './job-commands.ts';

const userTaskCommands: readonly Operation[] = [
  command({
    id: 'completeUserTask',
    method: 'POST',
    path: '/user-tasks/{userTaskKey}/completion',
    summary: 'Completes a user task. Its variables become variables of the process instance.',
    rpc: completeUserTask,
    body: object({ variables: optional(document), action: optional(text) }),
    request: ({ variables = '', action = '' }, { userTaskKey = 0n }) => ({ userTaskKey, variables, action }),
  }),
  command({
    id: 'assignUserTask',
    method: 'POST',
    path: '/user-tasks/{userTaskKey}/assignment',
    summary: 'Assigns a user task to a person. With allowOverride false, it is refused if another person has the task.',
    rpc: assignUserTask,
    body: object({ assignee: optional(text), allowOverride: optional(flag), action: optional(text) }),
    request: ({ assignee = '', allowOverride, action = '' }, { userTaskKey = 0n }) => ({ userTaskKey, assignee, allowOverride, action }),
  }),
  command({
    id: 'unassignUserTask',
    method: 'DELETE',
    path: '/user-tasks/{userTaskKey}/assignee',
    summary: 'Takes a user task away from its assignee.',
    rpc: assignUserTask,
    request: (_body, { userTaskKey = 0n }) => ({ userTaskKey, assignee: '', allowOverride: undefined, action: '' }),
  }),
  command({
    id: 'updateUserTask',
    method: 'PATCH',
    path: '/user-tasks/{userTaskKey}',
    summary: 'Changes dates, candidates and priority of a user task. An absent attribute stays, an empty one is cleared.',
    rpc: updateUserTask,
    body: object({
      changeset: optional(
        object({
          dueDate: optional(text),
          followUpDate: optional(text),
          candidateUsers: optional(list(text)),
          candidateGroups: optional(list(text)),
          priority: optional(integer),
        }),
      ),
      action: optional(text),
    }),
    request: ({ changeset, action = '' }, { userTaskKey = 0n }) => ({
      userTaskKey,
      changes: {
        ...changeset,
        candidateUsers: listOf(changeset?.candidateUsers),
        candidateGroups: listOf(changeset?.candidateGroups),
      },
      action,
    }),
  }),
];

export const elementCommands: readonly Operation[] = [
  command({
    id: 'resolveIncident',
    method: 'POST',
    path: '/incidents/{incidentKey}/resolution',
    summary: 'Resolves an incident: the broker tries the failed step again.',
    rpc: resolveIncident,
    body: object({ operationReference }),
    request: (body, { incidentKey = 0n }) => ({ incidentKey, ...referenceOf(body) }),
  }),
  command({
    id: 'createElementInstanceVariables',
    method: 'PUT',
    path: '/element-instances/{elementInstanceKey}/variables',
    summary: 'Sets variables in the scope of an element instance or process instance.',
    rpc: setVariables,
    body: object({ variables: document, local: optional(flag), operationReference }),
    request: ({ variables, local = false, ...rest }, { elementInstanceKey = 0n }) => ({
      elementInstanceKey,
      variables,
      local,
      ...referenceOf(rest),
    }),
  }),
  command({
    id: 'activateAdHocSubProcessActivities',
    method: 'POST',
    path: '/element-instances/ad-hoc-activities/{adHocSubProcessInstanceKey}/activation',
    summary: 'Activates elements of a running ad-hoc sub-process.',
    rpc: activateAdHocElements,
    body: object({
      elements: list(object({ elementId: text, variables: optional(document) })),
      cancelRemainingInstances: optional(flag),
    }),
    request: ({ elements, cancelRemainingInstances = false }, { adHocSubProcessInstanceKey = 0n }) => ({
      adHocSubProcessInstanceKey,
      elements: elements.map(({ elementId, variables = '' }) => ({ elementId, variables })),
      cancelRemainingInstances,
    }),
  }),
  ...userTaskCommands,
];
