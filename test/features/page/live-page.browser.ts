/** The page of examples/live-page shows one whole answer, with three brokers and a worker as processes that are killed. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { storyServer } from '../../../examples/live-page/server.mjs';
import { asProcesses } from '../cluster/as-processes.ts';
import { startCluster } from '../cluster/cluster.ts';
import { until } from '../cluster/until.ts';
import { startOperator } from './operator.ts';

const WAIT = { timeout: 60_000, interval: 50 };
const TOKENS = 400;

/** Emits its name with a number, up to the number that the test has last sent it. */
const WORKER = `
import { setTimeout } from 'node:timers/promises';
import { createClient } from '@millrace/client';
import { worker } from '@millrace/worker';
const [name, lease, ...addresses] = process.argv.slice(1);
let allowed = 0;
process.on('message', (count) => (allowed = count));
worker({ client: createClient({ addresses, env: {} }) })
  .task('story', { lease }, async (job, ctx) => {
    for (let n = 0; n < ${TOKENS}; n++) {
      do await setTimeout(5); while (n >= allowed);
      await ctx.emit('word', { text: name + n + ' ' });
    }
  })
  .run();
process.send('ready');`;

const answerOf = (name: string, length: number): string => Array.from({ length }, (_, n) => `${name}${n} `).join('');

test('400 of 400 tokens arrive over a reload and a killed leader, and a killed worker leaves one answer', async () => {
  const cluster = await startCluster(asProcesses(), { brokers: 3, flags: { partitions: 1 } });
  onTestFinished(() => cluster.stop());
  const addresses = cluster.brokers.map(({ gateway }) => gateway);
  const clientOf = (all: readonly string[]) => createClient({ addresses: all, env: {}, deadline: '1m' });
  const probe = clientOf(addresses);
  await probe.enqueue('probe');
  const { nodeId } = await until(async () => (await probe.topology()).brokers.find(({ partitions }) => partitions[0]?.role === 'leader'));
  await probe.close();
  // The route reads through the leader, so that its connection breaks, too.
  const client = clientOf([...addresses.slice(nodeId), ...addresses.slice(0, nodeId)]);
  const server = storyServer(client);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const restAddress = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const operator = await startOperator({ gatewayAddress: '', restAddress, stop: () => client.close() });
  onTestFinished(() => operator.close().then(() => server.close().closeAllConnections()));
  const startWorker = async (name: string, lease: string) => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', WORKER, name, lease, ...addresses], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    await once(child, 'message');
    return child;
  };

  const steady = await startWorker('a', '2m');
  const page = await operator.open('/');
  const text = () => page.locator('p').textContent();
  const reaches = (count: number) => expect.poll(text, WAIT).toContain(answerOf('a', count));
  steady.send(200);
  await reaches(100);
  await page.reload();
  steady.send(399);
  await reaches(220);
  await cluster.broker(nodeId).kill();
  steady.send(TOKENS);
  await page.locator('progress').waitFor({ state: 'detached', timeout: WAIT.timeout });
  expect(await text()).toBe(answerOf('a', TOKENS));
  steady.kill('SIGKILL');

  const doomed = await startWorker('b', '3s');
  await page.goto(`http://${restAddress}`);
  doomed.send(300);
  await expect.poll(text, WAIT).toBe(answerOf('b', 300));
  doomed.kill('SIGKILL');
  const heir = await startWorker('c', '2m');
  heir.send(10);
  await expect.poll(text, WAIT).toBe(answerOf('c', 10));
  heir.send(TOKENS);
  await page.locator('progress').waitFor({ state: 'detached', timeout: WAIT.timeout });
  expect(await text()).toBe(answerOf('c', TOKENS));
  await page.reload();
  await page.locator('progress').waitFor({ state: 'detached' });
  expect(await text()).toBe(answerOf('c', TOKENS));
});
