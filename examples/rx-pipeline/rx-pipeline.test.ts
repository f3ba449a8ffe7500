/** The pipeline of the example, with the real engine in this process. */
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { bookPayments, model } from './pipeline.mjs';

test('payments of one account are booked one after another, and empty ones are skipped', async () => {
  const testBroker = await createTestBroker();
  const { client } = testBroker;
  const balances = new Map<string, number>();
  await client.deploy(model);
  const subscription = bookPayments(client, balances).subscribe();
  onTestFinished(async () => {
    subscription.unsubscribe();
    await testBroker.close();
  });
  const pay = (account: string, amount: number) =>
    client.createInstance({ processId: 'payment', variables: { account, amount }, awaitResult: true });
  const [skipped] = await Promise.all([pay('cy', 0), pay('ada', 1), pay('ada', 2), pay('bo', 5), pay('ada', 4)]);
  expect(Object.fromEntries(balances)).toEqual({ ada: 7, bo: 5 });
  expect(skipped.variables).toMatchObject({ skipped: true });
}, 60_000);
