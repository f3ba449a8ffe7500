/** Reads the properties of a user task from the reserved headers of a task listener job. */
import type { UserTaskProperties } from '@millrace/proto/gateway';
import type { Value } from '../../../core/protocol/value-types.ts';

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
  return text !== undefined && /^-?\d{1,19}$/.test(text) ? BigInt(text) : undefined;
}
