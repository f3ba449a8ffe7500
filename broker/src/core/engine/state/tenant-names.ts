/** Builds the map keys for things whose id is unique only within a tenant. */

/** Returns one string for a tenant and an id. */
export type TenantName = (tenantId: string, id: string) => string;

/**
 * Returns a function that makes such names. It gives the same string as long as it gets the same parts, because a map
 * must copy and hash each new string first.
 */
export function tenantNames(): TenantName {
  let last = { tenantId: '', id: '', name: '\n' };
  return (tenantId, id) => {
    if (id !== last.id || tenantId !== last.tenantId) last = { tenantId, id, name: `${tenantId}\n${id}` };
    return last.name;
  };
}
