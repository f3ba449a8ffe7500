/** Messages that come before their wait, or after the last receive. */

import type { Client, EnqueueOptions } from '@millrace/client';
import { NonRetryable } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { describe, expect, onTestFinished, test } from 'vitest';

const SUBSCRIPTION = '<extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements>';

function model(id: string, start: string): { readonly name: string; readonly content: string } {
  const content = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="n">
    <process id="${id}" isExecutable="true">
      <startEvent id="start">${start}</startEvent><sequenceFlow id="a" sourceRef="start" targetRef="pause"/>
      <intermediateCatchEvent id="pause"><timerEventDefinition><timeDuration>PT10M</timeDuration></timerEventDefinition></intermediateCatchEvent>
      <sequenceFlow id="b" sourceRef="pause" targetRef="wait"/><receiveTask id="wait" messageRef="paid"/>
    </process>
    <message id="paid" name="paid">${SUBSCRIPTION}</message><message id="opened" name="opened"/>
  </definitions>`;
  return { name: `${id}.bpmn`, content };
}

async function start() {
  const broker = await createTestBroker({ history: true, partitions: 3 });
  const running = broker
    .worker()
    .task<{ id: string; pauseMs: number }>('order', async ({ variables: { id, pauseMs } }, ctx) => {
      await ctx.sleep('pause', pauseMs);
      return { isPaid: (await ctx.waitFor('paid', { correlationKey: id, timeout: '1m' })) !== undefined };
    })
    .run();
  onTestFinished(async () => {
    await running.drain();
    await broker.close();
  });
  const { client } = broker;
  const order = (id: string, minutes = 10) => client.enqueue('order', { id, pauseMs: minutes * 60_000 });
  return { broker, client, order };
}

const pay = (client: Client, correlationKey: string, more = {}) => client.publishMessage({ name: 'paid', correlationKey, ...more });

test('an early message reaches one run that was open, for an hour, unless its time to live is 0', async () => {
  const { broker, client, order } = await start();
  const ids = ['a', 'b', 'c', 'd'];
  const open = await Promise.all(ids.map((id) => order(id)));
  const unpaid = [await order('a', 20), await order('zero'), await order('late', 61)];
  await broker.advance('1s');
  for (const id of [...ids, 'late', 'younger']) await pay(client, id);
  await pay(client, 'zero', { timeToLive: 0 });
  await broker.advance('1s');
  unpaid.push(await order('younger'));
  await broker.advance('2h');
  for (const { key } of open) expect(await client.result(key)).toEqual({ isPaid: true });
  for (const { key } of unpaid) expect(await client.result(key)).toEqual({ isPaid: false });
});

test('a message that was taken is not kept, and the id of a buffered one is refused', async () => {
  const { broker, client, order } = await start();
  const [waiting, second] = [await order('a', 0), await order('a')];
  await broker.advance('1s');
  await pay(client, 'a', { messageId: 'one' });
  await pay(client, 'b', { messageId: 'one' });
  await expect(pay(client, 'b', { messageId: 'one' })).rejects.toMatchObject({ code: 'ALREADY_EXISTS' });
  await broker.advance('20m');
  expect([await client.result(waiting.key), await client.result(second.key)]).toEqual([{ isPaid: true }, { isPaid: false }]);
});

test('it reaches an open process instance, but no younger one, and starts none later', async () => {
  const { broker, client } = await start();
  await client.deploy([model('plain', ''), model('ticket', '<messageEventDefinition messageRef="opened"/>')]);
  const open = await client.createInstance({ processId: 'plain', variables: { id: 'a' } });
  const ticket = () => client.publishMessage({ name: 'opened', correlationKey: 't', variables: { id: 't' } });
  await ticket();
  await broker.advance('1s');
  for (const id of ['a', 'b', 't']) await pay(client, id);
  await ticket();
  await broker.advance('1s');
  const younger = await client.createInstance({ processId: 'plain', variables: { id: 'b' } });
  await broker.advance('11m');
  const states = async (): Promise<string[]> => {
    const all = await Array.fromAsync(client.instances.search({}));
    const names = { [open.processInstanceKey]: 'open', [younger.processInstanceKey]: 'younger' };
    return all.map(({ processInstanceKey, state }) => `${names[processInstanceKey] ?? 'ticket'} ${state}`).sort();
  };
  await expect.poll(states).toEqual(['open COMPLETED', 'ticket COMPLETED', 'younger ACTIVE']);
});

test('a run that completes with unread messages counts them, and writes the record of an alert', async () => {
  const { broker, client, order } = await start();
  const { key } = await order('a');
  for (const item of ['x', 'y']) await client.runs.send(key, 'add', { item });
  await broker.advance('20m');
  expect(await client.runs.get(key)).toMatchObject({ state: 'completed', unreadMessages: 2 });
  const records = await Array.fromAsync(client.followRecords());
  expect(records.filter(({ intent }) => intent === 'UNREAD')).toMatchObject([{ key, valueType: 'RUN' }]);
});

test('it reaches the later children of what was open, but not those of a younger run', async () => {
  const { broker, client } = await start();
  await client.deploy([model('plain', '')]);
  await using _ = broker
    .worker()
    .task<{ id: string; isProcess?: true }>('parent', async ({ variables }, ctx) => {
      await ctx.sleep('pause', '5m');
      return await ctx.call('child', variables.isProcess ? { process: 'plain' } : { job: 'order' }, { ...variables, pauseMs: 0 });
    })
    .run();
  const [ofJob, ofProcess] = [await client.enqueue('parent', { id: 'a' }), await client.enqueue('parent', { id: 'b', isProcess: true })];
  for (const id of ['a', 'b', 'c']) await pay(client, id);
  await broker.advance('1s');
  const younger = await client.enqueue('parent', { id: 'c' });
  await broker.advance('20m');
  expect([await client.result(ofJob.key), await client.result(younger.key)]).toEqual([{ isPaid: true }, { isPaid: false }]);
  expect(await client.runs.get(ofProcess.key)).toMatchObject({ state: 'completed' });
});

describe('a retry', () => {
  /** The run `id` fails at the steps in `failing`, and gets the message `paid` with `{ amount: 12 }` at its start. */
  async function startOrders() {
    const { broker, client } = await start();
    const failing = new Set<string>();
    const running = broker
      .worker({ logFailures: false })
      .task<{ id: string; hasUndo?: true }>('ship', async ({ variables: { id, hasUndo } }, ctx) => {
        const step = (name: string, undo?: () => void) =>
          ctx.step(name, () => (failing.has(name) ? Promise.reject(new NonRetryable(name)) : undefined), { ...(undo && { undo }) });
        await ctx.sleep('pause', '1m');
        await step('before', hasUndo && ((): void => {}));
        const paid = await ctx.waitFor('paid', { correlationKey: id, timeout: '1m' });
        await step('after');
        return { paid: paid ?? null };
      })
      .task('caller', ({ variables }, ctx) => ctx.call('ship', { job: 'ship' }, variables))
      .run();
    onTestFinished(async () => void (await running.drain()));
    const begin = async (type: string, variables: object, options: EnqueueOptions, ...steps: string[]) => {
      for (const name of steps) failing.add(name);
      const { key } = await client.enqueue(type, { id: 'a', ...variables }, options);
      await pay(client, 'a', { variables: { amount: 12 } });
      await broker.advance('5m');
      return async (how: { fromStep?: string; ifState?: 'completed'; input?: { id: string } } = {}, ...stillFailing: string[]) => {
        failing.clear();
        for (const name of stillFailing) failing.add(name);
        await client.runs.retry(key, how);
        await broker.advance('5m');
        return await client.result(key).catch(() => 'failed');
      };
    };
    return begin;
  }
  const [PAID, UNPAID] = [{ paid: { amount: 12 } }, { paid: null }];

  test('gets the message that was buffered for its first run', async () => {
    const retry = await (await startOrders())('ship', {}, {}, 'before');
    expect([await retry({}, 'before'), await retry()]).toEqual(['failed', PAID]);
  });

  test.each(['ship', 'caller'])('of %s gets the message again that was taken before an undo', async (type) => {
    const retry = await (await startOrders())(type, { hasUndo: true }, {}, 'after');
    expect([await retry({}, 'after'), await retry()]).toEqual(['failed', PAID]);
  });

  test('that starts over gets the message of a kept wait again, but not for another correlation key', async () => {
    const retry = await (await startOrders())('ship', {}, {}, 'after');
    expect([await retry(), await retry({ ifState: 'completed' }), await retry({ input: { id: 'b' } })]).toEqual([PAID, PAID, UNPAID]);
  });

  test.each(['fail', 'incident'] as const)('after %s gets it again from an earlier step, but not from the wait', async (onExhausted) => {
    const retry = await (await startOrders())('ship', {}, { onExhausted }, 'after');
    expect([await retry({ fromStep: 'before' }), await retry({ fromStep: 'paid' })]).toEqual([PAID, UNPAID]);
  });
});
