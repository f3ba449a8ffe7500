/** The totals of a drain with moves. */
import { expect, test } from 'vitest';
import type { CommandCall } from '../client-command.ts';
import { evacuate } from './evacuation.ts';

test('a refused instance that is gone afterwards counts as ended', async () => {
  const client = {
    batchOperations: {
      start: async () => ({ batchOperationKey: '1', total: 3 }),
      get: async () => ({ state: 'COMPLETED', operationsTotalCount: 3, operationsCompletedCount: 2, operationsFailedCount: 1 }),
      items: () => [{ processInstanceKey: '7', errorMessage: 'it is busy' }],
    },
    listClusters: async () => ({ clusters: [{ clusterId: 0, report: { silentPartitions: [], left: { instances: 0, messages: 0 } } }] }),
  };
  const call = { client, json: true, options: { isSet: () => false } } as unknown as CommandCall;
  expect(await evacuate(call, 0)).toMatchObject({ moved: 2, ended: 1, pending: 0, refused: [] });
});
