/** Settings for several calls, and results checked by a schema, over the wire of a stub gateway. */
import { afterAll, beforeAll, describe, expect, expectTypeOf, it } from 'vitest';
import { fault, type StubGateway, startStubGateway } from '../../test/stub-gateway.ts';
import { type Client, createClient } from '../client.ts';
import { key } from '../values/keys.ts';
import type { Schema } from '../values/standard-schema.ts';
import { withCallDefaults } from './call-defaults.ts';
import type { Transport } from './transport.ts';

const created = {
  processDefinitionKey: 1n,
  bpmnProcessId: 'order',
  version: 1,
  processInstanceKey: 9007199254740993n,
  tenantId: '<default>',
  tags: [],
};
/** The header `traceparent` of each instance that was created. */
const traces: unknown[] = [];
let stub: StubGateway;
let client: Client;

beforeAll(async () => {
  stub = await startStubGateway({
    unary: {
      createProcessInstance: (_request, metadata) => {
        traces.push(metadata.get('traceparent')[0]);
        return created;
      },
      createProcessInstanceWithResult: () => ({ ...created, variables: '{"total":"12"}' }),
      cancelProcessInstance: () => {
        throw fault('UNAVAILABLE');
      },
      failJob: () => new Promise(() => {}),
    },
  });
  client = createClient({ address: stub.address, env: {}, retry: { backoff: { from: 1, to: 2 }, attempts: 3 } });
});
afterAll(async () => {
  await client.close();
  stub.stop();
});

describe('settings for several calls', () => {
  it('hold where a call names none of its own, on the same connection', async () => {
    const hasty = client.with({ retry: false, headers: { traceparent: 'outer' } });
    const before = stub.calls.get('cancelProcessInstance') ?? 0;
    await expect(hasty.cancelInstance({ processInstanceKey: key('7') })).rejects.toMatchObject({
      code: 'UNAVAILABLE',
    });
    expect(stub.calls.get('cancelProcessInstance')).toBe(before + 1);
    await hasty.createInstance({ processId: 'order' });
    await hasty.createInstance({ processId: 'order' }, { headers: { traceparent: 'own' } });
    await hasty.with({ deadline: '1s' }).createInstance({ processId: 'order' });
    expect(traces).toEqual(['outer', 'own', 'outer']);
    await expect(hasty.with({ deadline: 50 }).failJob({ jobKey: key('7'), retries: 1 })).rejects.toMatchObject({
      code: 'DEADLINE_EXCEEDED',
    });
  });
});

it('a deadline for all calls does not end streams that have no end', () => {
  const deadlines: unknown[] = [];
  const transport = { serverStream: (...[, , , options]: Parameters<Transport['serverStream']>) => deadlines.push(options?.deadline) };
  const { serverStream } = withCallDefaults(transport as unknown as Transport, { deadline: '2s' });
  const method = {} as Parameters<typeof serverStream>[0];
  void serverStream(method, {}, undefined);
  void serverStream(method, {}, undefined, { deadline: '1m' });
  void serverStream(method, {}, 10_000);
  expect(deadlines).toEqual([undefined, '1m', '2s']);
});

describe('variables by schema', () => {
  const totals: Schema<unknown, { readonly total: number }> = {
    '~standard': {
      version: 1,
      vendor: 'test',
      validate: async (value) => {
        const total = Number((value as { readonly total: unknown }).total);
        return total > 11 ? { value: { total } } : { issues: [{ message: 'is too small', path: ['total'] }] };
      },
    },
  };

  it('gives the result its type, or refuses it', async () => {
    const { variables } = await client.createInstance({ processId: 'order', awaitResult: true, resultSchema: totals });
    expectTypeOf(variables).toEqualTypeOf<{ readonly total: number }>();
    expect(variables).toEqual({ total: 12 });
    const small: typeof totals = {
      '~standard': { ...totals['~standard'], validate: () => ({ issues: [{ message: 'no', path: ['total'] }] }) },
    };
    await expect(client.createInstance({ processId: 'order', awaitResult: true, resultSchema: small })).rejects.toMatchObject({
      code: 'MALFORMED_ANSWER',
      message: 'Expected variables that fit the schema, but total: no',
    });
  });
});
