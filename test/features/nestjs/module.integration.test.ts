/** Real NestJS applications on a broker. Tests are not compiled with decorators, so they call them; `examples/nestjs` has the syntax. */
// Compiling the broker takes long on a busy machine, and must not count as the test's time.
import '@millrace/broker/in-process';
import { type Client, defineJob } from '@millrace/client';
import {
  InjectClient,
  type JobRequest,
  MILLRACE_CLIENT,
  MillraceModule,
  type MillraceOptions,
  MillraceWorker,
  OnJob,
} from '@millrace/nestjs';
import type { Job, StepContext } from '@millrace/worker';
import { createTestBroker, type TestBroker } from '@millrace/worker/testing';
import { type DynamicModule, type INestApplicationContext, Inject, type LoggerService, type Provider, type Type } from '@nestjs/common';
import { NestFactory, REQUEST } from '@nestjs/core';
import { type Observable, of } from 'rxjs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { all } from '../runs/calls.ts';

const WAIT = { timeout: 50_000 };

let broker: TestBroker;
beforeAll(async () => {
  broker = await createTestBroker({ history: true, timeout: '1m' });
});
afterAll(() => broker.close());

const optionsWith = (worker: MillraceOptions['worker']): MillraceOptions => ({ client: { address: broker.address, env: {} }, worker });
const millrace = (worker?: MillraceOptions['worker']): DynamicModule => MillraceModule.forRoot(optionsWith(worker));

function methodOf<T extends object, K extends keyof T>(type: Type<T>, name: K): [T, K, TypedPropertyDescriptor<T[K]>] {
  const prototype = type.prototype as T;
  return [prototype, name, { value: prototype[name] }];
}

async function start(
  providers: Provider[],
  imports = [millrace()],
  logger: LoggerService | false = false,
): Promise<INestApplicationContext> {
  const app = await NestFactory.createApplicationContext({ module: class App {}, imports, providers }, { logger, abortOnError: false });
  onTestFinished(() => app.close());
  return app;
}

async function resultOf(type: string, input: object = {}): Promise<unknown> {
  return await broker.client.result((await broker.client.enqueue(type, input)).key, { timeout: '50s' });
}

test('a method of a feature module gets jobs, steps and the client, with options from a provider', async () => {
  const double = defineJob<{ n: number }, { n: number }>('double');
  class Sums {
    declare readonly client: Client;
    async double({ variables }: Job<{ n: number }>, ctx: StepContext): Promise<{ n: number }> {
      await ctx.step('audit', async () => void (await this.client.enqueue('audit', variables, { id: 'one' })));
      return { n: 2 * variables.n };
    }
  }
  InjectClient()(Sums.prototype, 'client');
  OnJob(double)(...methodOf(Sums, 'double'));
  class Other extends Sums {}
  // @ts-expect-error The method does not fit this definition.
  OnJob(defineJob<{ n: string }>('other'))(...methodOf(Other, 'double'));
  const config = { module: class Config {}, providers: [{ provide: 'max', useValue: 2 }], exports: ['max'] };
  const root = MillraceModule.forRootAsync({
    imports: [config],
    inject: ['max'],
    useFactory: (max: number) => Promise.resolve(optionsWith({ max })),
  });
  const probe = { provide: 'probe', inject: [MillraceWorker], useFactory: (worker: MillraceWorker) => worker.health() };
  const app = await start([Other], [root, { module: class Feature {}, providers: [Sums, { provide: 'alias', useExisting: Sums }, probe] }]);
  expect(app.get('probe')).toMatchObject({ ready: false });
  expect(await resultOf('double', { n: 4 })).toEqual({ n: 8 });
  expect(await broker.client.runs.get({ job: 'audit', id: 'one' })).toMatchObject({ input: { n: 4 } });
  await expect.poll(() => app.get(MillraceWorker).health(), WAIT).toEqual({ ready: true });
});

test('closing drains before any provider is destroyed, and closes the client last', async () => {
  const events: string[] = [];
  let release: (() => void) | undefined;
  class Reports {
    async write(): Promise<void> {
      await new Promise<void>((resolve) => (release = resolve));
      events.push('written');
    }
    async onModuleDestroy(): Promise<void> {
      events.push('destroyed');
      await client.enqueue('farewell', {});
      events.push('enqueued');
    }
  }
  OnJob('report')(...methodOf(Reports, 'write'));
  const app = await start([Reports], [millrace({ drainDeadline: '1m' })]);
  const client = app.get<Client>(MILLRACE_CLIENT);
  const result = resultOf('report');
  await expect.poll(() => release, WAIT).toBeDefined();
  const closed = app.close();
  await expect.poll(() => app.get(MillraceWorker).health(), WAIT).toEqual({ ready: false, problem: 'the worker is draining' });
  release?.();
  await Promise.all([closed, result]);
  expect(events).toEqual(['written', 'destroyed', 'enqueued']);
  await expect(client.enqueue('farewell', {})).rejects.toThrow(/closed/);
});

test('an application enqueues a job that fails for good, finds it, retries it behind its steps, gets the result and drains', async () => {
  const invoice = defineJob<{ cents: number }, { sent: number }>('invoice', { attempts: 1, onExhausted: 'fail' });
  class Invoices {
    booked = 0;
    isMailDown = true;
    async send({ variables }: Job<{ cents: number }>, ctx: StepContext): Promise<{ sent: number }> {
      const sent = await ctx.step('book', () => (this.booked += variables.cents));
      if (this.isMailDown) throw new Error('the mail server is down');
      return { sent };
    }
  }
  OnJob(invoice)(...methodOf(Invoices, 'send'));
  const app = await start([Invoices]);
  const client = app.get<Client>(MILLRACE_CLIENT).with({ deadline: '1m' });
  const { key } = await client.enqueue(invoice, { cents: 1999 }, { id: 'order-7' });
  await expect(client.result(key)).rejects.toThrow('the mail server is down');
  await broker.untilIdle();
  expect(await all(client.runs.list({ job: invoice, state: 'failed' }))).toMatchObject([{ key, id: 'order-7' }]);
  app.get(Invoices).isMailDown = false;
  const retried = await client.runs.retry(key);
  expect(await client.result(retried.key)).toEqual({ sent: 1999 });
  await app.close();
  const late = await broker.client.enqueue(invoice, { cents: 1 });
  await broker.untilIdle();
  expect(await broker.client.runs.get(late.key)).toMatchObject({ state: 'waiting' });
});

test('a provider that a factory returns under a second token is one handler', async () => {
  class Mailer {
    send(): object {
      return { sent: true };
    }
  }
  OnJob('second-token')(...methodOf(Mailer, 'send'));
  await start([{ provide: 'MAILER', useFactory: (mailer: Mailer) => mailer, inject: [Mailer] }, Mailer]);
  expect(await resultOf('second-token')).toEqual({ sent: true });
});

test('a request-scoped provider is made for each job', async () => {
  class Scoped {
    declare readonly request: JobRequest;
    #calls = 0;
    echo(): Observable<object> {
      return of({ calls: ++this.#calls, input: this.request.job.variables });
    }
  }
  Inject(REQUEST)(Scoped.prototype, 'request');
  OnJob('echo')(...methodOf(Scoped, 'echo'));
  await start([Scoped]);
  for (const n of [1, 2]) expect(await resultOf('echo', { n })).toEqual({ calls: 1, input: { n } });
});

class Broken {
  run(): void {
    throw new Error('out of paper');
  }
}
OnJob('broken')(...methodOf(Broken, 'run'));

test("a failure reaches Nest's logger with its job type and stack", async () => {
  const lines: string[] = [];
  const note = (line: string): void => void lines.push(line);
  await start([Broken], [millrace()], { log: note, warn: note, error: note });
  await broker.client.enqueue('broken', {}, { attempts: 1 });
  await expect.poll(() => lines.join('\n'), WAIT).toMatch(/'broken'.*\nError: out of paper\n +at Broken.run/);
});

test("Nest's logger gets the causes of a failure, but not their other members", async () => {
  class Mailer {
    send(): never {
      const refused = Object.assign(new Error('no route'), { code: 'EHOSTUNREACH', headers: 'Bearer secret' });
      refused.cause = new AggregateError([refused, new Error('refused', { cause: { message: 'port closed', key: 'secret' } })]);
      throw new TypeError('fetch failed', { cause: refused.cause });
    }
  }
  OnJob('mail')(...methodOf(Mailer, 'send'));
  const lines: string[] = [];
  const note = (line: string): void => void lines.push(line);
  await start([Mailer], [millrace()], { log: note, warn: note, error: note });
  await broker.client.enqueue('mail', {}, { attempts: 1 });
  await expect.poll(() => lines.join(), WAIT).toMatch(/fetch failed.*Caused by: Error: no route.*EHOSTUNREACH.*Caused by: port closed/s);
  expect(lines.join()).not.toContain('secret');
});

test('a process that runs no handlers is ready without a worker', async () => {
  for (const app of [await start([Broken], [millrace(false)]), await start([])])
    expect([app.get(MillraceWorker).running, app.get(MillraceWorker).health()]).toEqual([undefined, { ready: true }]);
});

test('mistakes stop the start, and are named', async () => {
  await expect(start([Broken, class Heir extends Broken {}])).rejects.toThrow('Broken.run in App and Heir.run in App');
  await expect(start([], [millrace(), millrace()])).rejects.toThrow('one import of MillraceModule');
  await expect(start([], [MillraceModule.forRoot({ ...optionsWith(false), workers: {} } as MillraceOptions)])).rejects.toThrow('workers');
  expect(() => OnJob('a')(Broken, 'run', { value() {} })).toThrow('not static');
  expect(() => OnJob(undefined as never)(...methodOf(Broken, 'run'))).toThrow('circular import');
});
