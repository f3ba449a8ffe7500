/** Restricts the CLI's queries to the client's tenant, which all other commands use too. */
import type { Client } from '@millrace/client';

/** Returns the part of a filter that leaves out other tenants. Empty: all that the caller may see. */
export function ofOwnTenant({ tenantId }: Client): { readonly tenantId?: string } {
  return tenantId === '' ? {} : { tenantId };
}
