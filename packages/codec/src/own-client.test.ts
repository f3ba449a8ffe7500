/** A program may give the codec a client of its own, which lacks the members that `Client` has gained since. */
import { type Client, createClient } from '@millrace/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { IBAN, temporaryCodec } from './stores.suite.ts';

interface OwnClient extends Omit<Client, 'referencedObjects' | 'with'> {
  with(): OwnClient;
}

test('wraps a client without the newer members, and keeps its type', async () => {
  const { referencedObjects: _, ...older } = createClient({ env: {} });
  onTestFinished(() => older.close());
  const completeJob = vi.fn<Client['completeJob']>();
  const own: OwnClient = { ...older, completeJob, clusterIdentity: () => Promise.reject(new Error('no broker')), with: () => own };
  const wrapped: OwnClient = temporaryCodec().codec.wrapClient(own);
  await wrapped.completeJob({ jobKey: '1', variables: { customerId: 7, iban: IBAN } });
  expect(completeJob).toHaveBeenCalledOnce();
  expect(JSON.stringify(completeJob.mock.calls)).not.toContain(IBAN);
});
