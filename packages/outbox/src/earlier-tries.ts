/**
 * Asks the broker's history (its read model) whether an earlier try of an outbox row has taken effect. This is needed once the broker's own
 * deduplication has expired. `row.unsure_ms` is the time since the first try whose outcome is unknown.
 */
import type { Client } from '@millrace/client';
import type { Row } from './table.ts';

export type History = Pick<Client, 'instances' | 'processDefinitions'>;
type InstanceFilter = { readonly processDefinitionId?: string; readonly tags?: readonly string[]; readonly businessId?: string };
type DefinitionFilter = { readonly processDefinitionId: string } | { readonly name: string; readonly tenantId?: string };

/** Allows for a call under way, for clocks that differ, and for the lag of the history. */
export const MARGIN_MS = 60_000;

/** Nobody can tell any more whether an earlier try has taken effect. */
export class InDoubt extends Error {
  constructor(cause: string) {
    super(
      `IN_DOUBT: an earlier try may have taken effect, and ${cause}. Delete the row, or set failed_at and unsure_since to NULL to send it`,
    );
  }
}

/** The tag by which the history knows what a row has started. */
export function tagOf(row: Row): string {
  return `outbox:${row.id}`;
}

/** False means that no try older than the margin has taken effect. The request id covers the younger ones. */
export async function hasStartedInstance(client: History, row: Row, signal: AbortSignal): Promise<boolean> {
  const filter = { processDefinitionId: row.name };
  if (await hasInstance(client, row, { ...filter, tags: [tagOf(row)] }, signal)) return true;
  if (await isVisible(client, filter, signal)) return false;
  throw new Error(`The history does not show the process '${row.name}': deploy it, and give the relay the permission to read it`);
}

/** Whether an instance matches the filter. Throws if none does but the history may be incomplete for the time of the tries. */
export async function hasInstance(client: History, row: Row, filter: InstanceFilter, signal: AbortSignal): Promise<boolean> {
  const { value: page } = await client.instances.search({ filter, pageSize: 1, signal }).pages().next();
  if (page && page.items.length > 0) return true;
  if (!page || (page.behindMs ?? Number.POSITIVE_INFINITY) > MARGIN_MS)
    throw new Error('The history is too far behind to rule out a repeat');
  if (page.missingClusters?.some(({ cause }) => cause !== 'foreign')) throw new InDoubt('the history of a cluster is missing');
  if (page.completeSince !== undefined && Date.parse(page.completeSince) > Date.now() - (row.unsure_ms ?? 0) - MARGIN_MS)
    throw new InDoubt(`the history is complete only since ${page.completeSince}`);
  return false;
}

/** Whether the relay may read the process. Access rules hide instances without an error, so an empty search alone proves nothing. */
export async function isVisible(client: History, filter: DefinitionFilter, signal: AbortSignal): Promise<boolean> {
  const { value: page } = await client.processDefinitions.search({ filter, pageSize: 1, signal }).pages().next();
  return page ? page.items.length > 0 : false;
}
