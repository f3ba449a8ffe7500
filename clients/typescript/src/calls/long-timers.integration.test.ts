/** A duration beyond the range of Node's timers must not end a gRPC call at once. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { fault, startStubGateway } from '../../test/stub-gateway.ts';
import { createClient } from '../client.ts';
import { outcomeToWire } from '../jobs/outcome-to-wire.ts';

test('a call gets its answer with 30 days as deadline, connectTimeout, keepalive and grace', async () => {
  const warn = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => warn.mockRestore());
  const topology = async (): Promise<never> => {
    void client.close({ grace: '30d' });
    await sleep(50);
    throw fault('NOT_FOUND');
  };
  const gateway = await startStubGateway({ unary: { topology } });
  onTestFinished(() => gateway.stop());
  const client = createClient({
    env: {},
    address: gateway.address,
    retry: false,
    deadline: '30d',
    connectTimeout: '30d',
    keepalive: '30d',
  });
  await expect(client.topology()).rejects.toMatchObject({ code: 'NOT_FOUND' });
  expect(warn.mock.calls.flat()).not.toContain('TimeoutOverflowWarning');
});

test('a backoff beyond 64 bits is sent as the longest one', async () => {
  const failJob = vi.fn<(request: unknown) => object>(() => ({}));
  const gateway = await startStubGateway({ unary: { failJob } });
  onTestFinished(() => gateway.stop());
  const client = createClient({ env: {}, address: gateway.address });
  onTestFinished(() => client.close());
  const [failure, longest] = [{ jobKey: '1', retries: 1, backoff: 2 ** 70 }, BigInt(Number.MAX_SAFE_INTEGER)];
  await client.failJob(failure);
  expect(failJob.mock.calls[0]?.[0]).toMatchObject({ retryBackOff: longest });
  expect(outcomeToWire({ kind: 'fail', ...failure }).fail?.backoffMs).toBe(longest);
});
