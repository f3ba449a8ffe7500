/** Each call that takes a request id answers a repeat, and refuses another input. `lasting-requests.test.ts` has the enqueues. */
import type { Client } from '@millrace/client';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, test } from 'vitest';

const MODEL = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="n">
  <process id="order" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="wait"/><receiveTask id="wait" messageRef="paid"/>
  </process>
  <process id="instant" isExecutable="true"><startEvent id="only"/></process>
  <message id="paid" name="paid"><extensionElements><zeebe:subscription correlationKey="=&quot;a&quot;"/></extensionElements></message>
</definitions>`;
const [requestId, message] = ['one', { name: 'paid', correlationKey: 'a' }];

test.each<[string, (client: Client, variables: object) => Promise<unknown>]>([
  ['a create', (client, variables) => client.createInstance({ processId: 'order', variables, requestId })],
  [
    'a create with a result',
    (client, variables) => client.createInstance({ awaitResult: true, processId: 'instant', variables, requestId }),
  ],
  ['a publication', (client, variables) => client.publishMessage({ ...message, variables, requestId })],
  ['a correlation', (client, variables) => client.correlateMessage({ ...message, variables, requestId })],
  ['an evaluation', (client, variables) => client.evaluateConditional({ variables, requestId })],
  ['a message to a run', (client, data) => client.runs.send({ job: 'cart', id: 'a' }, 'add', data, { requestId })],
])('%s', async (_name, call) => {
  await using broker = await createTestBroker({ partitions: 2 });
  const { client } = broker;
  await client.deploy([{ name: 'order.bpmn', content: MODEL }]);
  await client.createInstance({ processId: 'order' });
  await client.enqueue('cart', {}, { id: 'a' });
  await broker.untilIdle();
  await call(client, { amount: 1, to: 'x' });
  await call(client, { to: 'x', amount: 1, _trace: { traceparent: 'of another span' } });
  await expect(call(client, { amount: 2, to: 'x' })).rejects.toThrow('use a new request id');
});
