/**
 * The worker of docs/guide/first-process.md under test, word for word: only its broker is one inside this process.
 */
import { readFile } from 'node:fs/promises';
import type { WorkerOptions } from '@millrace/worker';
import { createTestBroker, type TestBroker } from '@millrace/worker/testing';
import { millraceMatchers } from '@millrace/worker/testing/vitest';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

expect.extend(millraceMatchers);

let testBroker: TestBroker;
const asked: WorkerOptions[] = [];

vi.mock('@millrace/worker', async (original) => {
  const sdk = await original<typeof import('@millrace/worker')>();
  return {
    ...sdk,
    worker(options: WorkerOptions) {
      asked.push(options);
      return sdk.worker({ ...options, address: testBroker.address });
    },
  };
});

beforeAll(async () => {
  testBroker = await createTestBroker();
  await testBroker.client.deploy({ name: 'order.bpmn', content: await readFile(new URL('order.bpmn', import.meta.url), 'utf8') });
  await import('./worker.mjs');
});
afterAll(() => testBroker.close());

const order = async (total: number) => {
  const { processInstanceKey } = await testBroker.client.createInstance({ processId: 'order', variables: { total } });
  return testBroker.instance(processInstanceKey);
};

test('it charges cards, and refuses what is too much', async () => {
  expect(asked).toEqual([{ max: 8 }]);
  const paid = await order(12);
  await expect(paid).toHaveCompleted('charge', 'paid');
  await expect(paid).toHaveVariables({ total: 12, charged: 12 });
  const unpaid = await order(1001);
  await expect(unpaid).toHaveCompletedInOrder('refused', 'unpaid');
  await expect(unpaid).not.toHaveReached('paid');
  expect(await testBroker.coverage('order')).toMatchObject([{ instances: 2, missing: [] }]);
});

test('on SIGTERM it drains and exits with 0', async () => {
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never);
  process.emit('SIGTERM');
  await vi.waitFor(() => expect(exit).toHaveBeenCalledWith(0), 5_000);
  exit.mockRestore();
});
