/** The tenant of the client. It counts for queries as for all other commands. */
import type { Client } from '@millrace/client';

/** Returns the part of a filter that leaves out other tenants. Empty: all that the caller may see. */
export function ofOwnTenant({ tenantId }: Client): { readonly tenantId?: string } {
  return tenantId === '' ? {} : { tenantId };
}
