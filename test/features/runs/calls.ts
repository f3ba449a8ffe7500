/** Calls that the tests of runs share. */
import type { Client, EnqueueOptions, Job, MillraceError } from '@millrace/client';
import { FORMAT_OF_JOB } from '@millrace/client/internal';

/** Enqueues as an old journal does: `after` then always adds a successor, and debounced runs can overlap. */
export const FORMAT_0: EnqueueOptions = { [FORMAT_OF_JOB]: 0 } as EnqueueOptions;

export async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** The jobs that a worker would get now. */
export function offered(client: Client, type: string): Promise<Job[]> {
  return all(client.activateJobs({ type, lease: '1h', max: 1_000, requestTimeout: -1, maxLostLeases: 1 }));
}

export function codeOf(call: Promise<unknown>): Promise<string> {
  return call.then(() => 'OK').catch((error: MillraceError) => error.code);
}
