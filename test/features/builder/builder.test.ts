/** Processes of the builder run on the engine, type their workers, and refuse mistakes. */
import { defineProcess, type Flow, type JobTypesOf, layOut, type VariablesOf, variables } from '@millrace/bpmn';
import { readDiagram } from '@millrace/broker/model';
import { BpmnError, type RunningWorker, worker } from '@millrace/worker';
import { createTestBroker, type TestBroker } from '@millrace/worker/testing';
import { afterAll, beforeAll, describe, expect, expectTypeOf, it } from 'vitest';
import { order, support } from './order.ts';

let broker: TestBroker;
let running: RunningWorker;

beforeAll(async () => {
  broker = await createTestBroker();
  await broker.client.deploy([...(await order.toResources()), ...(await support.toResources())]);
  let attempts = 0;
  running = broker
    .worker<JobTypesOf<typeof order | typeof support>>()
    .task('charge-card', ({ variables, headers }) => {
      if (variables.amount === 13) throw new BpmnError('CARD_REFUSED');
      return { receipt: `${variables.amount.toFixed(2)} ${headers.currency}` };
    })
    .task('pick', (job) => ({ shelf: job.variables.item.length }))
    .task('deliver', () => ({ isDelivered: ++attempts % 3 === 0, attempts }))
    .task('remind', () => {})
    .task('send-mail', () => {})
    .task('escalate', () => {})
    .run();
});
afterAll(async () => {
  await running.drain();
  await broker.close();
});

async function start(orderId: string, total: number): Promise<string> {
  const variables: VariablesOf<typeof order> = { orderId, total, items: ['a', 'bb'] };
  const { processInstanceKey } = await broker.client.createInstance({ processId: order.id, variables });
  await broker.untilIdle();
  return processInstanceKey;
}

describe('a process in code', () => {
  it('runs tasks, a message, a multi-instance body, parallel branches, a call and a loop', async () => {
    const key = await start('o1', 12);
    await broker.client.publishMessage({ name: 'confirmed', correlationKey: 'o1' });
    await broker.expectInstance(key).toHaveCompletedInOrder('charge', 'confirmed', 'pick-items', 'ship', 'done');
    await broker.expectInstance(key).toHaveVariables({ receipt: '12.00 EUR', shelves: [1, 2], gross: 24, attempts: 3 });
  });

  it('takes the error path', async () => {
    const key = await start('o2', 13);
    await broker.expectInstance(key).toHaveCompletedInOrder('refused', 'unpaid');
    expect((await broker.history(key)).elements.map(({ elementId }) => elementId)).not.toContain('wait');
  });

  it('waits for a person, reminds beside the task, and expires', async () => {
    const key = await start('o3', 5_000);
    await broker.advance('1 day');
    await broker.expectInstance(key).toHaveCompleted('remind');
    await broker.client.completeUserTask({ userTaskKey: (await broker.userTask(key, 'approve')).userTaskKey });
    await broker.advance('3 days');
    await broker.expectInstance(key).toHaveCompletedInOrder('approve', 'charge', 'three-days', 'expired');
  });

  it.each([
    [{ mail: true, call: true }, 'answered', ['send-mail', 'later', 'answered', 'end']],
    [{ mail: false, call: false }, 'answered', ['failed', 'escalate', 'end']],
    [{ mail: true, call: false }, 'withdrawn', ['send-mail', 'withdrawn', 'dropped']],
  ])('starts by a message with %o, and gets %s', async (needs, name, path) => {
    const id = JSON.stringify(needs);
    const before = (await broker.records()).length;
    await broker.client.publishMessage({ name: 'ticket opened', correlationKey: '', variables: { id, ...needs } });
    await broker.advance('90s');
    await broker.client.publishMessage({ name, correlationKey: id });
    const started = (await broker.records()).slice(before).find(({ valueType }) => valueType === 'PROCESS_INSTANCE');
    await broker.expectInstance(String(started?.key)).toHaveCompletedInOrder(...path);
  });

  it('tries conditions in their order, also when the first branch has no steps', async () => {
    const first = defineProcess('first', {}, (flow) =>
      flow.exclusiveGateway('which', (gateway) => gateway.when('true', (one) => one).when('true', (two) => two.end('wrong'))).end('right'),
    );
    await broker.client.deploy(await first.toResources());
    const { processInstanceKey } = await broker.client.createInstance({ processId: 'first' });
    await broker.expectInstance(processInstanceKey).toHaveCompleted('right');
  });

  it('keeps text as text', async () => {
    const odd = '<a href="x">&amp;\'\n\t]]> 流程 😀';
    const text = defineProcess('text', { name: odd }, (flow) => flow.serviceTask('odd', { name: odd, type: 'a:b', headers: { odd } }));
    await broker.client.deploy(await text.toResources());
    await broker.client.createInstance({ processId: 'text' });
    const headers = [];
    for await (const job of broker.client.activateJobs({ type: 'a:b', worker: 'w', lease: '1m', max: 1 })) {
      headers.push(job.headers);
      await broker.client.completeJob({ jobKey: job.key });
    }
    expect(headers).toEqual([{ odd }]);
  });
});

it('types the worker', () => {
  type Jobs = JobTypesOf<typeof order>;
  expectTypeOf<keyof Jobs>().toEqualTypeOf<'remind' | 'charge-card' | 'pick' | 'deliver'>();
  expectTypeOf<Jobs['charge-card']['inputs']['approver']>().toEqualTypeOf<string | undefined>();
  expectTypeOf<Jobs['pick']['inputs']['receipt' | 'street' | 'item']>().toEqualTypeOf<string>();
  const declared = worker<Jobs>();
  // @ts-expect-error the receipt is a string
  expect(declared.task('charge-card', () => ({ receipt: 7 }))).toBeDefined();
  // @ts-expect-error no such job type
  expect(declared.task('charge', () => ({}))).toBeDefined();
  // @ts-expect-error no such variable
  expect(defineProcess('p', {}, (flow) => flow.message('paid', { correlationKey: 'orderId' }))).toBeDefined();
  // @ts-expect-error the called process needs variables that this one lacks
  expect(defineProcess('p', {}, (flow) => flow.callActivity('call', order))).toBeDefined();
});

it('types the variables of an error', () => {
  const pay = defineProcess('pay', {}, (flow) =>
    flow.serviceTask('charge').onError('refused', { returns: variables<{ reason: string }>() }, (refused) => refused.serviceTask('tell')),
  );
  expectTypeOf<JobTypesOf<typeof pay>['tell']['inputs']['reason']>().toEqualTypeOf<string>();
});

it.each<[string, (flow: Flow<object, never>) => unknown]>([
  ["'a' is used twice", (flow) => flow.serviceTask('a').userTask('a')],
  ['Expected an id of letters', (flow) => flow.serviceTask('send mail')],
  ["but got 'retrys'", (flow) => flow.serviceTask('a', { retrys: 1 } as object)],
  ["the duration of 't'", (flow) => flow.timer('t', { duration: 'soon' as '1s' })],
  ["the correlationKey of 'm'", (flow) => flow.message('m', {} as never)],
  ['at least two branches', (flow) => flow.parallelGateway('g', [(one) => one])],
  ["Expected a path to 'a'", (flow) => flow.parallelGateway('g', [(one) => one.end('x'), (two) => two.end('y')]).serviceTask('a')],
  ['a function that returns its flow', (flow) => void flow.serviceTask('a')],
  ['without its element', (flow) => flow.forEach('f', { collection: '=[1]', element: 'e', shared: ['e'] }, (each) => each)],
  ['has a control character', (flow) => flow.serviceTask('a', { name: '\u0000' })],
])('refuses a mistake: %s', (message, body) => {
  expect(() => defineProcess('p', {}, body as never)).toThrow(message);
});

describe('the layout', () => {
  it.each([order, support])('draws every element and flow of $id, and no two shapes overlap', async (process) => {
    const xml = await process.toXml();
    expect(await process.toXml()).toBe(xml);
    const ids = [...xml.matchAll(/<bpmn:(\w+(?:Event|Task|Gateway|Activity|Process|Flow)) id="([^"]+)"/g)].map(([, kind, id]) => ({
      kind,
      id,
    }));
    expect(ids.filter(({ id }) => !xml.includes(`bpmnElement="${id}"`))).toEqual([]);
    const apart = new Set(ids.filter(({ kind }) => kind !== 'boundaryEvent' && kind !== 'subProcess').map(({ id }) => id));
    const boxes = readDiagram(xml).shapes.flatMap((shape) => (apart.has(shape.elementId) ? shape.bounds : []));
    expect(boxes.length).toBeGreaterThan(10);
    const overlaps = boxes.flatMap((a, at) =>
      boxes.slice(at + 1).filter((b) => a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height),
    );
    expect(overlaps).toEqual([]);
  });

  const model = (...processes: string[]) =>
    `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="t">${processes.join('')}</definitions>`;
  const line = (id: string) =>
    `<process id="${id}" isExecutable="true"><startEvent id="${id}1"/><sequenceFlow id="${id}2" sourceRef="${id}1" targetRef="${id}3"/><endEvent id="${id}3"/></process>`;

  it('draws the chosen process of a file without incoming and outgoing', async () => {
    const xml = await layOut(model(line('a'), line('b')), { processId: 'b' });
    const { shapes, edges } = readDiagram(xml);
    expect([...shapes, ...edges].map(({ elementId }) => elementId)).toEqual(['b1', 'b3', 'b2']);
  });

  it('refuses an unknown process, and one that is too large', async () => {
    await expect(layOut(model(line('a')), { processId: 'b' })).rejects.toThrow("Expected a process 'b'");
    const tasks = Array.from({ length: 1_001 }, (_, at) => `<task id="t${at}"/>`);
    await expect(layOut(model(`<process id="p">${tasks.join('')}</process>`))).rejects.toThrow('at most 1000 elements');
  });
});

it('a flow in place of the options is told its place', () => {
  expect(() => Reflect.apply(defineProcess, undefined, ['order', () => undefined])).toThrow("defineProcess('order', {}, (flow)");
});
