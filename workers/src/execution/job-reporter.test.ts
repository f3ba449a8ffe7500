/** What a worker sends of a handler's progress and log, when it does, and that no job suffers by it. */
import type { ReportProgressRequest } from '@millrace/client';
import { expect, test, vi } from 'vitest';
import { GatewayError } from '../connection/gateway.ts';
import type { Interceptor } from '../interceptors/interceptor.ts';
import type { Handler } from '../job/handler.ts';
import type { Variables } from '../job/job.ts';
import type { WorkerOptions } from '../options.ts';
import type { StepContext } from '../steps/steps.ts';
import { type Logger, silentLogger } from '../telemetry/log.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { pause } from '../time/timing.ts';

interface Setting {
  readonly options?: WorkerOptions;
  readonly answer?: () => Promise<void>;
  readonly hasTokens?: boolean;
}

function reporting({ options = { sendLogs: true }, answer = async () => {}, hasTokens = true }: Setting = {}) {
  const log = { ...silentLogger, info: vi.fn<Logger['info']>(), warn: vi.fn<Logger['warn']>() };
  const { timing, gateway, declare } = setUpWorker(hasTokens ? { steps: {} } : {}, { log, leakDetection: false, ...options });
  const beganAtMs = timing.now();
  const reports: (ReportProgressRequest & { readonly atMs: number })[] = [];
  const reportProgress = (request: ReportProgressRequest): Promise<void> => {
    reports.push({ ...request, atMs: timing.now() - beganAtMs });
    return answer();
  };
  Object.assign(gateway, { reportProgress });
  /** Runs one job for so long, and resolves with the number of completed jobs. */
  const run = async (handler: Handler<Variables, object, StepContext>, durationMs = 0): Promise<number> => {
    const running = declare().task('work', handler).run();
    gateway.add('work');
    await timing.settle();
    await timing.advance(durationMs);
    const { completed } = running.metrics().types['work']?.settled ?? {};
    await closed(running.drain(), timing);
    return completed ?? 0;
  };
  const messages = () => reports.flatMap(({ lines = [] }) => lines.map(({ message }) => message));
  return { timing, gateway, declare, log, reports, run, messages };
}

test('the latest progress goes once a second, and the rest before the outcome', async () => {
  const { timing, reports, run } = reporting();
  const completed = await run(async (_job, ctx) => {
    for (let done = 0; done < 8; done++) {
      ctx.report({ done, of: 8 });
      await pause(timing, 300);
    }
    ctx.report({ done: 8, of: 8, message: 'all' });
  }, 2_400);
  expect(reports.map(({ atMs, progress }) => [atMs, progress?.done])).toEqual([
    [1_000, 3],
    [2_200, 7],
    [2_400, 8],
  ]);
  expect([completed, reports.at(-1)?.progress]).toEqual([1, { done: 8, of: 8, message: 'all' }]);
});

test('lines from info on are sent with their plain fields, and the logger gets them too', async () => {
  const { log, reports, run } = reporting();
  await run((_job, ctx) => {
    ctx.log.debug('hidden');
    ctx.log.info('read', { rows: 3, file: 'a.csv', request: { token: 'secret' }, missing: undefined });
    ctx.log.warn('x'.repeat(5_000));
    ctx.log.error('refused', { error: Object.assign(new Error('no access'), { token: 'secret' }) });
  });
  expect(reports.map(({ lines }) => lines)).toEqual([
    [
      { level: 'INFO', message: 'read rows=3 file=a.csv request=[object]', ageMs: 0 },
      { level: 'WARN', message: 'x'.repeat(1_001), ageMs: 0 },
      { level: 'ERROR', message: 'refused error=no access', ageMs: 0 },
    ],
  ]);
  expect(log.info).toHaveBeenCalledWith('read', expect.objectContaining({ rows: 3, type: 'work' }));
});

test('a burst is sent whole, and only lines beyond what the history keeps are counted as dropped', async () => {
  const { reports, run, messages } = reporting();
  await run((_job, ctx) => {
    for (let line = 0; line < 1_030; line++) ctx.log.info(String(line));
  });
  expect(messages()).toEqual(Array.from({ length: 1_000 }, (_, line) => String(30 + line)));
  expect(reports.slice(0, 2)).toMatchObject([
    { offset: 0, droppedLines: 30 },
    { offset: 130, droppedLines: 0 },
  ]);
});

test('lines are sent again with their offset through an outage, also when the handler has ended', async () => {
  const answer = vi.fn<() => Promise<void>>(async () => {});
  for (let call = 0; call < 20; call++) answer.mockRejectedValueOnce(new GatewayError('UNAVAILABLE', 'down'));
  const { timing, reports, run } = reporting({ answer });
  const completed = await run(async (_job, ctx) => {
    ctx.log.info('first');
    await pause(timing, 1_500);
    ctx.log.info('last');
  }, 10_000);
  expect([completed, reports.length]).toEqual([1, 21]);
  expect(reports.at(-1)).toMatchObject({ offset: 0, droppedLines: 0, lines: [{ message: 'first' }, { message: 'last' }] });
  const { atMs = 0, lines = [] } = reports.at(-1) ?? {};
  expect(lines.map(({ ageMs = 0 }) => atMs - ageMs)).toEqual([0, 1_500]);
});

test.each([
  ['refuses', () => Promise.reject(new GatewayError('NOT_FOUND', 'gone')), 0, 2],
  ['lacks the call', () => Promise.reject(new GatewayError('UNIMPLEMENTED', 'unknown')), 0, 1],
  ['does not answer', () => new Promise<void>(() => {}), 30_000, 1],
  ['is full', () => Promise.reject(new GatewayError('RESOURCE_EXHAUSTED', 'full')), 0, 2],
])('a job completes although the broker %s', async (_name, answer, delayMs, calls) => {
  const { timing, log, reports, run } = reporting({ answer });
  const completed = await run(async (_job, ctx) => {
    ctx.log.info('one');
    await pause(timing, 1_500);
    ctx.report({ done: 1 });
  }, 1_500 + delayMs);
  expect([completed, reports.length, log.warn.mock.calls]).toEqual([1, calls, []]);
});

test('a report that is no count is ignored with one warning', async () => {
  const { log, reports, run } = reporting();
  const completed = await run((_job, ctx) => {
    for (const progress of [{ done: 0.5 }, { done: -1 }, { done: 1, of: Number.NaN }, undefined]) ctx.report(progress as never);
  });
  expect([completed, reports, log.warn.mock.calls.length]).toEqual([1, [], 1]);
});

test.each([
  [33.3, 100, 33],
  [0.29, 1, 29],
  [1, 2.5, 40],
])('%d of %d is reported as a percentage', async (done, of, percent) => {
  const { reports, run } = reporting();
  await run((_job, ctx) => ctx.report({ done, of }));
  expect(reports).toMatchObject([{ progress: { done: percent, of: 100 } }]);
});

test('nothing is sent without a lease token, and no line with sendLogs off', async () => {
  const settings = [reporting({ hasTokens: false }), reporting({ options: { sendLogs: false } })];
  for (const { run } of settings)
    await run((_job, ctx) => {
      ctx.log.error('kept here');
      ctx.report({ done: 1 });
    });
  expect(settings.map(({ reports }) => reports)).toMatchObject([[], [{ progress: { done: 1 }, lines: [] }]]);
});

test('lines of an interceptor and of a batch handler stay in the worker', async () => {
  const around: Interceptor = async (_job, ctx, next) => {
    ctx.log.info('before');
    const end = await next({ ...ctx });
    ctx.log.info('after');
    return end;
  };
  const { timing, gateway, declare, log, reports, run, messages } = reporting({ options: { use: [around] } });
  await run(() => {});
  expect(reports).toEqual([]);
  await run((_job, ctx) => ctx.log.info('inside'));
  const running = declare()
    .batch('many', (_jobs, ctx) => ctx.log.info('about all jobs'))
    .run();
  gateway.add('many');
  await timing.advance(2_000);
  await closed(running.drain(), timing);
  expect(log.info).toHaveBeenCalledWith('about all jobs', expect.anything());
  expect(messages()).toEqual(['inside']);
});

test('lines are sent before the job is parked, and a replay does not send them again', async () => {
  const { reports, run, messages } = reporting();
  const completed = await run(async (_job, ctx) => {
    ctx.log.info('begins');
    await ctx.step('create', () => ctx.log.info('creates'));
    ctx.log.info('sleeps');
    await ctx.sleep('first', '10s');
    ctx.log.info('sleeps again');
    await ctx.sleep('second', '10s');
    ctx.log.info('ends');
  }, 25_000);
  expect([completed, messages()]).toEqual([1, ['begins', 'creates', 'sleeps', 'sleeps again', 'ends']]);
  expect(reports[0]?.atMs).toBe(0);
});

test.each([
  ...['token', 'accessToken', 'X-API-Key', 'client_secret', 'PASSWORD', 'basicAuth', 'pass', 'DB_PASS', 'authHeader'].map((name) => [
    name,
    'abc',
    '[redacted]',
  ]),
  ...['hmac_key', 'masterKey', 'SSH_KEY'].map((name) => [name, 'abc', '[redacted]']),
  ...['Bearer abc', 'bearer abc', 'postgres://me:abc@db/shop'].map((value) => ['used', value, '[redacted]']),
  ...['inputTokens', 'jobKey', 'author', 'shipping'].map((name) => [name, '7', '7']),
])('the field %s with %s is sent as %s', async (name, value, sent) => {
  const { run, messages } = reporting();
  await run((_job, ctx) => ctx.log.info('calling', { [name]: value }));
  expect(messages()).toEqual([`calling ${name}=${sent}`]);
});

test.each([
  ['its own logger', {}, 'writing'],
  ['its own logger and sendLogs', { sendLogs: true }, 'writing email=a'],
  ['no logger that could redact', { log: silentLogger }, 'writing email=a'],
])('a worker with %s sends the fields that it may', async (_, options, sent) => {
  const { run, messages } = reporting({ options });
  await run((_job, ctx) => ctx.log.info('writing', { email: 'a' }));
  expect(messages()).toEqual([sent]);
});

test.each([
  'cannot reach postgres://me:%@db/shop today',
  'jdbc:mysql://me:%@db',
  'jdbc:oracle:thin:me/%@db',
  'jdbc:sqlserver://db;password=%;user=me',
  'https://shop.example/?access_token=%&page=2',
  'DB_PASS=% is set',
  'sent bearer % twice',
  'X-Api-Key: %',
])('the credential in %j is redacted in a message, a field and an error', async (form) => {
  const { run, messages } = reporting();
  const [text, sent] = [form.replace('%', 's3cr3t'), form.replace('%', '[redacted]')];
  await run((_job, ctx) => ctx.log.info(text, { text, error: new Error(text) }));
  expect(messages()).toEqual([`${sent} text=${sent} error=${sent}`]);
});

test.each([
  ['AUTHORIZATION: bearer x failed', 'AUTHORIZATION: [redacted] failed'],
  ['Cookie: a=1; b=2 failed', 'Cookie: [redacted] failed'],
  [JSON.stringify({ password: 'a "b', id: 1 }), '{"password":[redacted],"id":1}'],
  [JSON.stringify('{"token":"a b"}'), String.raw`"{\"token\":[redacted]}"`],
])('the message %s is sent as %s', async (text, sent) => {
  const { run, messages } = reporting();
  await run((_job, ctx) => ctx.log.info(text));
  expect(messages()).toEqual([sent]);
});

test('a credential is redacted before its line is cut, and ordinary text stays', async () => {
  const { run, messages } = reporting();
  const prose = 'invalid token: expired, the bearer of http://shop:80?to=a@b has a basic plan';
  await run((_job, ctx) => {
    ctx.log.info(`to redis://:${'a'.repeat(2_000)}@db`);
    ctx.log.info(prose, { pass: 2, bypass: 'yes', hasToken: true });
  });
  expect(messages()).toEqual(['to redis://:[redacted]@db', `${prose} pass=2 bypass=yes hasToken=true`]);
});
