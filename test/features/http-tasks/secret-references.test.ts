/** Camunda's FEEL name for a secret: https://docs.camunda.io/docs/components/concepts/secret-resolution/ */
import '@millrace/broker/in-process';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { between, extended, file, tag } from '../../../broker/src/core/model/testing/bpmn-xml.ts';

const source = '=["Key " + camunda.secrets.A, camunda.secrets.`b-c`, "camunda.secrets.A", own.camunda.secrets.A]';

test.each([
  ['io.camunda:http-json:1', ['Key {{secrets.A}}', '{{secrets.b-c}}', 'camunda.secrets.A', null]],
  ['work', [null, null, 'camunda.secrets.A', null]],
])('the input of a job of type %s', async (type, got) => {
  const broker = await createTestBroker({ timeout: '40s' });
  onTestFinished(broker.close);
  const mapping = tag('zeebe:ioMapping', {}, tag('zeebe:input', { source, target: 'got' }));
  const content = file(between('x', tag('bpmn:serviceTask', { id: 'x' }, extended(tag('zeebe:taskDefinition', { type }), mapping))));
  await broker.client.deploy({ name: 'a.bpmn', content });
  await broker.client.createInstance({ processId: /process id="([^"]+)"/.exec(content)?.[1] ?? '' });
  const seen: unknown[] = [];
  for await (const { variables } of broker.client.activateJobs({ type, lease: '1m', max: 1 })) seen.push(variables);
  expect(seen).toEqual([{ got }]);
});
