/** Instances that are created in one turn share a call, if the gateway is one of Millrace. */
import { Metadata } from '@grpc/grpc-js';
import type { CreateProcessInstanceRequest } from '@millrace/proto/gateway';
import type { CreateProcessInstancesRequest } from '@millrace/proto/v1/commands';
import { afterEach, expect, it } from 'vitest';
import { fault, type StubGateway, startStubGateway, type UnaryStub } from '../../test/stub-gateway.ts';
import { type Client, createClient } from '../client.ts';
import { MillraceError } from '../errors/errors.ts';
import type { ClientOptions } from '../options.ts';

const open: { client: Client; stub: StubGateway }[] = [];
afterEach(async () => {
  for (const { client, stub } of open.splice(0)) {
    await client.close();
    stub.stop();
  }
});

let lastKey = 0n;
function instanceOf({ bpmnProcessId }: CreateProcessInstanceRequest): object {
  const own = { processDefinitionKey: 1n, version: 1, processInstanceKey: ++lastKey, tenantId: '<default>', tags: [] };
  return { ...own, bpmnProcessId, variables: '', repeated: false, positions: [] };
}
const createOne: UnaryStub = instanceOf;
function createAll({ items }: CreateProcessInstancesRequest): object {
  const results = items.map(({ instance }) => {
    if (instance?.bpmnProcessId === 'unknown') return { code: 5, message: 'there is no process unknown' };
    if (instance?.bpmnProcessId === 'refused') return { code: 8, message: 'too many commands wait' };
    return { code: 0, message: '', instance: instanceOf(instance as CreateProcessInstanceRequest) };
  });
  return { results, positions: [{ partitionId: 1, position: 9n }] };
}

/** Connects to a gateway, and creates the first instance. `isMillrace`: whether it tells positions. */
async function connect(unary: Record<string, UnaryStub>, isMillrace = true, options: ClientOptions = {}) {
  const trailer = new Metadata();
  if (isMillrace) trailer.set('millrace-position', '1=7');
  const stub = await startStubGateway({ unary: { createProcessInstance: createOne, ...unary }, trailer });
  const client = createClient({ address: stub.address, env: {}, ...options });
  open.push({ client, stub });
  await client.createInstance({ processId: 'first' });
  const create = (...processIds: string[]) => Promise.allSettled(processIds.map((processId) => client.createInstance({ processId })));
  const calls = () => [stub.calls.get('createProcessInstance') ?? 0, stub.calls.get('createProcessInstances') ?? 0];
  return { client, create, calls };
}

it('one call is enough for all instances of a turn, and each gets its own answer', async () => {
  const { create, calls } = await connect({ createProcessInstances: createAll });
  const [order, unknown, mail] = await create('order', 'unknown', 'mail');
  expect(order).toMatchObject({ value: { processId: 'order', positions: [{ partitionId: 1, position: '9' }] } });
  expect(mail).toMatchObject({ value: { processId: 'mail' } });
  expect(unknown).toMatchObject({ reason: expect.any(MillraceError) });
  expect(unknown).toMatchObject({ reason: { message: 'CreateProcessInstance NOT_FOUND: there is no process unknown' } });
  expect(calls()).toEqual([1, 1]);
});

it('an instance that was refused for now is tried again alone', async () => {
  const { create, calls } = await connect({ createProcessInstances: createAll });
  expect(await create('order', 'refused')).toMatchObject([{ value: { processId: 'order' } }, { value: { processId: 'refused' } }]);
  expect(calls()).toEqual([2, 1]);
});

it('many instances, and large ones, take several calls', async () => {
  const { client, create, calls } = await connect({ createProcessInstances: createAll });
  await create(...Array.from({ length: 250 }, () => 'order'));
  expect(calls()).toEqual([1, 3]);
  const variables = { text: 'x'.repeat(100_000) };
  await Promise.all(Array.from({ length: 6 }, () => client.createInstance({ processId: 'order', variables })));
  expect(calls()).toEqual([1, 6]);
});

it.each([
  ['of another kind', {}, false, {}, [4, 0]],
  [
    'behind a proxy that refuses such calls',
    { createProcessInstances: () => Promise.reject(fault('PERMISSION_DENIED')) },
    true,
    {},
    [7, 1],
  ],
  ['that lacks such calls', {}, true, {}, [7, 0]],
  ['that an interceptor watches', { createProcessInstances: createAll }, true, { interceptors: [(call, next) => next(call)] }, [4, 0]],
] satisfies [string, Record<string, UnaryStub>, boolean, ClientOptions, number[]][])(
  'each instance has its own call with a gateway %s',
  async (_name, unary, isMillrace, options, expected) => {
    const { create, calls } = await connect(unary, isMillrace, options);
    const all = [...(await create('a', 'b', 'c')), ...(expected[0] === 7 ? await create('d', 'e', 'f') : [])];
    expect(all.every(({ status }) => status === 'fulfilled')).toBe(true);
    expect(calls()).toEqual(expected);
  },
);

it('a call with options of its own is not joined', async () => {
  const { client, calls } = await connect({ createProcessInstances: createAll });
  await Promise.all([1, 2].map(() => client.createInstance({ processId: 'order' }, { deadline: '1s' })));
  expect(calls()).toEqual([3, 0]);
});

it('a value that does not fit is treated as in a call of its own, and does not affect the others', async () => {
  const { client, calls } = await connect({ createProcessInstances: createAll });
  const requests = [
    { processId: 'order', version: 1.5 },
    { processId: 'order', variables: [] },
    { processId: 7 as never },
    { processId: 'mail' },
  ];
  const refused = { reason: { code: 'INVALID_ARGUMENT' } };
  const results = await Promise.allSettled(requests.map((request) => client.createInstance(request)));
  expect(results).toMatchObject([refused, refused, { value: { processId: '7' } }, { value: { processId: 'mail' } }]);
  expect(calls()).toEqual([1, 1]);
});
