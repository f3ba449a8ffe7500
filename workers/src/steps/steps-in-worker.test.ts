/** Durable steps together with the rest of a worker: credits, interceptors, leases, the drain, batches and pipelines. */
import { concatMap, firstValueFrom } from 'rxjs';
import { expect, test, vi } from 'vitest';
import { GatewayError, type JobGateway } from '../connection/gateway.ts';
import { circuitBreaker } from '../interceptors/circuit-breaker.ts';
import { deadLetter } from '../interceptors/dead-letter.ts';
import { idempotency } from '../interceptors/idempotency.ts';
import type { Interceptor } from '../interceptors/interceptor.ts';
import { jobMetrics } from '../interceptors/job-metrics.ts';
import { retry } from '../interceptors/retry.ts';
import { outcome, outcomeOfError } from '../job/outcome.ts';
import type { WorkerOptions } from '../options.ts';
import { fromPoll, groupByKey } from '../rx/index.ts';
import type { TaskOptions } from '../task.ts';
import { type LogFields, silentLogger } from '../telemetry/log.ts';
import { createMemoryGateway, type MemoryGatewayOptions } from '../testing/memory-gateway.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { pause } from '../time/timing.ts';
import { worker } from '../worker.ts';
import type { StepContext } from './steps.ts';

const DAY_MS = 86_400_000;
type Write = NonNullable<JobGateway['writeJournal']>;

function setUp(options: WorkerOptions = {}, gatewayOptions: MemoryGatewayOptions = { steps: {}, jobStream: true, leases: true }) {
  const warnings: unknown[] = [];
  const log = { ...silentLogger, warn: (_message: string, fields?: LogFields) => void warnings.push(fields?.['code']) };
  const { timing, gateway, declare } = setUpWorker(gatewayOptions, { log, leakDetection: false, ...options });
  const sound = (gateway.writeJournal as Write).bind(gateway);
  const writes: string[] = [];
  const wire = { write: sound };
  gateway.writeJournal = (request, limits) => {
    writes.push([...(request.entries ?? []).map(({ name }) => name), ...(request.park ? ['PARK'] : [])].join());
    return wire.write(request, limits);
  };
  const start = (handler: (ctx: StepContext) => unknown, task: TaskOptions = {}) => {
    gateway.add('a');
    return declare()
      .task('a', task as TaskOptions<object, object>, (_job, ctx) => handler(ctx) as object)
      .run();
  };
  const commands = () => gateway.commands.map(({ command }) => command);
  const wait = (delayMs: number, value?: unknown) => pause(timing, delayMs).then(() => value);
  return { timing, gateway, declare, start, commands, wait, writes, wire, sound, warnings };
}

test('a parked job holds no credit, uses no attempt, and is no failure for any interceptor', async () => {
  const events: unknown[] = [];
  const meddler: Interceptor = async (_job, ctx, next) => {
    const end = await next(ctx);
    return end.kind === 'giveBack' && end.parked ? outcome.complete({ wrong: true }) : end;
  };
  const use = [
    retry(),
    idempotency(),
    circuitBreaker({ volume: 1, onChange: (state) => events.push(state) }),
    deadLetter({ sink: (letter) => void events.push(letter) }),
    jobMetrics({ started() {}, ended: (_type, _cluster, kind) => events.push(kind) }),
  ];
  const { timing, start, commands, writes, warnings, gateway } = setUp({ use, max: 1 });
  const running = start(async (ctx) => (await ctx.sleep('grace', '10m'), { attempt: ctx.attempt }), { timeout: '1s' });
  gateway.add('a');
  await timing.advance(5_000);
  expect([running.metrics().held, writes, commands()]).toEqual([0, ['grace,PARK', 'grace,PARK'], []]);
  await timing.advance(600_000);
  expect(commands()).toMatchObject([{ variables: { attempt: 1 } }, { variables: { attempt: 1 } }]);
  expect([events, warnings]).toEqual([['giveBack', 'giveBack', 'complete', 'complete'], []]);
  const other = setUp({ use: [meddler] });
  other.start((ctx) => ctx.sleep('grace', DAY_MS));
  await other.timing.advance(1_000);
  expect(other.commands()).toEqual([]);
});

test('the job is parked only when no step runs, and a sleep beside a step ends on time', async () => {
  const { timing, start, wait, writes } = setUp();
  let sleptMs = 0;
  const beganAtMs = timing.now();
  start((ctx) => {
    const short = ctx.sleep('short', 300).then(() => (sleptMs ||= timing.now() - beganAtMs));
    return Promise.all([short, ctx.sleep('long', '1d'), ctx.step('slow', () => wait(1_500))]);
  });
  await timing.advance(2_000);
  expect([sleptMs, writes]).toEqual([300, ['short,long', '', '', 'slow', 'PARK']]);
});

test('steps run without a replay between them, with one write each', async () => {
  const { timing, start, writes, commands } = setUp();
  let runs = 0;
  start(async (ctx) => {
    runs += 1;
    for (let count = 0; count < 1_000; count += 1) await ctx.step('a', () => count, { key: count });
  });
  await timing.advance(1);
  expect([runs, writes.length, commands()]).toMatchObject([1, 1_000, [{ kind: 'complete' }]]);
});

test('a handler that goes on after its job was parked runs no step, and is given more time', async () => {
  const { timing, start, wait, commands, warnings } = setUp();
  let runs = 0;
  start(async (ctx) => {
    await Promise.race([ctx.waitFor('never', { correlationKey: 'a' }), ctx.step('winner', () => {})]);
    await wait(500);
    return ctx.step('last', () => ({ runs: ++runs }));
  });
  await timing.advance(2_000);
  expect([commands(), warnings]).toMatchObject([[{ variables: { runs: 1 } }], ['worker-parked-early']]);
});

test('a job that wakes and comes again before the answer that parked it goes on', async () => {
  const { timing, start, wait, commands, wire, sound } = setUp();
  wire.write = async (request, limits) => {
    const written = await sound(request, limits);
    await wait(200);
    return written;
  };
  start((ctx) => ctx.sleep('short', 100));
  await timing.advance(1_000);
  expect(commands()).toMatchObject([{ kind: 'complete', leaseToken: '2' }]);
});

test('a park that is repeated after its job has woken and come again does not park it anew', async () => {
  const { timing, start, commands, wire, sound, writes } = setUp();
  wire.write = async (request, limits) => {
    const written = await sound(request, limits);
    if (writes.length === 1) throw new GatewayError('UNAVAILABLE', 'lost');
    return written;
  };
  start((ctx) => ctx.sleep('short', 10));
  await timing.advance(1_000);
  expect(commands()).toMatchObject([{ kind: 'complete', leaseToken: '2' }]);
});

test('a job that comes again while its handler runs brings the steps of another worker', async () => {
  const { timing, gateway, start, wait, commands, sound } = setUp({ max: 2 }, { steps: {}, jobStream: true });
  start(async (ctx) => ({ a: await ctx.step('a', () => wait(500, 'own')), b: await ctx.step('b', () => 'own') }));
  await timing.advance(100);
  const entries = ['a', 'b'].map((name) => ({ kind: 'step', name, occurrence: 1, value: '"other"' }) as const);
  await sound({ jobKey: '1001', leaseToken: '1', entries }, { deadlineMs: 1 });
  await gateway.sendCommand('1001', { kind: 'giveBack', retries: 3 }, { deadlineMs: 1 });
  await timing.advance(100);
  expect(commands()[1]).toMatchObject({ variables: { a: 'other', b: 'other' }, leaseToken: '2' });
});

test('an attempt that has timed out writes nothing more, and retry() goes on from the journal', async () => {
  const { timing, start, wait, commands, writes } = setUp({ use: [retry({ delay: 0 })] });
  const ran: string[] = [];
  const slowAtFirst = () => (ran.push('b') === 2 ? wait(3_000, 'late') : wait(10, 'in time'));
  start(async (ctx) => ({ a: await ctx.step('a', () => ran.push('a')), b: await ctx.step('b', slowAtFirst) }), { timeout: '1s' });
  await timing.advance(5_000);
  expect([ran, writes, commands()]).toMatchObject([['a', 'b', 'b'], ['a', 'b'], [{ variables: { a: 1, b: 'in time' } }]]);
});

test('a write with an unknown outcome is repeated, and its step is not', async () => {
  const { timing, start, commands, wire, sound, writes } = setUp();
  wire.write = async (request, limits) => {
    const written = await sound(request, limits);
    if (writes.length < 3) throw new GatewayError('UNAVAILABLE', 'lost');
    return written;
  };
  let runs = 0;
  start((ctx) => ctx.step('a', () => ({ runs: ++runs })));
  await timing.advance(2_000);
  expect([writes, commands()]).toMatchObject([['a', 'a', 'a'], [{ variables: { runs: 1 } }]]);
});

test('a drain gives the job back between two steps', async () => {
  const { timing, start, wait, commands, writes } = setUp();
  const running = start(async (ctx) => {
    for (const name of ['a', 'b', 'c']) await ctx.step(name, () => wait(1_000));
  });
  await timing.advance(1_500);
  expect(await closed(running.drain(), timing)).toMatchObject({ clean: true });
  expect([writes, commands()]).toMatchObject([['a', 'b'], [{ kind: 'giveBack' }]]);
});

test('a cancellation aborts the step, and the handler neither goes on nor catches anything', async () => {
  const { timing, gateway, start, commands, writes, warnings } = setUp();
  const events: string[] = [];
  const running = start((ctx) =>
    ctx.step('a', ({ signal }) => pause(timing, DAY_MS, signal).then(() => events.push('aborted'))).finally(() => events.push('went on')),
  );
  await timing.advance(100);
  gateway.revoke(['1001']);
  await timing.advance(100);
  expect([events, writes, commands(), warnings, running.metrics().held]).toEqual([['aborted'], [], [], [], 0]);
});

test('without a journal the first step fails before its code runs', async () => {
  const refusal = { kind: 'fail', retries: 0, message: expect.stringMatching(/keeps journals.*Use a Millrace broker/) };
  let runs = 0;
  const zeebe = setUp({}, {});
  zeebe.start((ctx) => ctx.step('a', () => ++runs).catch(() => ({})));
  await zeebe.timing.advance(100);
  expect([runs, zeebe.commands()]).toMatchObject([0, [refusal]]);
});

test('jobs of two clusters with one key have a journal each', async () => {
  const { timing } = setUp();
  const clusters = ['east', 'west'].map((id) => ({ id, gateway: createMemoryGateway(timing, { steps: {}, jobStream: true }) }));
  for (const { gateway } of clusters) gateway.add('a');
  worker({ clusters, timing, log: silentLogger })
    .task('a', async (_job, ctx) => ({ from: await ctx.step('a', () => ctx.cluster), slept: await ctx.sleep('a', '1s') }))
    .run();
  await timing.advance(2_000);
  for (const { id, gateway } of clusters) expect(gateway.commands).toMatchObject([{ command: { variables: { from: id } } }]);
});

test('batches and the own operators of a pipeline refuse steps', async () => {
  const { timing, gateway, declare, commands } = setUp();
  gateway.add('a');
  gateway.add('b');
  declare()
    .batch('a', (_jobs, ctx) => (ctx as unknown as StepContext).sleep('a', '1s'))
    .run();
  const jobs$ = fromPoll({ id: 'default', gateway }, 'b', { timing, log: silentLogger });
  void firstValueFrom(
    jobs$.pipe(
      concatMap(({ ctx, settle }) =>
        Promise.resolve()
          .then(() => (ctx as StepContext).sleep('a', '1s'))
          .catch((error) => settle(outcomeOfError(error))),
      ),
    ),
  );
  await timing.advance(1_000);
  expect(commands()).toMatchObject([/an RxJS pipeline/, /a batch/].map((text) => ({ retries: 0, message: expect.stringMatching(text) })));
});

test('the handler of a pipeline has steps, and a parked job frees its key', async () => {
  const { timing, gateway, commands } = setUp();
  const effects: string[] = [];
  let runs = 0;
  for (const _ of [1, 2]) gateway.add('a');
  const subscription = fromPoll({ id: 'default', gateway }, 'a', { timing, log: silentLogger })
    .pipe(
      groupByKey(
        () => 'same',
        async (_job, ctx) => {
          runs += 1;
          await ctx.step('hold', () => effects.push('hold'));
          await ctx.sleep('rest', '1s');
          await ctx.step('ship', () => (effects.push('ship') === 3 ? Promise.reject(new Error('busy')) : 0));
        },
      ),
    )
    .subscribe();
  await timing.advance(60_000);
  subscription.unsubscribe();
  expect([runs, effects]).toEqual([5, ['hold', 'hold', 'ship', 'ship', 'ship']]);
  expect(commands()).toMatchObject([{ kind: 'complete' }, { kind: 'complete' }]);
});

test.each([
  ['offers to stay once its journal is long', { max: 2 }, {}, 4],
  ['does so in the last slot', { max: 1 }, {}, 4],
  ['does not stay without renewals', { max: 2 }, { renew: false }, 0],
])('a waiting handler %s', async (_name, options, task, offers) => {
  const { timing, gateway } = setUp();
  const write = vi.spyOn(gateway, 'writeJournal');
  gateway.add('a');
  worker({ ...options, gateway, timing, log: silentLogger })
    .task('a', task, async (_job, ctx) => {
      for (let round = 0; round < 20; round++) await ctx.sleep('rest', 10);
    })
    .run();
  await timing.advance(5_000);
  expect([gateway.commands.length, write.mock.calls.filter(([{ stayMs }]) => stayMs === 2_000).length]).toEqual([1, offers]);
});
