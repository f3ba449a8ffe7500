/** The client lets go of a request as soon as it no longer needs it. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { isFreedAfter } from '../../../../test/support/old-generation.ts';
import { startStubGateway } from '../../test/stub-gateway.ts';
import { createClient } from '../client.ts';
import { OutcomeQueue } from '../jobs/outcome-queue.ts';
import { CommandSender } from './command-sender.ts';

test('a sent outcome is freed while it waits for its result', async () => {
  const queue = new OutcomeQueue<undefined>(() => true);
  expect(await isFreedAfter((outcome) => void queue.add(outcome as never))).toBe(true);
  expect(queue.pending).toBe(1);
});

test('whoever keeps the callback of an answered call does not keep the call', async () => {
  const stub = await startStubGateway({ unary: { publishMessage: () => ({ key: 1n, tenantId: '' }) } });
  const client = createClient({ address: stub.address, env: {} });
  // The spy keeps its arguments, as a former table of a map would.
  const start = vi.spyOn(CommandSender.prototype, 'start');
  onTestFinished(async () => {
    start.mockRestore();
    await client.close({ grace: 0 });
    stub.stop();
  });
  expect(await isFreedAfter((headers) => client.publishMessage({ name: 'paid' }, { headers }))).toBe(true);
  expect(start).toHaveBeenCalledOnce();
});
