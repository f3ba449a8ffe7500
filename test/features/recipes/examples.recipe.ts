/** Runs the examples of docs/guide/frameworks.md and docs/guide/tracing.md, as `npm test -- recipes` has installed them. */
import { type Client, createClient } from '@millrace/client';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Program, start, startBroker, startGate, startService } from './surroundings.ts';

let broker: Awaited<ReturnType<typeof startBroker>>;
let client: Client;
beforeAll(async () => {
  broker = await startBroker();
  client = createClient({ address: broker.address, env: {} });
});
afterAll(async () => {
  await client.close();
  await broker.stop();
});

interface Recipe {
  /** The folder of the example. */
  readonly name: string;
  /** The command of the web server, and the words before the URL that it prints. */
  readonly web: readonly [string, string];
  /** The same for a worker that is a program of its own. */
  readonly worker?: readonly [string, string];
  readonly workerCount: number;
  /** How the program with the worker ends after SIGTERM. */
  readonly end: number | string;
}

const recipes: readonly Recipe[] = [
  { name: 'nestjs', web: ['node dist/main.js', 'listening on'], workerCount: 1, end: 'SIGTERM' },
  // This code shows that Next.js has closed its server itself.
  { name: 'nextjs', web: ['next start --hostname 127.0.0.1 --port 0', 'Local:'], workerCount: 1, end: 143 },
  { name: 'fastapi', web: ['uvicorn main:app --port 0 --workers 2 --timeout-worker-healthcheck 60', 'running on'], workerCount: 2, end: 0 },
  {
    name: 'django',
    web: ['gunicorn shop.wsgi --bind 127.0.0.1:0 --preload --workers 2', 'Listening at:'],
    worker: ['python manage.py worker', 'url='],
    workerCount: 1,
    end: 0,
  },
];

async function ask(url: string, body?: object): Promise<{ readonly status: number; readonly body: Record<string, unknown> }> {
  const post = { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const response = await fetch(url, body === undefined ? {} : post);
  return { status: response.status, body: (await response.json()) as Record<string, unknown> };
}

async function countWorkers(): Promise<number> {
  const { workers } = await client.listWorkers({ type: 'send-mail' });
  return workers.filter(({ subscriptions }) => subscriptions.length > 0).length;
}

/** A mail service that keeps the mail to `slow` waiting until `release`. */
async function startMails() {
  const sent: string[] = [];
  let release = (): void => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const url = await startService(async ({ to }: { readonly to: string }) => {
    sent.push(to);
    if (to === 'slow') await released;
    return { id: `mail-to-${to}` };
  });
  return { url, sent, release };
}

test.each(recipes)('$name starts, tells its health, runs a job, and drains', async (recipe) => {
  const [gate, mails] = [await startGate(broker.address), await startMails()];
  const env = { MILLRACE_ADDRESS: gate.address, MAIL_URL: mails.url, PORT: '0', HEALTH_ADDRESS: '127.0.0.1:0' };
  const web = start(recipe.name, recipe.web[0], env);
  const withWorker: Program = recipe.worker ? start(recipe.name, recipe.worker[0], env) : web;
  const url = await web.url(recipe.web[1]);
  const healthUrl = `${await withWorker.url((recipe.worker ?? recipe.web)[1])}/health`;
  const health = () => ask(healthUrl);
  const enqueue = async (to: string) => String((await ask(`${url}/mails`, { to })).body['key']);

  // It starts without a broker, finds it, loses it, and finds it again.
  for (const _ of [1, 2]) {
    gate.close();
    await expect.poll(health).toMatchObject({ status: 503, body: { ready: false, problem: expect.stringContaining('is down') } });
    await expect.poll(countWorkers).toBe(0);
    gate.open();
    await expect.poll(health).toMatchObject({ status: 200, body: { ready: true } });
    await expect.poll(countWorkers).toBe(recipe.workerCount);
  }

  const first = await enqueue('ada');
  await expect.poll(() => ask(`${url}/mails/${first}`)).toEqual({ status: 200, body: { id: 'mail-to-ada' } });

  const slow = await enqueue('slow');
  await expect.poll(() => mails.sent).toContain('slow');
  withWorker.terminate();
  await expect.poll(countWorkers).toBe(0);
  // Uvicorn has stopped listening by now.
  if (recipe.name !== 'fastapi') expect(await health()).toMatchObject({ status: 503, body: { problem: 'the worker is draining' } });
  const late = await client.enqueue('send-mail', { to: 'late' });
  onTestFinished(async () => void (await client.cancelInstance({ processInstanceKey: late.key })));
  mails.release();
  expect(await withWorker.ended).toBe(recipe.end);
  // No other worker is there that could have repeated it.
  expect(await client.result(slow)).toEqual({ id: 'mail-to-slow' });
  expect(mails.sent).toEqual(['ada', 'slow']);
});

interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly status: { readonly code?: number };
  readonly attributes: readonly { readonly key: string; readonly value: { readonly intValue?: number } }[];
}

/** Runs a program with a collector, and returns each different span as a line of text. */
async function traceOf(example: string, command: string): Promise<{ readonly traces: number; readonly lines: readonly string[] }> {
  const spans: Span[] = [];
  const collector = await startService((body: { resourceSpans: { scopeSpans: { spans: Span[] }[] }[] }) => {
    spans.push(...body.resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)));
    return {};
  });
  expect(await start(example, command, { MILLRACE_ADDRESS: broker.address, OTEL_EXPORTER_OTLP_ENDPOINT: collector }).ended).toBe(0);
  const nameOf = (span: Span | undefined): string => {
    const attempt = span?.attributes.find(({ key }) => key === 'millrace.job.attempt')?.value.intValue;
    return `${span?.name.replace(/.*\//, '') ?? ''}${attempt === undefined ? '' : ` #${attempt}`}`;
  };
  // The program waits for results, and deploys, outside its trace.
  const own = spans.filter(({ name }) => !/GetResult|Deploy/.test(name));
  const lines = own.map((span) => {
    const parent = spans.find(({ spanId }) => spanId === span.parentSpanId);
    return `${nameOf(parent)} > ${nameOf(span)}${span.status.code === 2 ? ' failed' : ''}`.trim();
  });
  // A job has a further span whenever it was parked, which depends on the speed of the machine.
  const distinct = lines.filter((line, at) => !/> job onboard/.test(line) || lines.indexOf(line) === at);
  return { traces: new Set(own.map(({ traceId }) => traceId)).size, lines: distinct.sort() };
}

test('one trace leads from an enqueue through steps, a retry and a called job', async () => {
  expect(await traceOf('tracing', 'node main.mjs')).toEqual({
    traces: 1,
    lines: [
      '> sign up',
      'EnqueueJob > job onboard #1',
      'EnqueueJob > job send-mail #1 failed',
      'EnqueueJob > job send-mail #2',
      'job onboard #1 > step charge',
      'job onboard #1 > step charge failed',
      'job onboard #1 > step create',
      'sign up > EnqueueJob',
    ],
  });
});

test('so does one from a created instance, and from jobs that are enqueued together', async () => {
  expect(await traceOf('.', 'node traced-process.mjs')).toEqual({
    traces: 1,
    lines: [
      '> order',
      'CreateProcessInstance > job pack #1',
      'CreateProcessInstance > job ship #1',
      'EnqueueJobs > job pack #1',
      'EnqueueJobs > job ship #1',
      'job ship #1 > step label',
      'job ship #1 > step label',
      'order > CreateProcessInstance',
      'order > EnqueueJobs',
      'step label > printer',
      'step label > printer',
    ],
  });
});
