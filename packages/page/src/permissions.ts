/**
 * Says which actions the broker's access rules (`--access`) allow the current user. The broker enforces them; the page only hides what the
 * broker would refuse.
 */
import { signal } from '@preact/signals';
import { jobProcessId } from '../../../broker/src/core/protocol/job-definition.ts';
import type { AccessRule } from '../../../broker/src/shell/gateway/service/authorization/caller.ts';
import type { Permission } from '../../../broker/src/shell/gateway/service/operations/operations.ts';
import { type Item, NoConnection, read } from './api.ts';
import { person } from './person.ts';

/** Null: there are no limits. */
type Rules = readonly Omit<AccessRule, 'who'>[] | null;

/**
 * What an action is about. A member that is undefined will be chosen later, so a rule for any value is enough. Null means that the action
 * concerns all values, so it needs a rule without that restriction.
 */
interface Subject {
  readonly tenantId?: string | null | undefined;
  readonly processDefinitionId?: string | null | undefined;
}

/** Time until a broker that did not answer is asked again, ms. */
const AGAIN_MS = 2_000;

const rules = signal<Rules>([]);

export async function findPermissions(): Promise<void> {
  try {
    rules.value = (await read<{ readonly rules: Rules }>('/millrace/v1/permissions')).rules;
  } catch (error) {
    if (error instanceof NoConnection) setTimeout(() => void findPermissions(), AGAIN_MS);
    // The page then offers every action, and the broker refuses what is not allowed.
    else rules.value = null;
  }
}

function covers(names: readonly string[] | undefined, name: string | null | undefined): boolean {
  return names === undefined || name === undefined || (name !== null && names.includes(name));
}

export function may(permission: Permission, { tenantId, processDefinitionId }: Subject = {}): boolean {
  return (
    rules.value?.some(
      (rule) => rule.may.includes(permission) && covers(rule.tenants, tenantId) && covers(rule.processes, processDefinitionId),
    ) ?? true
  );
}

/** For messages, migrations and suspensions of job types, which a rule with `processes` does not allow. */
export function mayOperateTenant({ tenantId }: Subject): boolean {
  return may('operate', { tenantId, processDefinitionId: null });
}

export function mayOperateRuns({ type, tenantId }: { readonly type?: string | undefined; readonly tenantId?: string }): boolean {
  return may('operate', { tenantId, processDefinitionId: type === undefined ? undefined : jobProcessId(type) });
}

export function mayWorkOn(task: Item<'userTasks'>): boolean {
  const { name, groups = [] } = person.value;
  // Keycloak sends a group as a path, such as `/sales`.
  const isCandidate =
    task.candidateUsers.includes(name) || task.candidateGroups.some((one) => groups.includes(one) || groups.includes(`/${one}`));
  return may('operate', task) || (may('tasks', task) && (task.assignee === null ? isCandidate : task.assignee === name));
}
