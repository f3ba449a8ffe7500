/** Reads the properties of a user task from the reserved headers of a task listener job. */
import type { ActivatedJob, UserTaskProperties } from '@millrace/proto/gateway';
import { FORM_KEY_HEADER } from '../../../../core/protocol/header-keys.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';

/** Prefix of the headers that the engine sets. */
const RESERVED = 'io.camunda.zeebe:';

/** Returns the properties. A property without a header is undefined. */
export function userTaskProperties(job: Value<'JOB'>): UserTaskProperties {
  const header = (name: string): string | undefined => job.customHeaders[RESERVED + name];
  return {
    action: header('action'),
    assignee: header('assignee'),
    candidateGroups: listOf(header('candidateGroups')),
    candidateUsers: listOf(header('candidateUsers')),
    changedAttributes: job.changedAttributes.length > 0 ? [...job.changedAttributes] : listOf(header('changedAttributes')),
    dueDate: header('dueDate'),
    followUpDate: header('followUpDate'),
    formKey: integer(header('formKey')),
    priority: header('priority') === undefined ? undefined : Number(header('priority')),
    userTaskKey: integer(header('userTaskKey')),
  };
}

/** Returns the key of the deployed form that the headers of a job name, as JSON text. */
export function formKeyOf(customHeaders: string): bigint | undefined {
  return customHeaders.includes(FORM_KEY_HEADER)
    ? integer((JSON.parse(customHeaders) as Record<string, string>)[FORM_KEY_HEADER])
    : undefined;
}

/** Returns the job with another key for its form. */
export function withFormKey(job: ActivatedJob, formKey: bigint): ActivatedJob {
  const customHeaders = JSON.stringify({ ...(JSON.parse(job.customHeaders) as object), [FORM_KEY_HEADER]: String(formKey) });
  return { ...job, customHeaders, userTask: job.userTask && { ...job.userTask, formKey } };
}

/** The headers hold lists as JSON text. */
function listOf(text: string | undefined): string[] {
  if (text === undefined) return [];
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) ? list.map(String) : [];
  } catch {
    return [];
  }
}

function integer(text: string | undefined): bigint | undefined {
  return text !== undefined && /^-?\d{1,19}$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text) ? BigInt(text) : undefined;
}
