/** What an error says about the command when the connection breaks: whether it may have been written. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { fault, never, type StubGateway, startStubGateway } from '../../test/stub-gateway.ts';
import { type Client, createClient } from '../client.ts';

const open: { client?: Client; stub?: StubGateway } = {};

afterEach(async () => {
  await open.client?.close();
  open.stub?.stop();
});

async function connect(unary: NonNullable<Parameters<typeof startStubGateway>[0]>['unary'] = {}) {
  const stub = await startStubGateway({ unary });
  const client = createClient({ address: stub.address, env: {}, deadline: '500ms' });
  Object.assign(open, { client, stub });
  return { stub, client };
}

/** Waits until the gateway has got a command, then ends it. */
async function breakAfter(stub: StubGateway, method: string): Promise<void> {
  while (!stub.calls.has(method)) await sleep(1);
  stub.stop();
}

it('a command that was under way may have been written, one after it was not', async () => {
  const { stub, client } = await connect({ createProcessInstance: never });
  const broken = client.createInstance({ processId: 'order' }).catch((error: unknown) => error);
  await breakAfter(stub, 'createProcessInstance');
  const unknown = await broken;
  expect(unknown).toMatchObject({ code: 'UNAVAILABLE', retryable: false });
  expect(unknown).not.toHaveProperty('details.notWritten');
  await expect(client.createInstance({ processId: 'order' })).rejects.toMatchObject({ details: { notWritten: true }, retryable: true });
});

it('NOT_FOUND after a broken attempt can mean that the command succeeded', async () => {
  let calls = 0;
  const { client } = await connect({
    completeJob() {
      calls += 1;
      throw calls === 1 ? fault('UNAVAILABLE') : fault('NOT_FOUND');
    },
  });
  await expect(client.completeJob({ jobKey: '7' })).rejects.toMatchObject({
    code: 'NOT_FOUND',
    details: { attempts: 2, maybeWritten: true },
  });
});
