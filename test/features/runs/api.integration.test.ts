/** The generated calls of the TypeScript client on a real broker, with a codec. */
// Compiling the broker takes long on a busy machine, and must not count as the test's time.
import '@millrace/broker/in-process';
import { readFileSync } from 'node:fs';
import { stringifyJson } from '@millrace/client/internal';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';

vi.setConfig({ testTimeout: 180_000 });

const variables = { customerId: 17, iban: IBAN };

async function begin() {
  const { codec } = temporaryCodec(400, true);
  const broker = await createTestBroker({ timeout: '50s', codec, history: true });
  onTestFinished(broker.close);
  return { broker, api: broker.client.api };
}

test('jobs are enqueued, fail for good, are listed and retried, and give their results', async () => {
  const { broker, api } = await begin();
  let isDown = true;
  const running = broker
    .worker()
    .task('pay', (job) => (isDown ? Promise.reject(new Error('the bank is down')) : job.variables))
    .run();
  onTestFinished(async () => void (await running.drain()));
  await api.enqueueJobs({ items: ['a', 'b', 'c'].map((id) => ({ type: 'pay', id, variables, options: { attempts: 1 } })) });
  await expect.poll(() => api.countRuns(), { timeout: 60_000 }).toMatchObject({ failed: 3 });
  const failed = [];
  for await (const run of api.listRunsAll({ filter: { states: ['failed'] }, pageSize: 2 })) failed.push(run);
  expect(failed.map(({ id }) => id).sort()).toEqual(['a', 'b', 'c']);
  isDown = false;
  for (const { key, id } of failed) {
    const retried = id === 'a' ? broker.client.runs.retry(key, { input: variables }) : (await api.retryRun({ ref: { key } })).run;
    expect((await retried).input).toEqual(variables);
    await expect
      .poll(() => api.getResult({ processInstanceKey: key, wait: '10s' }), { timeout: 60_000 })
      .toMatchObject({ state: 'completed', result: variables });
  }
  const written = stringifyJson(await broker.records());
  expect([written?.includes('customerId'), written?.includes(IBAN)]).toEqual([true, false]);
});

test('a sealed value is refused as an id, tag or code, wherever the request has that', async () => {
  const { api } = await begin();
  const refusal = "but found that of 'iban'";
  await expect(api.enqueueJob({ type: 'pay', variables, tags: { values: [IBAN] } })).rejects.toThrow(refusal);
  await expect(api.sendToRun({ ref: { type: 'pay', id: IBAN }, name: 'go', data: variables })).rejects.toThrow(refusal);
  await expect(api.setSchedule({ id: IBAN, settings: { jobType: 'pay', every: '1h', variables } })).rejects.toThrow(refusal);
  await expect(api.throwError({ jobKey: '1', errorCode: IBAN, variables })).rejects.toThrow(refusal);
});

test('an instance without a version is one of the latest, and a search finds it', async () => {
  const { api } = await begin();
  const content = readFileSync(new URL('../../../examples/first-worker/order.bpmn', import.meta.url));
  const { deployments } = await api.deployResource({ resources: [{ name: 'order.bpmn', content }] });
  const { processInstanceKey } = await api.createProcessInstance({ bpmnProcessId: deployments[0]?.process?.bpmnProcessId, variables });
  const filter = { variables: [{ name: 'customerId', value: 17 }] };
  await expect.poll(() => api.searchProcessInstances({ filter }), { timeout: 60_000 }).toMatchObject({ items: [{ processInstanceKey }] });
  expect((await api.getVariables({ scopeKey: processInstanceKey })).variables).toEqual(variables);
});

test('variables are copied during the call', async () => {
  const { api } = await begin();
  const changing = { ...variables };
  const enqueued = api.enqueueJob({ type: 'pay', variables: changing });
  changing.iban = 'another';
  expect((await api.getRun({ ref: { key: (await enqueued).processInstanceKey } })).run?.input).toEqual(variables);
});

test('the key of a completed run has the result of its retry', async () => {
  const broker = await createTestBroker({ timeout: '50s', history: true });
  onTestFinished(broker.close);
  const { client } = broker;
  const running = broker
    .worker()
    .task('echo', (job) => job.variables)
    .run();
  onTestFinished(async () => void (await running.drain()));
  const { key } = await client.enqueue('echo', { round: 'first' });
  expect(await client.result(key)).toEqual({ round: 'first' });
  await client.runs.retry(key, { input: { round: 'second' } });
  expect(await client.result(key)).toEqual({ round: 'second' });
});
