/** Part of the conformance program for @millrace/worker: makes the client call on a run (result, retry or cancel) that a job asks for. */
import { MillraceError } from '@millrace/client';

const ENDS = { ABORTED: 'canceled', DEADLINE_EXCEEDED: 'timeout', NOT_FOUND: 'not found' };

/** Resolves with the report, and closes the client. */
export async function reportCall(client, { call, key, ms }) {
  try {
    if (call === 'cancel') return String((await client.runs.cancel(String(key))) !== undefined);
    if (call === 'cancel-all') return await client.runs.cancelAll({ job: 'other' }).then(({ count, skipped }) => `${count} ${skipped}`);
    const awaited = call === 'retry' ? (await client.runs.retry(String(key))).key : String(key);
    return `completed ${(await client.result(awaited, { timeout: ms })).n}`;
  } catch (error) {
    if (!MillraceError.is(error)) throw error;
    const { failure, incident } = error.details;
    if (failure !== undefined) return `failed ${failure}`;
    return incident ? `incident ${incident.incidentKey}` : (ENDS[error.code] ?? error.message);
  } finally {
    await client.close();
  }
}
