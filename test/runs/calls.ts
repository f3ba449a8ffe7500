/** Calls that the tests of runs share. */
import type { Client, Job, MillraceError } from '@millrace/client';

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
