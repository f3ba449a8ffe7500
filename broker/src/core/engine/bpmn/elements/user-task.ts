/**
 * The user task. The broker manages it (the native kind), or it is a job with reserved headers.
 * BPMN 2.0.2 section 10.3.4.
 */
import type { UserTask } from '../../../model/executable.ts';
import { wireKey } from '../../../protocol/key.ts';
import { createJob } from '../../jobs/jobs.ts';
import type { ElementContext } from '../../processing/element-context.ts';
import { planUserTask, type UserTaskPlan } from '../lifecycle/user-task-plan.ts';
import { cancelUserTask, createUserTask } from '../lifecycle/user-tasks.ts';
import type { ElementBehavior } from './behavior.ts';

/** Type of the job of a user task that is not native. */
const JOB_TYPE = 'io.camunda.zeebe:userTask';
/** Prefix of the headers that the engine sets. */
const RESERVED = 'io.camunda.zeebe:';

export const userTask: ElementBehavior<UserTaskPlan> = {
  mappings: 'both',
  subscribes: 'boundary',
  prepare: (context) => planUserTask(context, taskOf(context)),
  enter(context, plan) {
    if (taskOf(context).native) createUserTask(context, taskOf(context), plan);
    else createJob(context, { type: JOB_TYPE, retries: 1, priority: 0, headers: headersOf(context, plan) });
  },
  activated: () => 'wait',
  terminating: (context) => cancelUserTask(context),
};

function taskOf(context: ElementContext): UserTask {
  const task = context.element.userTask;
  if (task === undefined) throw new Error(`Expected element ${context.element.id} to be a user task, but it is none`);
  return task;
}

function headersOf(context: ElementContext, plan: UserTaskPlan): Record<string, string> {
  const { deploymentPartition } = context.p.config;
  const formKey = plan.form === undefined ? plan.formKey : String(wireKey(deploymentPartition, plan.form.value.formKey));
  const headers: Record<string, string> = { ...taskOf(context).headers };
  const set = (name: string, value: string): void => {
    if (value !== '') headers[RESERVED + name] = value;
  };
  set('assignee', plan.assignee);
  set('candidateGroups', plan.candidateGroups === undefined ? '' : JSON.stringify(plan.candidateGroups));
  set('candidateUsers', plan.candidateUsers === undefined ? '' : JSON.stringify(plan.candidateUsers));
  set('dueDate', plan.dueDate);
  set('followUpDate', plan.followUpDate);
  set('formKey', formKey);
  return headers;
}
