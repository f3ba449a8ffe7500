/** The rules of durable steps, on a handler that runs alone. Each sleep is followed by a replay. */
import { setTimeout as delay } from 'node:timers/promises';
import { defineJob } from '@millrace/client';
import { describe, expect, test } from 'vitest';
import { BpmnError, NonRetryable, Retryable } from '../job/errors.ts';
import { type RunHandlerOptions, runHandler } from '../testing/run-handler.ts';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { StepFailed } from './step-failed.ts';
import type { StepContext } from './steps.ts';

const run = (handler: (ctx: StepContext) => unknown, options?: RunHandlerOptions) =>
  runHandler((_job, ctx) => handler(ctx) as object, { id: '7' }, options);
const completed = (variables: object) => ({ kind: 'complete', variables });
const incident = (message: RegExp) => ({ kind: 'fail', retries: 0, message: expect.stringMatching(message) });
const thrower = (error: Error) => () => Promise.reject(error);
const declined = Object.assign(new (class Declined extends Error {})('no funds'), { code: 51 });

describe('results', () => {
  test('the first run gets the decoded value, as a replay does, and the step runs once', async () => {
    const seen: unknown[] = [];
    let runs = 0;
    await run(async (ctx) => {
      seen.push(await ctx.step('read', () => ({ at: new Date(0), big: 2n ** 60n, runs: ++runs })), await ctx.step('none', () => {}));
      await ctx.sleep('grace', '14d');
    });
    const value = { at: '1970-01-01T00:00:00.000Z', big: 2n ** 60n, runs: 1 };
    expect(seen).toEqual([value, undefined, value, undefined]);
  });

  test('each key of a loop has its own idempotency key', async () => {
    const keys: string[] = [];
    const end = await run(async (ctx) => {
      let sum = 0;
      for (const item of [1, 2, 3]) {
        sum += await ctx.step('add', ({ id }) => keys.push(id) && item, { key: item });
        await ctx.sleep('add', '1h');
      }
      return { sum };
    });
    expect([end, keys]).toEqual([completed({ sum: 6 }), ['7:add[1]:1', '7:add[2]:1', '7:add[3]:1']]);
  });

  test('a race has the same winner in a replay, whatever the order of its arguments', async () => {
    const winners: unknown[] = [];
    await run(async (ctx) => {
      const long = async () =>
        await ctx
          .step('fast', () => 'fast')
          .then((value) => value)
          .then((value) => value);
      winners.push(await Promise.race([ctx.step('slow', () => delay(20, 'slow')), long()]));
      winners.push(await Promise.race([ctx.step('slower', () => delay(60, 'step')), ctx.sleep('limit', 0).then(() => 'sleep')]));
      await ctx.sleep('replay', '1d');
    });
    expect(winners).toEqual(['fast', 'sleep', 'fast', 'sleep']);
  });

  test('the test answers waits and calls, and is told of sleeps', async () => {
    const slept: unknown[] = [];
    const timing = createVirtualTiming(1_000);
    const handler = async (ctx: StepContext) => {
      await ctx.sleep('until', new Date(5_000));
      const paid = await ctx.waitFor('paid', { correlationKey: 'a' });
      const late = await ctx.waitFor('late', { correlationKey: 'a', timeout: '3d', message: 'other' });
      const refusal = await ctx.call('check', { process: 'check' }).catch((error: BpmnError) => error.variables);
      return { paid, late, refusal, sent: await ctx.call('remind', { job: 'mail' }, { to: 'ada' }) };
    };
    const end = await run(handler, {
      timing,
      steps: {
        onSleep: (sleep) => slept.push(sleep),
        onWait: ({ message, correlationKey }) => (message === 'paid' ? delay(5, { correlationKey }) : undefined),
        onCall: ({ job, variables }) => (job ? { job, ...variables } : Promise.reject(new BpmnError('NO', 'no', { variables: { n: 1 } }))),
      },
    });
    expect(end).toEqual(completed({ paid: { correlationKey: 'a' }, refusal: { n: 1 }, sent: { job: 'mail', to: 'ada' } }));
    expect(slept).toEqual([{ name: 'until', durationMs: 4_000 }]);
    expect(await run((ctx) => ctx.waitFor('paid', { correlationKey: 'a' }))).toMatchObject(incident(/the wait 'paid', which nothing ends/));
  });

  test('catch and finally never see the parking', async () => {
    const events: string[] = [];
    await run(async (ctx) => {
      try {
        events.push('begun');
        await ctx.sleep('grace', '14d');
      } catch {
        events.push('caught');
      } finally {
        events.push('finally');
      }
    });
    expect(events).toEqual(['begun', 'begun', 'finally']);
  });

  test('a step that has lost a race is told so, and dropped', async () => {
    let signal: AbortSignal | undefined;
    const slow = (step: { signal: AbortSignal }) => new Promise(() => (signal = step.signal));
    const end = await run(async (ctx) => ({ won: await Promise.race([ctx.step('slow', slow), ctx.step('fast', () => 1)]) }));
    expect([end, signal?.aborted]).toEqual([completed({ won: 1 }), true]);
  });
});

describe('failures', () => {
  test('a caught failure is journalled, and a replay gets the same error', async () => {
    const errors: unknown[] = [];
    let runs = 0;
    await run(async (ctx) => {
      await ctx.step('charge', () => (runs++, Promise.reject(declined)), { attempts: 1 }).catch((error: unknown) => errors.push(error));
      await ctx.sleep('grace', '1d');
    });
    const same = { name: 'StepFailed', step: 'charge', type: 'Declined', message: 'no funds', code: '51' };
    expect(errors).toMatchObject([same, same]);
    expect([runs, errors.every(StepFailed.is)]).toEqual([1, true]);
  });

  test('an uncaught failure is final, and only its step was tried again', async () => {
    expect(await run((ctx) => ctx.step('a', thrower(declined)))).toMatchObject(incident(/'a' failed: no funds/));
    expect(await run((ctx) => ctx.step('a', thrower(new NonRetryable('bad'))))).toMatchObject(incident(/bad/));
    const refused = new BpmnError('REFUSED', 'no', { variables: { at: new Date(0) } });
    expect(await run((ctx) => ctx.step('a', thrower(refused)))).toMatchObject({ code: 'REFUSED', variables: { at: new Date(0).toJSON() } });
    const ran: string[] = [];
    const flaky = () => (ran.push('flaky') < 3 ? Promise.reject(declined) : 1);
    const handler = (ctx: StepContext) => Promise.all([ctx.step('slow', () => ran.push('slow') && delay(10, 2)), ctx.step('flaky', flaky)]);
    expect(await run(async (ctx) => ({ both: await handler(ctx) }))).toEqual(completed({ both: [2, 1] }));
    expect(ran).toEqual(['slow', 'flaky', 'flaky']);
  });

  test('a failure that is thrown after a clean-up is final', async () => {
    const end = await run(async (ctx) => {
      try {
        await ctx.step('charge', thrower(declined));
      } finally {
        await ctx.step('release', () => {});
      }
    });
    expect(end).toMatchObject(incident(/'charge' failed: no funds/));
  });

  test('nothing is done by an order of failures and results that a replay would not see', async () => {
    const acted: unknown[] = [];
    const end = await run(async (ctx) => {
      const order: string[] = [];
      await Promise.all([
        ctx.step('fails', thrower(declined)).catch(() => order.push('fails')),
        ctx.step('works', () => delay(5)).then(() => order.push('works')),
      ]);
      await ctx.step('act', () => acted.push(...order));
      await ctx.sleep('replay', '1d');
      return { order };
    });
    expect(end).toEqual(completed({ order: acted }));
  });

  test('a step is tried again after durable sleeps, with one idempotency key', async () => {
    const [keys, slept]: [string[], number[]] = [[], []];
    const steps = { onSleep: ({ durationMs }: { durationMs: number }) => slept.push(durationMs) };
    const flaky = ({ id }: { id: string }) => (keys.push(id) < 4 ? Promise.reject(declined) : { ok: true });
    expect(await run((ctx) => ctx.step('a', flaky, { attempts: 5, backoff: { to: '3s' } }), { steps })).toEqual(completed({ ok: true }));
    expect([keys, slept]).toEqual([Array(4).fill('7:a:1'), [1_000, 2_000, 3_000]]);
    await run((ctx) => ctx.step('a', thrower(new NonRetryable('bad')), { attempts: 5 }), { steps });
    expect(slept).toHaveLength(3);
  });

  test('Retryable makes the pause before the next try longer, but not shorter', async () => {
    const errors = [new Retryable('busy', { backoff: '1h' }), new Retryable('busy', { backoff: 1 })];
    const slept: number[] = [];
    const steps = { onSleep: ({ durationMs }: { durationMs: number }) => slept.push(durationMs) };
    await run((ctx) => ctx.step('a', () => Promise.reject(errors.shift() ?? declined), { attempts: 4 }), { steps });
    expect(slept).toEqual([3_600_000, 2_000, 4_000]);
  });
});

test('the time until a deadline may be negative in the replay after it', async () => {
  const left = [5_000, -3, -4];
  const end = await run(async (ctx) => {
    const leftMs = left.shift() ?? -5;
    await ctx.sleep('due', leftMs);
    return { isLate: (await ctx.waitFor('paid', { correlationKey: 'a', timeout: leftMs })) === undefined };
  });
  expect(end).toEqual(completed({ isLate: true }));
});

const nothing = () => {};
async function deepInside(ctx: StepContext): Promise<void> {
  await delay(1);
  await Promise.all([delay(1), delay(1).then(() => ctx.sleep('inner', '1s'))]);
}

test.each<[string, RegExp, (ctx: StepContext) => unknown]>([
  ['two open steps with one name', /step 'a'.*its own name or key/, (ctx) => Promise.all([ctx.step('a', nothing), ctx.step('a', nothing)])],
  ['a step inside a step', /step 'inner'.*inside a step/, (ctx) => ctx.step('outer', () => ctx.step('inner', nothing))],
  ['a sleep deep inside a step', /sleep 'inner'.*inside a step/, (ctx) => ctx.step('outer', () => deepInside(ctx))],
  ['a step that is not awaited', /never awaited the step 'a'/, async (ctx) => (void ctx.step('a', nothing), ctx.step('b', nothing))],
  ['a step in a handler that does not wait', /never awaited the step 'a'/, (ctx) => ({ a: ctx.step('a', nothing) })],
  // oxlint-disable-next-line typescript/no-misused-promises -- that is the mistake
  ['steps in forEach', /never awaited the step 'a'/, async (ctx) => ['a', 'b'].forEach(async (name) => await ctx.step(name, nothing))],
  ['a result that JSON cannot hold', /step 'a'.*'result.all' is a Set/, (ctx) => ctx.step('a', () => ({ all: new Set() })).catch(nothing)],
  ['a promise in place of code', /Expected a function/, (ctx) => ctx.step('a', delay(1) as never)],
  ['no name', /name of the step first/, (ctx) => ctx.step(nothing as never, nothing)],
  ['half a character in a name', /whole characters/, (ctx) => ctx.sleep('😀'.slice(0, 1), '1s')],
  ['an unknown option', /'retries'/, (ctx) => ctx.step('a', nothing, { retries: 3 } as never)],
  ['an invalid date', /valid Date/, (ctx) => ctx.sleep('a', new Date('soon'))],
  ['a date as a text', /new Date\(text\)/, (ctx) => ctx.sleep('a', '2027-01-01T00:00:00Z' as never)],
  ['a result that is no object', /a number.*\{ value \}/, (ctx) => ctx.step('a', () => 1)],
  ['no correlation key', /correlationKey/, (ctx) => ctx.waitFor('a', {} as never)],
  ['a text as a target', /\{ job: TYPE \}/, (ctx) => ctx.call('a', 'mail' as never)],
  ['a call of a job with a debounce', /debounce. Use ctx.enqueue/, (ctx) => ctx.call('a', defineJob('mail', { debounce: '1h' }))],
  ['a call of a job of another tenant', /defined for 'acme'/, (ctx) => ctx.call('a', defineJob('mail', { tenantId: 'acme' }))],
  ['a full journal', /refused to write the journal.*2 MiB/, (ctx) => ctx.step('a', () => 'x'.repeat(3e6)).catch(nothing)],
])('%s is an incident that says why', async (_name, message, handler) => {
  expect(await run(handler)).toMatchObject(incident(message));
});

test('a step of another branch is not taken for one inside a step', async () => {
  const branch = async (ctx: StepContext) => (await delay(2), ctx.step('b', () => 2));
  const end = await run(async (ctx) => ({ both: await Promise.all([ctx.step('a', () => delay(30, 1)), branch(ctx)]) }));
  expect(end).toEqual(completed({ both: [1, 2] }));
});
