/** DELETE sends a body that its task maps, and none that it only inherits from the process. */
import '@millrace/broker/in-process';
import { httpJobType, httpTask } from '@millrace/http-tasks';
import { silentLogger } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { between, extended, file, tag } from '../../../broker/src/core/model/testing/bpmn-xml.ts';
import { localServer } from '../../../packages/http-tasks/src/local-server.suite.ts';

const TEMPLATE = tag('zeebe:taskHeaders', {}, tag('zeebe:header', { key: 'elementTemplateId', value: 'remove' }));

test('a mapped body is sent, and the defaults of a template warn when they decide', { timeout: 120_000 }, async () => {
  const broker = await createTestBroker({ timeout: '40s' });
  onTestFinished(broker.close);
  const server = await localServer(({ body }, response) => response.writeHead(body === '' ? 302 : 200, { Location: '/a' }).end());
  const warnings: string[] = [];
  const running = broker
    .worker({ log: { ...silentLogger, warn: (message) => void warnings.push(message) } })
    .task(httpJobType, httpTask({ allowedHosts: [server.host], env: {} }))
    .run();
  onTestFinished(async () => void (await running.drain()));
  const variables = { url: server.url, body: 'a letter' };
  const inputs = { method: 'DELETE', authentication: '={type: "bearer", token: "a-long-token"}' };
  for (const [target, headers] of [
    ['body', ''],
    ['body.ids', TEMPLATE],
    ['other', TEMPLATE],
  ] as const) {
    const all = Object.entries({ ...inputs, [target]: '=[1]' }).map(([name, source]) => tag('zeebe:input', { source, target: name }));
    const mapping = tag('zeebe:ioMapping', {}, all.join(''));
    const parts = extended(tag('zeebe:taskDefinition', { type: httpJobType }), mapping, headers);
    const content = file(between('x', tag('bpmn:serviceTask', { id: 'x' }, parts)));
    await broker.client.deploy({ name: 'a.bpmn', content });
    await broker.client.createInstance({ processId: /process id="([^"]+)"/.exec(content)?.[1] ?? '', variables });
    await broker.untilIdle();
  }
  expect(server.seen.map(({ body }) => body)).toEqual(['[1]', '{"ids":[1]}', '']);
  expect(warnings).toEqual([expect.stringContaining("'sendBodyWithDelete'"), expect.stringContaining("'followRedirects'")]);
});
