/** `millrace worker --http` as a program, with a broker and local servers. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
// Compiling the broker takes long on a busy machine, and must not count as the test's time.
import '@millrace/broker/in-process';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';
import { localServer } from '../../../packages/http-tasks/src/local-server.suite.ts';

const program = fileURLToPath(new URL('../../../broker/bin/millrace.js', import.meta.url));
const TOKEN = 'blue-heron-42';

test('runs HTTP tasks, and the secret is in no record and no log line', async () => {
  const refused = await localServer();
  const server = await localServer(({ url, headers }, response) =>
    response.writeHead(Number(url.slice(1)), headers.authorization, { location: refused.url }).end(headers.authorization),
  );
  const broker = await createTestBroker({ timeout: '40s' });
  onTestFinished(broker.close);
  const flags = ['worker', '--http', '--allow-host', server.host, '--address', broker.address];
  const child = spawn(process.execPath, [program, ...flags], { env: { SECRET_SHOP_TOKEN: TOKEN } });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += String(chunk)));
  await broker.client.deploy(fileURLToPath(new URL('look-up.bpmn', import.meta.url)));
  await broker.untilServed('io.camunda:http-json:1');
  for (const status of [200, 404, 500, 302])
    await broker.client.createInstance({ processId: 'look-up', variables: { address: `${server.url}/${status}` } });
  await broker.untilIdle();
  child.kill('SIGTERM');
  expect(await once(child, 'close')).toEqual([0, null]);

  const records = await broker.records();
  const values = (type: string, intent: string) =>
    records.filter((one) => one.valueType === type && one.intent === intent).map(({ value }) => value);
  expect(server.seen.map(({ headers }) => headers.authorization)).toEqual(Array(4).fill(`Bearer ${TOKEN}`));
  expect(values('VARIABLE', 'CREATED')).toContainEqual(expect.objectContaining({ name: 'answer', value: '"Bearer [redacted]"' }));
  expect(values('PROCESS_INSTANCE', 'ELEMENT_COMPLETED').map(({ elementId }) => elementId)).toEqual(
    expect.arrayContaining(['found', 'unknown']),
  );
  expect(
    values('INCIDENT', 'CREATED')
      .map(({ errorMessage }) => String(errorMessage))
      .sort(),
  ).toEqual([
    expect.stringContaining(`Expected an allowed host, but ${refused.url} (a redirect`),
    `GET ${server.url}/500 answered 500 Bearer [redacted]`,
  ]);
  expect(refused.seen).toEqual([]);
  expect(output).toContain('answered 500');
  expect(output + JSON.stringify(records)).not.toContain(TOKEN);
});

test('does not start without a list of hosts', async () => {
  await expect(
    promisify(execFile)(process.execPath, [program, 'worker', '--http', '--address', (await localServer()).host]),
  ).rejects.toMatchObject({
    code: 2,
    stderr: expect.stringContaining('add --allow-host'),
  });
});

test('loads a stored variable with --codec', async () => {
  const { codec, folder, objectFolder } = temporaryCodec(10);
  const file = join(folder, 'codec.mjs');
  const source = `import { createCodec, folderStore } from '${new URL('../../../packages/codec/dist/index.js', import.meta.url).href}';
    export const codec = createCodec({ offload: { store: folderStore(${JSON.stringify(objectFolder)}) } });`;
  writeFileSync(file, source);
  const server = await localServer((_request, response) => response.end());
  const broker = await createTestBroker({ timeout: '50s', codec });
  onTestFinished(broker.close);
  const flags = ['worker', 'fetch', '--http', '--allow-host', server.host, '--address', broker.address, '--codec', file];
  const child = spawn(process.execPath, [program, ...flags], { stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  await broker.client.result((await broker.client.enqueue('fetch', { method: 'GET', url: `${server.url}/stored` })).key);
  expect(server.seen).toMatchObject([{ url: '/stored' }]);
});
