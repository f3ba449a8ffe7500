/** On a real broker, a run keeps its key of `idempotency` for as long as it is open, and no longer. */
// Compiling the broker takes long on a busy machine, and must not count as the test's time.
import '@millrace/broker/in-process';
import { idempotency } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, test } from 'vitest';
import { between, file, serviceTask } from '../../../broker/src/core/model/testing/bpmn-xml.ts';

test('a sleeping run keeps its key until it is canceled, and one that restarts goes on', { timeout: 60_000 }, async () => {
  await using broker = await createTestBroker({ history: true, timeout: '50s' });
  const { client } = broker;
  const paid: unknown[] = [];
  await using _ = broker
    .worker({ use: [idempotency({ keyOf: () => 'order' })], logFailures: false })
    .task('pay', async ({ variables: { name } }, ctx) => {
      await ctx.step('pay', () => paid.push(name));
      if (name === 'sleeper') await ctx.sleep('cooling-off', '1d');
      if (name === 'restarter') await ctx.restart({ name: 'restarted' });
      return { name };
    })
    .run();
  const sleeper = await client.enqueue('pay', { name: 'sleeper' });
  await broker.untilIdle();
  const equal = await client.enqueue('pay', { name: 'equal' }, { attempts: 1 });
  await expect(client.result(equal.key)).rejects.toThrow('has the same key of idempotency');
  await client.runs.cancel(sleeper.key);
  const last = await client.enqueue('pay', { name: 'restarter' }, { attempts: 1 });
  expect([await client.result(last.key), paid]).toEqual([{ name: 'restarted' }, ['sleeper', 'restarter', 'restarted']]);
});

test('a sleeping task of a process keeps its key until it is canceled', { timeout: 60_000 }, async () => {
  await using broker = await createTestBroker({ history: true, timeout: '50s' });
  const { client } = broker;
  const paid: unknown[] = [];
  await client.deploy([{ name: 'order.bpmn', content: file(between('pay', serviceTask('pay'))) }]);
  await using _ = broker
    .worker({ use: [idempotency({ keyOf: () => 'order' })], logFailures: false })
    .task('pay', async ({ variables: { name } }, ctx) => {
      await ctx.step('pay', () => paid.push(name));
      if (name === 'sleeper') await ctx.sleep('cooling-off', '1d');
    })
    .run();
  const sleeper = await client.createInstance({ processId: 'process', variables: { name: 'sleeper' } });
  await broker.untilIdle();
  const equal = await client.enqueue('pay', { name: 'equal' }, { attempts: 1 });
  await expect(client.result(equal.key)).rejects.toThrow('has the same key of idempotency');
  await client.cancelInstance({ processInstanceKey: sleeper.processInstanceKey });
  await client.enqueue('pay', { name: 'last' });
  await broker.advance('1m');
  expect(paid).toEqual(['sleeper', 'last']);
});
