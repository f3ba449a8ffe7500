/** Makes runs whose journals have the format 0. */
import type { Client, NewJournalEntry } from '@millrace/client';

/** Enqueues a run, writes these entries as its first worker, and gives the job back. Resolves with the key of the run. */
export async function beginOldJournal(client: Client, type: string, input: object, entries: readonly NewJournalEntry[]): Promise<string> {
  const { key } = await client.enqueue(type, input, { attempts: 3, backoff: { from: '1s', to: '1s' }, onExhausted: 'incident' });
  for await (const { key: jobKey, leaseToken = '', retries } of client.activateJobs({ type, max: 1, lease: '1m', maxLostLeases: 5 })) {
    await client.writeJournal({ jobKey, leaseToken, entries });
    await client.failJob({ jobKey, leaseToken, retries });
  }
  return key;
}
