/** Tells the processes and job types of tenants apart, for a person who sees several. */
import { signal } from '@preact/signals';
import { search } from './api.ts';
import type { Field } from './parts/dialog.tsx';
import { DEFAULT_TENANT, person } from './person.ts';
import { t } from './words.ts';

/** Whether a tenant other than the default one has a process. */
const hasOtherTenants = signal(false);

export async function findTenants(): Promise<void> {
  const about = { filter: { tenantId: { $neq: DEFAULT_TENANT } }, page: { limit: 1 } };
  // An error is ignored here, because the views show why queries fail.
  const found = await search('processDefinitions', about).catch(() => undefined);
  hasOtherTenants.value = (found?.items.length ?? 0) > 0;
}

function isOnlyOwn(tenantId: string): boolean {
  return person.value.tenantIds.every((own) => own === tenantId);
}

/** `order (north)`. The only tenant of the person is not named. */
export function withTenants(name: string, ...tenantIds: readonly string[]): string {
  return tenantIds.every(isOnlyOwn) ? name : `${name} (${tenantIds.join(', ')})`;
}

/** The filters of a URL that select one process. It names the tenant unless the person sees no other. */
export function ofProcess(
  processDefinitionId: string,
  tenantId: string,
): { readonly process: string; readonly tenant: string | undefined } {
  const isAlone = isOnlyOwn(tenantId) && !(tenantId === DEFAULT_TENANT && hasOtherTenants.value);
  return { process: processDefinitionId, tenant: isAlone ? undefined : tenantId };
}

/** The tenants that a command can be for, the likely ones first. */
export function tenantChoices(likely: readonly string[]): readonly string[] {
  return [...new Set([...likely, ...person.value.tenantIds])];
}

/** The field `tenantId` for a dialog; none if the only choice is the person's only tenant. */
export function tenantFields(choices: readonly string[]): readonly Field[] {
  if (choices.every(isOnlyOwn)) return [];
  return [{ name: 'tenantId', label: t('Tenant'), options: choices.map((value) => ({ value, label: value })) }];
}
