/** Finds the tenant of what a command is about. A command can be limited to some tenants: see `RecordOf.tenantIds`. */
import { type AnyRecord, type Rejection, rejection } from '../../protocol/record.ts';
import type { State } from '../state/state.ts';

/** Refuses a command about something of another tenant. The text is the same if there is no such thing. */
export function refuseForeignTenant(state: State, command: AnyRecord): Rejection | undefined {
  const { tenantIds } = command;
  if (tenantIds === undefined) return undefined;
  const tenantId = tenantOf(state, command);
  if (tenantId !== undefined && tenantIds.includes(tenantId)) return undefined;
  return rejection('NOT_FOUND', `Expected to find this in tenant ${tenantIds.join(' or ')}, but there is no such thing`);
}

/** Returns undefined if nothing has the key of the command, and for commands that are about no single thing. */
function tenantOf(state: State, command: AnyRecord): string | undefined {
  const { key } = command;
  switch (command.valueType) {
    case 'PROCESS_INSTANCE':
    case 'INSTANCE_SUSPENSION':
    case 'PROCESS_INSTANCE_MODIFICATION':
    case 'PROCESS_INSTANCE_MIGRATION':
    case 'AD_HOC_SUB_PROCESS_INSTRUCTION':
      return state.elements.get(key)?.tenantId;
    case 'VARIABLE_DOCUMENT':
      return state.elements.get(command.value.scopeKey)?.tenantId;
    case 'JOB':
    case 'JOB_PROGRESS':
    case 'RUN_OUTPUT':
    case 'JOURNAL':
      return state.jobs.get(key)?.value.tenantId;
    case 'INCIDENT':
      return state.incidents.get(key)?.value.tenantId;
    case 'USER_TASK':
      return state.userTasks.get(key)?.value.tenantId;
    case 'RESOURCE_DELETION':
      return tenantOfResource(state, command.value.resourceKey);
    default:
      return undefined;
  }
}

export function tenantOfResource({ definitions, decisions, forms, resources }: State, key: number): string | undefined {
  const found = definitions.get(key) ?? decisions.requirements.get(key) ?? forms.get(key) ?? resources.get(key);
  return found?.value.tenantId;
}
