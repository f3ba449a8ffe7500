/** A reader of three brokers gets one whole answer, over a killed leader and a killed worker. */
import { spawn } from 'node:child_process';
import { createClient, type RunEvent } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { asProcesses } from '../cluster/as-processes.ts';
import { startCluster } from '../cluster/cluster.ts';
import { until } from '../cluster/until.ts';

const timeout = 120_000;
const TOKENS = 400;

/** Its handler stands still at the token `stop`. */
const WORKER = `
import { setTimeout } from 'node:timers/promises';
import { createClient } from '@millrace/client';
import { worker } from '@millrace/worker';
const [stop, ...addresses] = process.argv.slice(1);
worker({ client: createClient({ addresses, env: {} }) })
  .task('answer', { lease: '10s' }, async (job, ctx) => {
    await ctx.step('think', () => ctx.emit('thought'));
    await ctx.step('write', async () => {
      for (let n = 0; n < ${TOKENS}; n++) await setTimeout(n === Number(stop) ? 1e6 : 10).then(() => ctx.emit('token', { n }));
    });
  })
  .run();`;

test('each output comes once and in order', { timeout: 3 * timeout }, async () => {
  const cluster = await startCluster(asProcesses(), { brokers: 3, flags: { partitions: 1 } });
  onTestFinished(() => cluster.stop());
  const addresses = cluster.brokers.map(({ gateway }) => gateway);
  const client = createClient({ addresses, env: {}, deadline: '1m' });
  onTestFinished(() => client.close());
  const startWorker = (stop: number) => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', WORKER, String(stop), ...addresses], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  };
  const { key } = await client.enqueue('answer');
  const leader = await until(
    async () => (await client.topology()).brokers.find(({ partitions }) => partitions.some(({ role }) => role === 'leader')),
    timeout,
  );
  const [first, events] = [startWorker(300), [] as RunEvent[]];
  for await (const event of client.runs.events(key)) {
    if (event.kind !== 'output') continue;
    events.push(event);
    if (events.length === 100) await cluster.broker(leader.nodeId).kill();
    if (event.data['n'] === 299 && first.kill('SIGKILL')) startWorker(TOKENS);
  }
  const executions = [...new Set(events.slice(1).map(({ execution }) => execution))];
  const answers = executions.map((one) =>
    events.flatMap(({ execution, step, data }) => (execution === one && step === 'write' ? data['n'] : [])),
  );
  expect(events.filter(({ name }) => name === 'thought')).toHaveLength(1);
  expect(answers.map(({ length }) => length).slice(-2)).toEqual([300, TOKENS]);
  for (const answer of answers) expect(answer).toEqual(answer.map((_, n) => n));
});
