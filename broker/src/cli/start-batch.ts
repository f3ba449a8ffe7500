/** Starts a batch operation for a command. The broker answers when it has found and written all items, which can take minutes. */
import type { BatchOperations, BatchRequest, Client } from '@millrace/client';

const START_MS_MAX = 10 * 60_000;

export function startBatch(client: Client, request: BatchRequest): ReturnType<BatchOperations['start']> {
  return client.batchOperations.start(request, { deadline: START_MS_MAX });
}
