/**
 * Searches by tag for the run (the enqueued job) that an earlier try of an outbox row may have started. This is needed when the broker
 * would not recognize a repeat by its request id: a relay of an old release sent none, the broker was at its limit of request ids, or the
 * try is more than a day old.
 */
import type { Client } from '@millrace/client';
import { type History, hasInstance, InDoubt, isVisible, MARGIN_MS, tagOf } from './earlier-tries.ts';
import type { RowOptions } from './row-options.ts';
import type { Row } from './table.ts';

/**
 * `row.unsure_ms` must be the time since the row was last sent. Resolves with undefined if that call may still be under way, and throws
 * `InDoubt` if the run may have existed without a trace.
 */
export async function hasStartedRun(
  client: History & Partial<Pick<Client, 'runs'>>,
  row: Row,
  options: RowOptions,
  signal: AbortSignal,
): Promise<boolean | undefined> {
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
