/** A caller without the codec cannot replace a sealed value with a readable one. */
import '@millrace/broker/in-process';
import { createClient } from '@millrace/client';
import { NonRetryable } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { between, extended, file, tag } from '../../../broker/src/core/model/testing/bpmn-xml.ts';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';

const NEW_IBAN = 'GB33BUKB20201555555555';
const REFUSAL = "Expected 'iban' to stay sealed";

async function begin() {
  const { codec } = temporaryCodec();
  const broker = await createTestBroker({ timeout: '50s', codec, history: true });
  const plain = createClient({ address: broker.address, env: {} });
  onTestFinished(async () => {
    await plain.close();
    await broker.close();
  });
  const written = async () => (await broker.records()).map(({ value }) => value);
  const isLeaked = async () => JSON.stringify(await written(), (_name, part) => (typeof part === 'bigint' ? 0 : part)).includes(NEW_IBAN);
  return { broker, client: broker.client, plain, codec, isLeaked };
}

test('variables and user tasks keep a sealed name sealed at any depth', async () => {
  const { broker, client, plain, codec, isLeaked } = await begin();
  await client.deploy([
    { name: 'p.bpmn', content: file(between('task', tag('bpmn:userTask', { id: 'task' }, extended(tag('zeebe:userTask'))))) },
  ]);
  const variables = { customerId: 17, iban: IBAN, payees: [{ iban: IBAN }] };
  const { processInstanceKey: elementInstanceKey } = await client.createInstance({ processId: 'process', variables });
  const userTaskKey = (await broker.records()).findLast(({ valueType }) => valueType === 'USER_TASK')?.key ?? '';
  const instances = { processInstanceKey: elementInstanceKey };
  await expect.poll(() => Array.fromAsync(plain.variables.search({ filter: instances })), { timeout: 50_000 }).toHaveLength(3);
  for (const changed of [{ iban: NEW_IBAN }, { payees: [{ iban: null }, { iban: NEW_IBAN }] }]) {
    await expect(plain.batchOperations.start({ type: 'ADD_VARIABLE', instances, plan: { variables: changed } })).rejects.toThrow(REFUSAL);
    await expect(plain.setVariables({ elementInstanceKey, variables: changed })).rejects.toThrow(REFUSAL);
    await expect(plain.completeUserTask({ userTaskKey, variables: changed })).rejects.toThrow(REFUSAL);
  }
  await plain.batchOperations.start({ type: 'ADD_VARIABLE', instances, plan: { variables: { note: 'checked' } } });
  await client.setVariables({ elementInstanceKey, variables: { customerId: 17, iban: NEW_IBAN } });
  await plain.setVariables({ elementInstanceKey, variables: await codec.encode({ customerId: 17, payees: [{ iban: NEW_IBAN }] }) });
  await plain.setVariables({ elementInstanceKey, variables: { iban: null } });
  await plain.completeUserTask({ userTaskKey, variables: { iban: 'no secret' } });
  expect(await isLeaked()).toBe(false);
});

test.each(['incident', 'fail'] as const)('a retry with a new input does so too (%s)', async (onExhausted) => {
  const { broker, client, plain, isLeaked } = await begin();
  const running = broker
    .worker()
    .task('pay', ({ variables }) => (variables['iban'] === IBAN ? Promise.reject(new NonRetryable('closed')) : { isPaid: true }))
    .run();
  const { key } = await client.enqueue('pay', { customerId: 17, iban: IBAN }, { onExhausted, id: 'p-1' });
  await expect.poll(async () => (await client.runs.get(key))?.state, { timeout: 50_000 }).toBe('failed');
  const input = { customerId: 17, iban: NEW_IBAN };
  for (const run of [key, { job: 'pay', id: 'p-1' }]) await expect(plain.runs.retry(run, { input })).rejects.toThrow(REFUSAL);
  await client.runs.retry(key, { input });
  expect([await client.result(key), await isLeaked()]).toEqual([{ isPaid: true }, false]);
  await running.drain();
});

test('the value stays out of the log also if the run is in no state for a new input', async () => {
  const { client, plain, isLeaked } = await begin();
  const { key } = await client.enqueue('pay', { customerId: 17, iban: IBAN });
  await expect(plain.runs.retry(key, { input: { customerId: 17, iban: NEW_IBAN } })).rejects.toThrow(REFUSAL);
  await expect(plain.setVariables({ elementInstanceKey: key, variables: { iban: NEW_IBAN } })).rejects.toThrow(REFUSAL);
  await client.runs.cancel(key);
  expect(await isLeaked()).toBe(false);
});
