/**
 * The test kit with the real engine: time, idleness, assertions and coverage of a small process
 * with a timer, a message and an incident.
 */
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { BpmnError, NonRetryable, Retryable } from '../../job/errors.ts';
import type { RunningWorker } from '../../lifecycle/running-worker.ts';
import { silentLogger } from '../../telemetry/log.ts';
import { worker } from '../../worker.ts';
import { millraceMatchers } from '../vitest.ts';
import { createTestBroker, type TestBroker } from './test-broker.ts';

expect.extend(millraceMatchers);

const model = `<?xml version="1.0" encoding="UTF-8"?>
<b:definitions xmlns:b="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="t">
  <b:message id="paid" name="paid"><b:extensionElements><z:subscription correlationKey="=orderId" /></b:extensionElements></b:message>
  <b:process id="order" name="Order" isExecutable="true">
    <b:startEvent id="start"><b:outgoing>a</b:outgoing></b:startEvent>
    <b:sequenceFlow id="a" sourceRef="start" targetRef="charge" />
    <b:serviceTask id="charge"><b:extensionElements><z:taskDefinition type="charge-card" retries="2" /></b:extensionElements><b:incoming>a</b:incoming><b:outgoing>b</b:outgoing></b:serviceTask>
    <b:sequenceFlow id="b" sourceRef="charge" targetRef="wait" />
    <b:eventBasedGateway id="wait"><b:incoming>b</b:incoming><b:outgoing>c</b:outgoing><b:outgoing>e</b:outgoing></b:eventBasedGateway>
    <b:sequenceFlow id="c" sourceRef="wait" targetRef="money" />
    <b:intermediateCatchEvent id="money"><b:incoming>c</b:incoming><b:outgoing>f</b:outgoing><b:messageEventDefinition messageRef="paid" /></b:intermediateCatchEvent>
    <b:sequenceFlow id="e" sourceRef="wait" targetRef="late" />
    <b:intermediateCatchEvent id="late"><b:incoming>e</b:incoming><b:outgoing>g</b:outgoing><b:timerEventDefinition><b:timeDuration>P3D</b:timeDuration></b:timerEventDefinition></b:intermediateCatchEvent>
    <b:sequenceFlow id="f" sourceRef="money" targetRef="done" />
    <b:endEvent id="done"><b:incoming>f</b:incoming></b:endEvent>
    <b:sequenceFlow id="g" sourceRef="late" targetRef="given-up" />
    <b:endEvent id="given-up"><b:incoming>g</b:incoming></b:endEvent>
  </b:process>
</b:definitions>`;

let testBroker: TestBroker;
const workers: RunningWorker[] = [];

beforeEach(async () => {
  testBroker = await createTestBroker({ now: '2026-01-01T00:00:00Z' });
  await testBroker.client.deploy({ name: 'order.bpmn', content: model });
});
afterEach(async () => {
  await Promise.all(workers.splice(0).map((running) => running.drain({ deadline: 0 })));
  await testBroker.close();
});

const charge = (handler: () => object | Promise<object>) => {
  workers.push(
    testBroker
      .worker()
      .task('charge-card', async () => handler())
      .run(),
  );
};
const create = async (variables: object = { orderId: 'o-1' }) =>
  (await testBroker.client.createInstance({ processId: 'order', variables: { ...variables } })).processInstanceKey;

describe('a test broker', () => {
  test('three days pass at once, and no earlier', async () => {
    charge(() => ({ charged: 12 }));
    const key = await create();
    await testBroker.untilIdle();
    await expect(testBroker.instance(key)).toBeWaitingAt('wait');
    await testBroker.advance('2 days');
    await expect(testBroker.instance(key)).not.toHaveCompleted();
    await testBroker.advance('1 day');
    await expect(testBroker.instance(key)).toHaveCompleted();
    await expect(testBroker.instance(key)).toHaveCompletedInOrder('charge', 'late', 'given-up');
    await expect(testBroker.instance(key)).toHaveVariables({ orderId: 'o-1', charged: 12 });
    expect(new Date(testBroker.nowMs()).toISOString()).toBe('2026-01-04T00:00:00.000Z');
    const triggered = (await testBroker.records()).find(({ valueType, intent }) => valueType === 'TIMER' && intent === 'TRIGGERED');
    expect(new Date(triggered?.timestampMs ?? 0).toISOString()).toBe('2026-01-04T00:00:00.000Z');
  });

  test('messages: what is waited for, and what was given', async () => {
    charge(() => ({}));
    const key = await create({ orderId: 'o-7' });
    await expect(testBroker.instance(key)).toWaitForMessage('paid', 'o-7');
    await testBroker.client.publishMessage({ name: 'paid', correlationKey: 'o-7' });
    await testBroker.expectInstance(key).toHaveCorrelated('paid');
    await testBroker.expectInstance(key).toHaveCompleted('money', 'done');
    await testBroker.expectInstance(key).not.toHaveReached('given-up');
  });

  test('a backoff is waited out by moving the clock; without retries there is an incident', async () => {
    let calls = 0;
    charge(() => {
      calls += 1;
      throw calls === 1 ? new Retryable('carrier is down', { backoff: '1h' }) : new NonRetryable('card expired');
    });
    const key = await create();
    await testBroker.untilIdle();
    expect(calls).toBe(1);
    await testBroker.expectInstance(key).not.toHaveIncident();
    await testBroker.advance('59 minutes');
    expect(calls).toBe(1);
    await testBroker.advance('1 minute');
    expect(calls).toBe(2);
    await testBroker.expectInstance(key).toHaveIncident({ elementId: 'charge', errorType: 'JOB_NO_RETRIES', message: /expired/ });
  });

  test('a handler reads the new time, also if its job overtakes the answer to the move of the clock', async () => {
    const { client, nowMs } = testBroker;
    const { pinClock } = client;
    const handled = new Promise<number>((resolve) => charge(() => (resolve(nowMs()), {})));
    vi.spyOn(client, 'pinClock').mockImplementation(async (request) => {
      const answer = await pinClock.call(client, request);
      await handled;
      return answer;
    });
    await client.enqueue('charge-card', {}, { delay: '1h' });
    await testBroker.advance('1h');
    expect(new Date(await handled).toISOString()).toBe('2026-01-01T01:00:00.000Z');
  });

  test('an assertion that does not hold says where the instance stands', async () => {
    const key = await create();
    await expect(testBroker.expectInstance(key).toHaveCompleted('done')).rejects.toThrow(
      /Expected instance \d+ to have completed 'done', but it is at 'charge'; job 'charge-card' waits for a worker, and none asks for such jobs/,
    );
    await expect(testBroker.expectInstance('1').toHaveCompleted()).rejects.toThrow(/there is no such instance/);
    await expect(testBroker.expectInstance(key).toHaveVariables({ total: 1 })).rejects.toThrow(/variable total = 1, but it is not there/);
    await expect(testBroker.expectInstance(key).not.toBeWaitingAt('charge')).rejects.toThrow(/not to be waiting at 'charge', but it is so/);
  });

  test('what an instance waits for is said in words', async () => {
    const key = await create({ orderId: 'o-1' });
    const running = testBroker
      .worker()
      .task('charge-card', () => {
        throw new Retryable('carrier is down', { backoff: '1h' });
      })
      .run();
    workers.push(running);
    await expect(testBroker.expectInstance(key).toHaveCompleted()).rejects.toThrow(
      "job 'charge-card' failed and is tried again at 2026-01-01T01:00:00.000Z",
    );
    await running.drain();
    charge(() => ({}));
    await testBroker.advance('1h');
    await expect(testBroker.expectInstance(key).toHaveCompleted()).rejects.toThrow(
      "it waits for message 'paid' with correlation key 'o-1'",
    );
  });

  test.each([
    ['an address', () => ({ address: testBroker.address })],
    ['another name of this machine', () => ({ address: testBroker.address.replace('127.0.0.1', 'http://localhost') })],
    ['a client', () => ({ client: testBroker.client })],
    ['long polls', () => ({ address: testBroker.address, source: 'poll' as const })],
  ])('a worker that the tested program starts itself is waited for: %s', async (_, options) => {
    const start = () => {
      const running = worker({ log: silentLogger, ...options() })
        .task('charge-card', () => ({ charged: 12 }))
        .run();
      workers.push(running);
      return running;
    };
    const key = await create();
    const running = start();
    await testBroker.expectInstance(key).toHaveCompleted('charge');
    await running.drain();
    // The test broker does not wait for the drained worker, but for the next one.
    const second = await create();
    await testBroker.expectInstance(second).toBeWaitingAt('charge');
    start();
    await testBroker.expectInstance(second).toHaveCompleted('charge');
  });

  test('a drained worker does not hold up the clock, whether it has worked or not', async () => {
    const idle = testBroker
      .worker()
      .task('never-asked', () => ({}))
      .run();
    await idle.drain({ deadline: 0 });
    charge(() => ({}));
    await testBroker.client.createInstance({ processId: 'order', variables: { orderId: 'o-1' } });
    await testBroker.untilIdle();
    await Promise.all(workers.map((running) => running.drain()));
    await testBroker.advance('1h', { timeout: '3s' });
  });

  test('workers of other processes are waited for by their types', async () => {
    await using impatient = await createTestBroker({ timeout: '300ms' });
    await expect(impatient.untilServed('charge-card', 'ship')).rejects.toThrow(
      "Nobody has asked for jobs of type 'charge-card', 'ship' within 300 ms",
    );
    charge(() => ({}));
    await testBroker.untilServed('charge-card');
  });

  test('workers with listed job types fit', async () => {
    interface JobTypes {
      readonly 'charge-card': { readonly headers: Record<never, never>; readonly inputs: { readonly total: unknown } };
    }
    workers.push(
      testBroker
        .worker<JobTypes>()
        .task('charge-card', (job) => ({ charged: job.variables.total }))
        .run(),
    );
    await expect(testBroker.instance(await create({ orderId: 'o-1', total: 3 }))).toHaveVariables({ charged: 3 });
  });

  test('a handler that hangs is named, and can be left out', async () => {
    charge(() => new Promise<object>(() => {}));
    await create();
    await expect(testBroker.untilIdle({ timeout: 3_000 })).rejects.toThrow(
      /idle within 3000 ms, but job \d+ of type 'charge-card' at 'charge'/,
    );
    await testBroker.untilIdle({ ignore: ['charge-card'] });
  });

  test('the user task of an instance can be completed', async () => {
    await testBroker.client.deploy(fileURLToPath(new URL('../../../../test/models/user-task-native.bpmn', import.meta.url)));
    const request = { processId: 'user-task-native', variables: { who: 'ada' } };
    const { processInstanceKey } = await testBroker.client.createInstance(request);
    const { userTaskKey, elementId } = await testBroker.userTask(processInstanceKey);
    await expect(testBroker.userTask(processInstanceKey, 'other')).rejects.toThrow(
      `Expected instance ${processInstanceKey} to have an open user task at 'other', but it has: ${elementId}`,
    );
    await testBroker.client.completeUserTask({ userTaskKey });
    await expect(testBroker.instance(processInstanceKey)).toHaveCompleted(elementId);
    await expect(testBroker.userTask(processInstanceKey)).rejects.toThrow('to have an open user task, but it has none');
  });

  test('a migrated instance keeps its variables', async () => {
    charge(() => ({}));
    const processInstanceKey = await create();
    await testBroker.untilIdle();
    const { processes } = await testBroker.client.deploy({ name: 'order.bpmn', content: model.replace('P3D', 'P5D') });
    const mappings = ['wait', 'money', 'late'].map((id) => ({ sourceElementId: id, targetElementId: id }));
    const targetProcessDefinitionKey = processes[0]?.processDefinitionKey ?? '';
    await testBroker.client.migrateInstance({ processInstanceKey, targetProcessDefinitionKey, mappings });
    await expect(testBroker.instance(processInstanceKey)).toHaveVariables({ orderId: 'o-1' });
  });

  test('a job whose error nobody catches waits for its incident', async () => {
    charge(() => {
      throw new BpmnError('NO_STOCK');
    });
    const processInstanceKey = await create();
    await expect(testBroker.instance(processInstanceKey)).toHaveIncident({ errorType: 'UNHANDLED_ERROR_EVENT' });
    await expect(testBroker.instance(processInstanceKey)).toBeWaitingAt('charge');
    const jobs = (await testBroker.instance(processInstanceKey).look()).jobs;
    expect(jobs).toMatchObject([{ state: 'stopped', type: 'charge-card' }]);
  });

  test('coverage: counts, what is missing, and a picture', async () => {
    charge(() => ({}));
    await create();
    await create();
    await testBroker.advance('3 days');
    const [coverage] = await testBroker.coverage('order');
    expect(coverage).toMatchObject({ processId: 'order', version: 1, instances: 2, missing: ['money', 'done', 'c', 'f'] });
    expect(coverage?.nodes.find(({ id }) => id === 'charge')?.count).toBe(2);
    expect(coverage?.ratio).toBeCloseTo(9 / 13);
    expect(coverage?.svg()).toMatch(/^<svg /);
  });
});

test('several partitions are one broker: one clock, messages across, idle as a whole', async () => {
  await using three = await createTestBroker({ now: '2026-01-01T00:00:00Z', partitions: 3 });
  await three.client.deploy({ name: 'order.bpmn', content: model });
  await using running = three
    .worker()
    .task('charge-card', () => ({ charged: 1 }))
    .run();
  const orders = Array.from({ length: 9 }, (_, index) => `order-${index}`);
  const created = await Promise.all(orders.map((orderId) => three.client.createInstance({ processId: 'order', variables: { orderId } })));
  const keys = created.map(({ processInstanceKey }) => processInstanceKey);
  expect(new Set(keys.map((key) => BigInt(key) >> 51n))).toEqual(new Set([1n, 2n, 3n]));
  for (const key of keys) await expect(three.instance(key)).toBeWaitingAt('wait');
  // The correlation key decides the partition of a message, so most subscriptions are on another
  // partition than their instance.
  for (const orderId of orders.slice(0, 5)) await three.client.publishMessage({ name: 'paid', correlationKey: orderId });
  await three.advance('3 days');
  for (const key of keys.slice(0, 5)) await expect(three.instance(key)).toHaveCompleted('money', 'done');
  for (const key of keys.slice(5)) await expect(three.instance(key)).toHaveCompleted('late', 'given-up');
  expect(await three.coverage('order')).toMatchObject([{ instances: 9, missing: [] }]);
  const partitions = new Set((await three.records()).map(({ partitionId }) => partitionId));
  expect(partitions).toEqual(new Set([1, 2, 3]));
  expect((await running.drain()).clean).toBe(true);
});

test('an event that does not interrupt has its message, and waits for the next one', async () => {
  const hint = model.replaceAll('order"', 'hinted"').replace(
    '<b:sequenceFlow id="b"',
    `<b:boundaryEvent id="hint" attachedToRef="charge" cancelActivity="false"><b:outgoing>h</b:outgoing><b:messageEventDefinition messageRef="paid" /></b:boundaryEvent>
    <b:sequenceFlow id="h" sourceRef="hint" targetRef="seen" /><b:endEvent id="seen"><b:incoming>h</b:incoming></b:endEvent>$&`,
  );
  await testBroker.client.deploy({ name: 'hinted.bpmn', content: hint });
  const { processInstanceKey } = await testBroker.client.createInstance({ processId: 'hinted', variables: { orderId: 'o-1' } });
  await testBroker.expectInstance(processInstanceKey).toWaitForMessage('paid', 'o-1');
  await testBroker.client.publishMessage({ name: 'paid', correlationKey: 'o-1' });
  await testBroker.expectInstance(processInstanceKey).toHaveCorrelated('paid');
  await testBroker.expectInstance(processInstanceKey).toWaitForMessage('paid', 'o-1');
  await testBroker.client.cancelInstance({ processInstanceKey });
  await testBroker.expectInstance(processInstanceKey).not.toWaitForMessage('paid');
});

test.each([{ now: '2026-13-01' }, { timeout: 'soon' as '1s' }])(
  '%o is refused before a broker starts that nobody could stop',
  async (options) => {
    const handles = () => process.getActiveResourcesInfo().filter((name) => name.includes('Server')).length;
    const before = handles();
    await expect(createTestBroker(options)).rejects.toThrow(/^Expected a (date|duration with a unit,) such as/);
    expect(handles()).toBe(before);
  },
);

test('the history has the effect of a command as soon as that is answered', async () => {
  for (let round = 0; round < 20; round++) {
    const { processInstanceKey } = await testBroker.client.createInstance({ processId: 'order' });
    expect((await testBroker.history(processInstanceKey)).elements[0]?.state).toBe('active');
    await testBroker.client.cancelInstance({ processInstanceKey });
    expect((await testBroker.history(processInstanceKey)).elements[0]?.state).toBe('terminated');
  }
});

test('the clock stays where it was when the broker does not move it', async () => {
  const beforeMs = testBroker.nowMs();
  vi.spyOn(testBroker.client, 'pinClock').mockRejectedValueOnce(new Error('refused'));
  await expect(testBroker.advance('1 hour')).rejects.toThrow('refused');
  expect(testBroker.nowMs()).toBe(beforeMs);
  await testBroker.advance('1 hour');
  expect(testBroker.nowMs()).toBe(beforeMs + 3_600_000);
});

test('the commands of schedules reject bad input, and do not throw', async () => {
  for (const name of ['set', 'get', 'list', 'pause', 'resume', 'run', 'backfill', 'remove'] as const)
    await expect(testBroker.client.schedules[name]({ unknown: 1 } as never), name).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});
