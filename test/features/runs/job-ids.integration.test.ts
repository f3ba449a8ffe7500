/** A job's id differs between installations, is the same at every entrance, and survives a retry. */
import { startInProcessBroker } from '@millrace/broker/in-process';
import { createClient, type Job } from '@millrace/client';
import { worker } from '@millrace/worker';
import { expect, onTestFinished, test } from 'vitest';

const timeout = 120_000;

async function open() {
  const broker = await startInProcessBroker({ history: true });
  onTestFinished(() => broker.stop());
  const client = createClient({ address: broker.address, env: {}, deadline: '1m' });
  onTestFinished(() => client.close({ grace: 0 }));
  const take = async (rules: { maxLostLeases?: number } = {}): Promise<Job> => {
    const [job] = await Array.fromAsync(client.activateJobs({ type: 'pay', max: 1, lease: '1h', ...rules }));
    if (job === undefined) throw new Error('Expected a job, but there is none');
    return job;
  };
  return { broker, client, take };
}

test('two installations give one key different ids', { timeout }, async () => {
  const jobs: Job[] = [];
  for (const { client, take } of [await open(), await open()]) {
    await client.enqueue('pay', {}, { id: 'order' });
    jobs.push(await take({ maxLostLeases: 1 }));
  }
  expect(new Set(jobs.map(({ key }) => key)).size).toBe(1);
  expect(new Set(jobs.map(({ id }) => id)).size).toBe(2);
});

test('every entrance gives the same id, also after a retry, and Zeebe gets its headers', { timeout }, async () => {
  const { broker, client, take } = await open();
  const run = await client.enqueue('pay', {}, { attempts: 5, backoff: { from: 1, to: 1 } });
  const first = await take();
  expect([first.id, first.headersJson]).toEqual([expect.stringMatching(`^${first.key}-`), '{}']);
  await client.failJob({ jobKey: first.key, retries: 4 });

  const response = await fetch(`http://${broker.restAddress}/v2/jobs/activation`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ type: 'pay', timeout: 60_000, maxJobsToActivate: 1 }),
  });
  expect(await response.json()).toMatchObject({ jobs: [{ jobId: first.id, jobKey: first.key }] });
  await client.failJob({ jobKey: first.key, retries: 3 });

  const fenced = await take({ maxLostLeases: 1 });
  expect(fenced.id).toBe(first.id);
  await client.failJob({ jobKey: fenced.key, retries: 0 });

  await client.runs.retry(run.key);
  const retried = await take();
  expect([retried.id, JSON.parse(retried.headersJson)]).toEqual([first.id, { 'millrace:jobId': first.key }]);
});

test.each(['completed', 'canceled'])('the history keeps the id of a %s run for a retry from a step', { timeout }, async (end) => {
  const { broker, client } = await open();
  const ids: string[] = [];
  const running = worker({ address: broker.address })
    .task('pay', async (_job, ctx) => {
      await ctx.step('reserve', () => 1);
      await ctx.step('charge', ({ id }) => void ids.push(id));
      if (end === 'canceled' && ids.length === 1) await ctx.sleep('rest', '1d');
    })
    .run();
  onTestFinished(async () => void (await running.drain()));
  const { key } = await client.enqueue('pay', {});
  if (end === 'canceled') {
    await expect.poll(async () => (await client.runs.get(key))?.state, { timeout }).toBe('sleeping');
    await client.runs.cancel(key);
  } else await client.result(key);
  await client.runs.retry(key, { fromStep: 'charge' });
  await expect.poll(() => ids, { timeout }).toEqual([expect.stringMatching(/^\d+-\w+:charge:1$/), ids[0]]);
});
