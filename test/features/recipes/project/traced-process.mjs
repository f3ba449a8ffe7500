/** Traces what the example for tracing leaves out: a process, `enqueueAll`, a task with `fetch`, and a span inside a step. */
import { commandTracing, createClient } from '@millrace/client';
import { tracing, worker } from '@millrace/worker';
import * as api from '@opentelemetry/api';
import { provider } from './tracing/telemetry.mjs';

const task = (type) =>
  `<serviceTask id="${type}"><extensionElements><zeebe:taskDefinition type="${type}"/></extensionElements></serviceTask>`;
const content = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
  id="d" targetNamespace="t"><process id="order" isExecutable="true"><startEvent id="s"/>${task('pack')}${task('ship')}
  <sequenceFlow id="f" sourceRef="s" targetRef="pack"/><sequenceFlow id="g" sourceRef="pack" targetRef="ship"/></process></definitions>`;

const tracer = api.trace.getTracer('test');
const client = createClient({ interceptors: [commandTracing({ api })] });
const running = worker({ use: [tracing({ api })] })
  .task('pack', { fetch: ['items'] }, () => ({}))
  .task('ship', (_job, ctx) => ctx.step('label', () => tracer.startSpan('printer').end()))
  .run();

await client.deploy({ name: 'order.bpmn', content });
const keys = await tracer.startActiveSpan('order', async (span) => {
  const { processInstanceKey } = await client.createInstance({ processId: 'order' });
  const runs = await client.enqueueAll(['pack', 'ship'].map((job) => ({ job, variables: {} })));
  span.end();
  return [processInstanceKey, ...runs.map(({ key }) => key)];
});
for (const key of keys) await client.result(key);
await running.drain();
await client.close();
await provider.shutdown();
