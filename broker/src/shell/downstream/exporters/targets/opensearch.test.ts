/** Tests what the exporter sends to OpenSearch. `npm run try -- exporters` tries it with a real server. */
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import type { Exporter } from '../exporter.ts';
import { testBatch } from '../test-batch.ts';
import { createExporter } from './opensearch.ts';

interface Template {
  readonly index_patterns: readonly string[];
  readonly template: { readonly aliases: object; readonly mappings: { readonly date_detection: boolean } };
}

/** Starts a server that accepts all requests up to a size. Returns its address, and a list of the requests. */
async function startServer(
  bytesMax = Number.POSITIVE_INFINITY,
): Promise<{ readonly url: string; readonly requests: (readonly [path: string, body: string])[] }> {
  const requests: (readonly [string, string])[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      if (body.length > bytesMax) return response.writeHead(413).end('too large');
      requests.push([request.url ?? '', body]);
      return response.end('{"errors":false}');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

test('each value type has a template with its alias before its first record arrives', async () => {
  const { url, requests } = await startServer();
  const log = { info: () => undefined, warn: () => undefined };
  const exporter = createExporter({ name: 'test', folder: '.', options: { url }, log });
  const events = [
    { valueType: 'JOB', intent: 'FAILED' },
    { valueType: 'INCIDENT', intent: 'CREATED' },
    { valueType: 'JOB', intent: 'COMPLETED' },
  ];
  await exporter.export(testBatch(events));
  await exporter.export(testBatch(events, 4));
  const paths = requests.map(([path]) => path);
  expect(paths).toEqual(['/_index_template/zeebe-record_job_test', '/_index_template/zeebe-record_incident_test', '/_bulk', '/_bulk']);
  const templates = requests.slice(0, 2).map(([, body]) => JSON.parse(body) as Template);
  expect(templates.map((one) => [one.index_patterns, one.template.aliases])).toEqual([
    [['zeebe-record_job_test_*'], { 'zeebe-record-job': {} }],
    [['zeebe-record_incident_test_*'], { 'zeebe-record-incident': {} }],
  ]);
  // Otherwise a correlation key such as 2026-01-01 makes the server refuse all others.
  expect(templates.map((one) => one.template.mappings.date_detection)).toEqual([false, false]);
  expect(requests[2]?.[1]).toContain('{"index":{"_index":"zeebe-record_job_test_1970-01-01","_id":"1-1","routing":"1"}}');
});

test('records go in smaller requests when a proxy takes no larger ones, also to a server below a path', async () => {
  const { url, requests } = await startServer(4_000);
  const log = { info: () => undefined, warn: () => undefined };
  const exporter = createExporter({ name: 'test', folder: '.', options: { url: `${url}/search/` }, log });
  await exporter.export(testBatch(Array.from({ length: 20 }, () => ({ valueType: 'MESSAGE', intent: 'PUBLISHED' }))));
  const bulks = requests.filter(([path]) => path === '/search/_bulk').map(([, body]) => body);
  const ids = bulks.flatMap((body) => [...body.matchAll(/"_id":"1-(\d+)"/g)].map(([, position]) => Number(position)));
  expect(bulks.length).toBeGreaterThan(1);
  expect(ids).toEqual(Array.from({ length: 20 }, (_, index) => index + 1));
});

type Answer = (request: IncomingMessage, body: string) => readonly [status: number, json: object];

/** Starts a server that answers as told, and an exporter to it. */
async function exporterTo(answer: Answer, options: Record<string, string> = {}, nowMs?: number): Promise<Exporter> {
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const [status, json] = answer(request, body);
      response.writeHead(status).end(JSON.stringify(json));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const log = { info: () => undefined, warn: () => undefined };
  return createExporter({ name: 'test', folder: '.', options: { url, ...options }, log, trustedNowMs: () => nowMs });
}

/** Answers bulk requests with an error for each document that has one. */
function bulkAnswer(errorOf: (source: string) => object | undefined): Answer {
  return (_request, body) => {
    const sources = body.split('\n').filter((_line, index) => index % 2 === 1);
    const items = sources.map((source) => ({ index: { error: errorOf(source) } }));
    return [200, { errors: items.some(({ index }) => index.error !== undefined), items }];
  };
}

const messageWith = (variables: string, timestampMs = 0) => ({
  valueType: 'MESSAGE',
  intent: 'PUBLISHED',
  value: { variables },
  timestampMs,
});
const parsing = (reason: string) => ({
  type: 'mapper_parsing_exception',
  reason: 'failed to parse',
  caused_by: { type: 'json_parse_exception', reason },
});

test('a name that is there twice is stored once, and another document that cannot be parsed is a dead letter with its cause', async () => {
  const stored: string[] = [];
  const exporter = await exporterTo(
    bulkAnswer((source) => {
      if (source.includes('"id":1,"id"')) return parsing("Duplicate field 'id'");
      if (source.includes('deep')) return parsing('nesting depth exceeds the maximum');
      return void stored.push(/"variables":(\{.*?\})/.exec(source)?.[1] ?? '');
    }),
  );
  const batch = testBatch(['{"id":1,"id":2}', '{"deep":1}', '{"a":1}'].map((variables) => messageWith(variables)));
  await exporter.export(batch);
  expect(stored).toEqual(['{"a":1}', '{"id":2}']);
  expect(batch.deadLetters).toMatchObject([{ record: { position: 2 }, reason: expect.stringContaining('nesting depth') }]);
});

test('a server without a free shard makes no dead letters', async () => {
  const exporter = await exporterTo(bulkAnswer(() => ({ type: 'validation_exception', reason: 'this action would add [2] total shards' })));
  const batch = testBatch([messageWith('{}')]);
  await expect(exporter.export(batch)).rejects.toThrow('such as 1-1: validation_exception: this action would add');
  expect(batch.deadLetters).toEqual([]);
});

test.each([
  ['the clock and the log agree', '2026-03-10', '2026-03-10', ['/p_job_1.0_2026-03-07']],
  ['the clock is ahead', '2027-01-01', '2026-03-10', ['/p_job_1.0_2026-03-07']],
  ['the log is ahead', '2026-03-10', '2027-01-01', ['/p_job_1.0_2026-03-07']],
  ['nobody confirms the clock', undefined, '2026-03-10', []],
])('retention deletes only its own old indexes when %s', async (_case, now, logTime, expected) => {
  const indexes = ['p_job_1.0_2026-03-07', 'p_job_1.0_2026-03-08', 'p_test_job_1.0_2020-01-01', 'p_notes_1_2020-01-01'];
  const deleted: unknown[] = [];
  const answer: Answer = ({ method, url }) => {
    if (method === 'DELETE') deleted.push(url);
    return [200, method === 'GET' ? Object.fromEntries(indexes.map((name) => [name, {}])) : { errors: false }];
  };
  const exporter = await exporterTo(answer, { prefix: 'p', retention: '2d' }, now === undefined ? undefined : Date.parse(now));
  await exporter.export(testBatch([messageWith('{}', Date.parse(logTime))]));
  expect(deleted).toEqual(expected);
});

test('an API key, shards and replicas reach the server, and a refusal names its remedy', async () => {
  const seen: unknown[] = [];
  const answer: Answer = ({ headers }, body) => {
    seen.push(headers.authorization, (JSON.parse(body) as { template: { settings: object } }).template.settings);
    return [401, { error: { type: 'security_exception', reason: 'unable to authenticate' } }];
  };
  const exporter = await exporterTo(answer, { apiKey: 'id:secret', shards: '2', replicas: '0' });
  await expect(exporter.export(testBatch([messageWith('{}')]))).rejects.toThrow(
    /401 \(security_exception: unable to authenticate\).*'apiKey'/,
  );
  expect(seen).toEqual(['ApiKey aWQ6c2VjcmV0', { number_of_shards: 2, number_of_replicas: 0 }]);
});
