/** A result that is accepted after its lease has ended belongs to the attempt that held the lease, and so does a cancellation. */
import type { Job } from '@millrace/client';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { RESULT_VARIABLE } from '../../../broker/src/core/protocol/job-definition.ts';
import { GIVEN_BACK } from '../../../broker/src/core/protocol/legacy-texts.ts';
import { all } from './calls.ts';

const CASES = [undefined, 0, 10].flatMap((maxLostLeases) =>
  [1, 3].flatMap((leases) => [true, false].map((isPlain) => [leases, maxLostLeases, isPlain] as const)),
);

test.each(CASES)('after %i lost leases, with a limit of %s (plain run: %s)', async (leases, maxLostLeases, isPlain) => {
  const broker = await createTestBroker({ history: true });
  onTestFinished(() => broker.close());
  const { client } = broker;
  const { key } = await client.enqueue('slow', isPlain ? {} : { [RESULT_VARIABLE]: 1 });
  const take = async () => (await all(client.activateJobs({ type: 'slow', lease: '1s', max: 1, requestTimeout: -1, maxLostLeases })))[0];
  let job: Job | undefined;
  for (let lease = 0; lease < leases; lease++) {
    // A job that has lost two leases is postponed when a worker asks for it.
    job = (await take()) ?? (await broker.advance('1m').then(take));
    await broker.advance('5s');
  }
  if (leases > 1 && maxLostLeases === 10) expect(await take()).toBeUndefined();
  expect(await client.runs.get(key)).toMatchObject({ attempt: leases + 1 });
  await client.completeJob({ jobKey: job!.key, leaseToken: job!.leaseToken });
  expect(await client.runs.get(key)).toMatchObject({ state: 'completed', attempt: leases });
  expect(await all(client.runs.list())).toMatchObject([{ state: 'completed', attempt: leases }]);
});

test('an attempt that gave the job back has begun, and counts', async () => {
  const broker = await createTestBroker({ history: true });
  onTestFinished(() => broker.close());
  const { client } = broker;
  const { key } = await client.enqueue('slow', {});
  const take = () => all(client.activateJobs({ type: 'slow', lease: '1s', max: 1, requestTimeout: -1, maxLostLeases: 10 }));
  await take();
  await broker.advance('5s');
  const [job] = await take();
  const ref = { jobKey: job!.key, leaseToken: job!.leaseToken };
  await client.failJob({ ...ref, retries: job!.retries, message: GIVEN_BACK });
  await client.completeJob({ jobKey: job!.key });
  expect(await client.runs.get(key)).toMatchObject({ state: 'completed', attempt: 2 });
});

test.each([
  ['its incident', false, 1],
  ['the attempt after its incident', true, 2],
])('a run that has thrown an error, and is canceled during %s', async (_when, isRetried, attempt) => {
  const broker = await createTestBroker({ history: true });
  onTestFinished(() => broker.close());
  const { client } = broker;
  const { key } = await client.enqueue('slow', {}, { onExhausted: 'incident' });
  const take = () => all(client.activateJobs({ type: 'slow', lease: '1m', max: 1, requestTimeout: -1 }));
  const [job] = await take();
  await client.throwError({ jobKey: job!.key, code: 'declined' });
  if (isRetried) await client.runs.retry(key).then(take);
  await client.runs.cancel(key);
  expect(await client.runs.get(key)).toMatchObject({ state: 'canceled', attempt });
});
