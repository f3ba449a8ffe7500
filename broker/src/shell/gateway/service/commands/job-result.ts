/** Reads the result that a worker sends for a listener job or an ad-hoc sub-process. */

import type { JobResult } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { job } from '../../../../core/protocol/values/job.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { checkedVariables } from '../requests/request-fields.ts';

type ResultValue = Value<'JOB'>['result'];

/**
 * Converts the result to the form of the record. Returns a refusal when the variables of an element
 * are not valid, or when a denied result also has corrections.
 */
export function jobResult(result: JobResult): ResultValue | Refusal {
  const activateElements: ResultValue['activateElements'][number][] = [];
  for (const element of result.activateElements) {
    const variables = checkedVariables(element.variables);
    if (isProblem(variables)) return variables;
    activateElements.push({ elementId: element.elementId, variables });
  }
  const { corrections, correctedAttributes } = userTaskCorrections(result);
  if (result.denied === true && correctedAttributes.length > 0)
    return refuse(status.INVALID_ARGUMENT, 'Expected to complete a task listener job with corrections, but the job result is denied');
  return {
    type: result.type ?? '',
    denied: result.denied ?? false,
    deniedReason: result.deniedReason ?? '',
    corrections,
    correctedAttributes,
    activateElements,
    isCompletionConditionFulfilled: result.isCompletionConditionFulfilled ?? false,
    isCancelRemainingInstances: result.isCancelRemainingInstances ?? false,
  };
}

/**
 * Converts corrections of user task attributes. An absent attribute stays as it is and an empty one
 * is cleared; `correctedAttributes` lists those that were sent.
 */
export function userTaskCorrections(result: Pick<JobResult, 'corrections'>): Pick<ResultValue, 'corrections' | 'correctedAttributes'> {
  const given = result.corrections;
  const initial = job.codec.initial.result.corrections;
  if (given === undefined) return { corrections: initial, correctedAttributes: [] };
  const correctedAttributes: string[] = [];
  const take = <T>(name: string, value: T | undefined, absent: T): T => {
    if (value === undefined) return absent;
    correctedAttributes.push(name);
    return value;
  };
  const corrections = {
    assignee: take('assignee', given.assignee, initial.assignee),
    dueDate: take('dueDate', given.dueDate, initial.dueDate),
    followUpDate: take('followUpDate', given.followUpDate, initial.followUpDate),
    candidateGroups: take('candidateGroupsList', given.candidateGroups?.values, initial.candidateGroups as string[]),
    candidateUsers: take('candidateUsersList', given.candidateUsers?.values, initial.candidateUsers as string[]),
    priority: take('priority', given.priority, initial.priority),
  };
  return { corrections, correctedAttributes };
}
