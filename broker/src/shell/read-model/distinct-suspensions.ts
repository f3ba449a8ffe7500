/** Behind a proxy, each cluster lists the suspension of a process or job type. People want to see it once. */
import type { Item } from './collections.ts';

/** Leaves out suspensions in force that are about the same thing as an earlier one. */
export function distinctSuspensions(items: readonly Item<'suspensions'>[]): readonly Item<'suspensions'>[] {
  const seen = new Set<string>();
  return items.filter(({ kind, name, tenantId, processInstanceKey, endDate }) => {
    const id = JSON.stringify([kind, name, tenantId, processInstanceKey]);
    return endDate !== null || (!seen.has(id) && seen.add(id));
  });
}
