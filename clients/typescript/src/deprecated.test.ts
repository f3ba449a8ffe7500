/** The fluent form of commands, over the wire of a stub gateway. */
import { afterAll, beforeAll, expect, expectTypeOf, it } from 'vitest';
import { type StubGateway, startStubGateway } from '../test/stub-gateway.ts';
import { type Client, type CompletedInstance, createClient, key } from './index.ts';

const created = { processDefinitionKey: 1n, bpmnProcessId: 'order', version: 1, processInstanceKey: 7n, tenantId: '<default>', tags: [] };
const seen: { readonly request: unknown; readonly trace: unknown }[] = [];
let stub: StubGateway;
let client: Client;

beforeAll(async () => {
  const noting = (answer: object) => (request: never, metadata: { get(name: string): unknown[] }) => {
    seen.push({ request, trace: metadata.get('traceparent')[0] });
    return answer;
  };
  stub = await startStubGateway({
    unary: {
      createProcessInstance: noting(created),
      createProcessInstanceWithResult: noting({ ...created, variables: '{"total":12}' }),
    },
  });
  client = createClient({ address: stub.address, env: {} });
});
afterAll(async () => {
  await client.close();
  stub.stop();
});

it('sends what the steps of a command say, and each step is a command of its own', async () => {
  const order = client
    .with({ headers: { traceparent: 'outer' } })
    .command('createInstance')
    .processId('order');
  await order.variables({ total: 12 }).headers({ traceparent: 'own' }).send();
  await order.version(3).send();
  expect(seen.slice(-2)).toMatchObject([
    { request: { bpmnProcessId: 'order', variables: '{"total":12}', version: -1 }, trace: 'own' },
    { request: { bpmnProcessId: 'order', variables: '', version: 3 }, trace: 'outer' },
  ]);
});

it('waits for a result', async () => {
  const answer = await client.command('createInstance').processId('order').awaitResult().requestTimeout('3s').send();
  expectTypeOf(answer).toEqualTypeOf<CompletedInstance>();
  expect(answer.variables).toEqual({ total: 12 });
});

it('is no promise, and takes a signal', async () => {
  const command = client.command('cancelInstance').processInstanceKey(key('7'));
  expect(await Promise.resolve(command)).toBe(command);
  await expect(command.signal(AbortSignal.abort()).send()).rejects.toMatchObject({ code: 'CANCELLED' });
});
