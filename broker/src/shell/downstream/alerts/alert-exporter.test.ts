/** The exporter of alerts, with a local server and timers that the test fires. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { isProblem } from '../../../core/protocol/problem.ts';
import { scheduleProgress } from '../../../core/protocol/values/schedule.ts';
import { readExporterSpec } from '../exporters/exporter-spec.ts';
import { testBatch } from '../exporters/test-batch.ts';
import { createExporter } from './alert-exporter.ts';

const WAIT = { timeout: 30_000 };

async function begin(options: Record<string, string> = {}, path = '/SECRET') {
  const chat = { status: 200, texts: [] as string[], log: [] as string[], nowMs: 0, due: [] as { delayMs: number; run(): void }[] };
  const bodies: object[] = [];
  const server = createServer((request, response) => {
    void request.toArray().then((chunks: Buffer[]) => {
      const body = JSON.parse(Buffer.concat(chunks).toString()) as { text: string };
      bodies.push(body);
      chat.texts.push(body.text.replaceAll('\u200b', '¦'));
      response.writeHead(chat.status, { 'retry-after': '600', location: '/elsewhere' }).end(request.url);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`;
  const note = (message: string): void => void chat.log.push(message);
  const schedule = (delayMs: number, run: () => void) => {
    chat.due.push({ delayMs, run });
    return () => undefined;
  };
  const platform = { clock: { monotonicMs: () => chat.nowMs }, timers: { schedule } } as never;
  const exporter = createExporter({ name: 'chat', folder: '.', options: { url, ...options }, log: { info: note, warn: note } }, platform);
  return { chat, bodies, exporter, server };
}

const incident = (errorMessage: string, elementId = 'charge') => ({
  valueType: 'INCIDENT',
  intent: 'CREATED',
  value: { bpmnProcessId: 'order', elementId, errorMessage },
});

test('incidents are grouped, and a schedule and a job type are reported once', async () => {
  const { chat, exporter } = await begin();
  const failed = (timeMs: number) => ({
    valueType: 'SCHEDULE',
    intent: 'ADVANCED',
    value: {
      scheduleId: 'ledger',
      progress: { ...scheduleProgress.initial, lastRun: { timeMs, instanceKey: -1n, state: 'NOT_STARTED', error: 'suspended' } },
    },
  });
  await exporter.export(testBatch([incident('card 1'), incident('card 22'), incident('late'), failed(1), failed(1), failed(2)]));
  const [mail, brief] = ['mail', 'brief'].map((type) => [{ type, tenantId: '<default>', waiting: 3 }]);
  for (const types of [[mail, brief], [mail], [mail, brief]]) {
    exporter.unserved(types.flatMap((one) => one ?? []));
    chat.nowMs += 60_000;
  }
  await exporter.close?.();
  expect(chat.texts.join().split('\n• ')).toEqual([
    'Millrace',
    'No worker for `mail`: 3 jobs waiting',
    '2 runs of the schedule `ledger` did not start: `suspended`',
    '2 incidents in `order` at `charge`: `card #`',
    '1 incident in `order` at `charge`: `late`',
  ]);
});

test('texts of users make no mention, link or line, and a flood makes one short post', async () => {
  const { chat, exporter } = await begin();
  const text = '`\n<!channel> @here [a](https://b.example) &lt;\u202e';
  const flood = Array.from({ length: 1_000 }, (_, index) => incident('x'.repeat(5_000), `step-${index}`));
  await exporter.export(testBatch([incident(text), ...flood]));
  await exporter.close?.();
  const lines = chat.texts.join().split('\n');
  expect(lines[1]).toBe("• 1 incident in `order` at `charge`: `' ‹!channel› @¦here [a]¦(https:¦//b.¦example) ＆lt;`");
  expect(lines.at(-1)).toBe(`… and ${1_001 - (lines.length - 2)} more`);
  expect(chat.texts.join().length).toBeLessThan(2_000);
});

test('a failing URL holds no export and loses no alert, is tried at its rate, and is in no message', async () => {
  const { chat, exporter, server } = await begin({ every: '5m' });
  const fire = async (): Promise<void> => {
    chat.due.shift()?.run();
    await expect.poll(() => chat.due.length, WAIT).toBe(1);
  };
  for (const status of [429, 307]) {
    chat.status = status;
    await exporter.export(testBatch([incident('late')]));
    await fire();
    expect(chat.due[0]?.delayMs).toBe(600_000);
  }
  chat.status = 200;
  chat.due.shift()?.run();
  await exporter.export(testBatch([incident('late')]));
  await expect.poll(() => chat.due[0]?.delayMs, WAIT).toBe(300_000);
  server.close().closeAllConnections();
  await fire();
  expect(chat.texts.map((text) => /\d+/.exec(text)?.[0])).toEqual(['1', '2', '2']);
  expect(chat.log.map((line) => line.includes('cannot be posted'))).toEqual([true, true, false, true]);
  expect(chat.log.join()).not.toMatch(/SECRET|127/);
});

test.each([
  ['/api/webhooks/12/a-B_c?thread_id=3', ['text', 'content']],
  ['/api/v10/webhooks/12/a', ['text', 'content']],
  ['/api/webhooks/12/a/slack', ['text']],
  ['/v1/spaces/a/messages', ['text']],
])('the chat at %s gets the members %j', async (path, members) => {
  const { bodies, exporter } = await begin({}, path);
  await exporter.export(testBatch([incident('late')]));
  await exporter.close?.();
  expect(bodies).toEqual([Object.fromEntries(members.map((name) => [name, expect.stringContaining('late')]))]);
});

test('options', () => {
  const spec = readExporterSpec('chat:webhook?url=https://chat.example/a?key=b&token=c%3D&every=5m');
  expect(spec).toMatchObject({ start: 'now', options: { url: 'https://chat.example/a?key=b&token=c%3D', every: '5m' } });
  expect(isProblem(readExporterSpec('chat:webhook?url=https://chat.example/a&evry=5m'))).toBe(true);
  const url = 'https://chat.example/a';
  for (const options of [
    {},
    { url: 'chat.example/SECRET' },
    { url: 'https://a:SECRET@chat.example' },
    { url, on: 'all' },
    { url, every: '0s' },
  ])
    expect(() => createExporter({ name: 'chat', folder: '.', options, log: console })).toThrow(/^the option (?!.*SECRET)/);
});

test('a flood of one process does not hide the incident of another', async () => {
  const { chat, exporter } = await begin();
  const flood = Array.from({ length: 300 }, (_, index) => incident('x'.repeat(200), `step-${index}`));
  await exporter.export(testBatch([...flood, { ...incident(''), value: { ...incident('late').value, bpmnProcessId: 'refund' } }]));
  await exporter.close?.();
  expect(chat.texts.join().split('\n')[2]).toContain('`refund`');
});

test('a webhook of Teams gets a card', async () => {
  const { bodies, exporter } = await begin({}, '/a1/triggers/manual/paths/invoke?sig=a');
  await exporter.export(testBatch([incident('late')]));
  await exporter.close?.();
  const body = [{}, { inlines: [{ text: expect.stringContaining('late') }] }];
  expect(bodies).toMatchObject([{ type: 'message', attachments: [{ content: { type: 'AdaptiveCard', body } }] }]);
});

test('a job type that keeps failing is reported again only after it has recovered', async () => {
  const { chat, exporter } = await begin();
  for (const [minute, error] of [
    [0, 'down'],
    [10, 'still down'],
    [20, 'still down'],
    [40, 'down again'],
  ] as const) {
    chat.nowMs = minute * 60_000;
    exporter.failing([]);
    exporter.failing([{ type: 'mail', tenantId: '<default>', processDefinitionId: 'job.mail', retrying: 2, error }]);
  }
  await exporter.close?.();
  const lines = ['down', 'down again'].map((error) => `\`mail\` keeps failing, with 2 jobs to retry: \`${error}\``);
  expect(chat.texts.join().split('\n• ')).toEqual(['Millrace', ...lines]);
});

test('runs that have completed with unread messages are one line', async () => {
  const { chat, exporter } = await begin();
  const unread = { valueType: 'RUN', intent: 'UNREAD', value: { bpmnProcessId: 'job.cart', tenantId: '<default>' } };
  await exporter.export(testBatch([unread, unread]));
  await exporter.close?.();
  expect(chat.texts).toEqual(['Millrace\n• 2 runs of `cart` completed with unread messages']);
});

test('runs that have ended as failed are one line for each outage', async () => {
  const { chat, exporter } = await begin();
  const run = (intent: string, to: string) => ({
    valueType: 'RUN',
    intent,
    value: { bpmnProcessId: 'job.send_x0020_mail', errorMessage: `503 for ${to}` },
  });
  await exporter.export(testBatch([run('FAILED', 'ada@a.org'), run('FAILED', 'ben@b.org'), run('LINKED', '')]));
  await exporter.close?.();
  expect(chat.texts).toEqual(['Millrace\n• 2 runs of `send mail` failed: `503 for #`']);
});

test('a few jobs that keep failing do not hide an outage of their type', async () => {
  const { chat, exporter } = await begin();
  for (const [retrying, error] of [
    [2, 'no such mailbox'],
    [19, 'timed out'],
    [20, 'down'],
    [150, 'still down'],
  ] as const)
    exporter.failing([{ type: 'mail', tenantId: '<default>', processDefinitionId: 'job.mail', retrying, error }]);
  await exporter.close?.();
  expect(
    chat.texts
      .join()
      .match(/with \d+ jobs to retry: `.*`/g)
      ?.sort(),
  ).toEqual(['with 2 jobs to retry: `no such mailbox`', 'with 20 jobs to retry: `down`']);
});
