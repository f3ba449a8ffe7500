/** Asks the history whether an earlier try of a row has taken effect. */
import type { Client } from '@millrace/client';
import type { RowOptions } from './row-options.ts';
import type { Row } from './table.ts';

type History = Pick<Client, 'instances' | 'processDefinitions'> & Partial<Pick<Client, 'runs'>>;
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

/** For a row that was last sent when it became unsure. Undefined: that call may still be under way. */
export async function hasStartedRun(client: History, row: Row, options: RowOptions, signal: AbortSignal): Promise<boolean | undefined> {
  const { tenantId, ifExists, keepCompletedMs, keepFailedMs } = options;
  if (client.runs === undefined) throw new InDoubt("the relay's client lacks `runs`, so it cannot look for the run");
  // This list has all that the broker has processed.
  for await (const _run of client.runs.list({ job: row.name, tags: [tagOf(row)], tenantId }, { signal })) return true;
  const unsureMs = row.unsure_ms ?? 0;
  if (unsureMs < MARGIN_MS) return undefined;
  if (ifExists === 'after') throw new InDoubt('it may have given its input to a waiting run, which does not get its tag');
  if ([keepCompletedMs, keepFailedMs].some((ms) => ms !== undefined && ms < unsureMs + MARGIN_MS))
    throw new InDoubt('its option keep may have deleted the run');
  // Only a search of instances tells whether the history is complete. The business id has an index.
  if (await hasInstance(client, row, { businessId: row.id }, signal)) return true;
  if (await isVisible(client, { name: row.name, ...(tenantId && { tenantId }) }, signal)) return false;
  throw new Error(
    `The history does not show the job type '${row.name}': give the relay the permission to read it. If it never had a run, set unsure_since to NULL`,
  );
}

/** Throws if it finds none, but the history may lack one from the time of the tries. */
async function hasInstance(client: History, row: Row, filter: InstanceFilter, signal: AbortSignal): Promise<boolean> {
  const { value: page } = await client.instances.search({ filter, pageSize: 1, signal }).pages().next();
  if (page && page.items.length > 0) return true;
  if (!page || (page.behindMs ?? Number.POSITIVE_INFINITY) > MARGIN_MS)
    throw new Error('The history is too far behind to rule out a repeat');
  if (page.missingClusters?.some(({ cause }) => cause !== 'foreign')) throw new InDoubt('the history of a cluster is missing');
  if (page.completeSince !== undefined && Date.parse(page.completeSince) > Date.now() - (row.unsure_ms ?? 0) - MARGIN_MS)
    throw new InDoubt(`the history is complete only since ${page.completeSince}`);
  return false;
}

/** Access rules hide instances without an error. */
async function isVisible(client: History, filter: DefinitionFilter, signal: AbortSignal): Promise<boolean> {
  const { value: page } = await client.processDefinitions.search({ filter, pageSize: 1, signal }).pages().next();
  return page ? page.items.length > 0 : false;
}
