/** Keys, strict steps, patches, time-outs and clean-ups, on a handler that runs alone. Each sleep is followed by a replay. */
import { inspect } from 'node:util';
import type { NewJournalEntry } from '@millrace/client';
import { describe, expect, test } from 'vitest';
import { retry } from '../../interceptors/retry.ts';
import { NonRetryable } from '../../job/errors.ts';
import type { Variables } from '../../job/job.ts';
import { type LogFields, silentLogger } from '../../telemetry/log.ts';
import { MemoryJournal } from '../../testing/memory-journal.ts';
import { type RunHandlerOptions, runHandler } from '../../testing/run-handler.ts';
import { setUpWorker } from '../../testing/worker-setup.ts';
import { worker } from '../../worker.ts';
import type { StepFailed } from '../step-failed.ts';
import type { DurableContext, RunningStep } from '../steps.ts';

const STRICT = { strict: true };
const RETRIED = { use: [retry({ delay: 0 })] };
const COMPLETED = { kind: 'complete' };
const incident = (message: RegExp) => ({ kind: 'fail', retries: 0, message: expect.stringMatching(message) });
const decline = () => Promise.reject(new Error('declined'));

interface Story {
  readonly variables: Variables;
  /** The sleep 'deploy' has begun. */
  readonly isNew: boolean;
  /** Code for a step, which notes its idempotency key. */
  readonly effect: (step: RunningStep) => void;
}

async function run(handler: (ctx: DurableContext, story: Story) => Promise<object | void>, options: RunHandlerOptions = {}) {
  const [effects, warnings] = [[] as string[], [] as unknown[]];
  let isNew = false;
  const log = { ...silentLogger, warn: (_message: string, fields?: LogFields) => void warnings.push(fields?.['code']) };
  const end = await runHandler(
    ({ variables }, ctx) => handler(ctx, { variables, isNew, effect: ({ id }) => void effects.push(id.slice(2)) }),
    { id: '7' },
    { ...options, ctx: { log }, steps: { onSleep: ({ name }) => void (isNew ||= name === 'deploy') } },
  );
  return { end, effects, warnings };
}

describe('keys', () => {
  test('let a loop come in another order', async () => {
    const seen = await run(async (ctx, { isNew, effect }) => {
      for (const key of isNew ? ['c', 'b', 'a'] : ['a', 'b', 'c']) {
        await ctx.step('pay', effect, { key });
        await ctx.sleep('deploy', '1d');
      }
    }, STRICT);
    expect(seen).toMatchObject({ end: COMPLETED, effects: ['pay[a]:1', 'pay[c]:1', 'pay[b]:1'], warnings: [] });
  });

  test('that are missing are refused by a strict worker, and logged once by others', async () => {
    const handler = async (ctx: DurableContext, { effect }: Story) => {
      for (let round = 0; round < 3; round++) await ctx.step('pay', effect);
    };
    expect(await run(handler, STRICT)).toMatchObject({ end: incident(/without a key/), effects: ['pay:1'] });
    expect(await run(handler)).toMatchObject({ end: COMPLETED, warnings: ['worker-step-repeated'] });
  });

  test.each([
    [false, incident(/would run twice/), ['pay:1']],
    [true, COMPLETED, ['pay:1', 'pay[b]:1']],
  ])('that are added to a running loop need a patch: %s', async (isPatched, end, effects) => {
    const seen = await run(async (ctx, { isNew, effect }) => {
      for (const key of ['a', 'b']) {
        await ctx.step('pay', effect, { key: isNew && (!isPatched || (await ctx.patched('keys'))) ? key : undefined });
        await ctx.sleep('deploy', '1d');
      }
    });
    expect(seen).toMatchObject({ end, effects });
  });

  test.each([null, '', {}, Number.NaN, 'x'.repeat(300)])('that cannot be are refused: %#', async (key) => {
    expect((await run((ctx, { effect }) => ctx.step('pay', effect, { key: key as never }))).end).toMatchObject(incident(/key/));
  });
});

test.each([
  ['stops a strict run', STRICT, false, { end: incident(/'fee\[1\]'.*'deploy'.*ctx.patched/), effects: [] }],
  ['is logged by others', {}, false, { effects: ['fee[1]:1', 'fee[2]:1'], warnings: ['worker-replay-departed'] }],
  ['leaves the past alone with a patch', STRICT, true, { end: COMPLETED, effects: ['fee[2]:1'] }],
])('a step that is added to a loop %s', async (_name, options, isPatched, expected) => {
  const seen = await run(async (ctx, { isNew, effect }) => {
    for (const key of [1, 2]) {
      if (isNew && (!isPatched || (await ctx.patched('fee')))) await ctx.step('fee', effect, { key });
      await ctx.sleep('deploy', '1d');
    }
  }, options);
  expect(seen).toMatchObject(expected);
});

test('a strict test replays between steps, and so finds a name that differs from run to run', async () => {
  let runs = 0;
  const seen = await run(async (ctx, { effect }) => {
    await ctx.step(`pay-${++runs}`, effect);
    await ctx.step('mail', effect);
  }, STRICT);
  expect(seen).toMatchObject({ end: incident(/'pay-2'/), effects: ['pay-1:1'] });
  expect(() => worker({ steps: true as never })).toThrow('strict or warn');
});

describe('tries that an earlier worker has not marked', () => {
  const failure = { type: 'Error', message: 'declined', code: '' };
  const failed: NewJournalEntry = { kind: 'step', name: 'pay', occurrence: 1, value: '', failure };
  const pause: NewJournalEntry = { kind: 'sleep', name: 'pay', occurrence: 1, durationMs: 0 };
  const paid: NewJournalEntry = { kind: 'step', name: 'pay', occurrence: 2, value: '"old"' };
  test.each([
    ['keep their meaning', [failed, pause, paid], 2, { variables: { all: ['old', '1001:pay:3'] } }],
    ['keep it with more attempts', [failed, paid], 3, { variables: { all: ['unpaid', 'old'] } }],
    ['are refused with fewer', [failed, pause, paid], 1, { ...incident(/more tries than its attempts/), retries: -1 }],
  ])('%s', async (_name, entries, attempts, command) => {
    const { timing, gateway, declare } = setUpWorker({ steps: {}, jobStream: true }, { log: silentLogger });
    const journal = new MemoryJournal({}, () => 0);
    gateway.writeJournal = async (request) => journal.write(request);
    journal.write({ leaseToken: '1', entries });
    gateway.add('a');
    // The first attempt reads the journal, and the second replays it.
    declare()
      .task('a', RETRIED, async (_job, ctx) => {
        if (journal.settled.length === entries.length) await ctx.sleep('read', 0).then(decline);
        const pay = () => ctx.step('pay', ({ id }) => id, { attempts }).catch(() => 'unpaid');
        return { all: [await pay(), await pay()] };
      })
      .run();
    await timing.advance(1_000);
    expect(gateway.commands).toMatchObject([{ command }]);
  });
});

describe('a checkpoint', () => {
  const pages = (resumes: boolean, hasKeys: boolean) => async (ctx: DurableContext, story: Story) => {
    const next = Number(story.variables['next'] ?? 0);
    for (let page = resumes ? next : 0; page < 3; page++) {
      await ctx.step('page', story.effect, { key: hasKeys ? page : undefined });
      ctx.progress({ next: page + 1 });
      await ctx.sleep('rest', '1s');
    }
  };

  test('that shifts the count stops the run', async () => {
    expect(await run(pages(true, false))).toMatchObject({ end: incident(/checkpoint 'next'/), effects: ['page:1'] });
    expect((await run(pages(false, false))).warnings).not.toContain('worker-checkpoint-shift');
  });

  test('with a time, which differs in each replay, stops no run', async () => {
    let time = Date.now();
    const seen = await run(async (ctx, { variables, effect }) => {
      for (let page = 0; page < 3; page++) {
        await ctx.step('page', effect);
        ctx.progress({ ...variables, savedAt: ++time });
        await ctx.sleep('rest', '1s');
      }
    });
    expect(seen).toMatchObject({ end: COMPLETED, effects: { length: 3 } });
    expect(seen.warnings).toContain('worker-checkpoint-shift');
  });

  test('stops a loop whose rounds begin with a sleep, too', async () => {
    const seen = await run(async (ctx, { variables, effect }) => {
      for (let page = Number(variables['next'] ?? 0); page < 3; page++) {
        await ctx.sleep('rest', '1s');
        await ctx.step('page', effect);
        ctx.progress({ next: page + 1 });
      }
    });
    expect(seen.end).toMatchObject(incident(/checkpoint 'next'/));
  });

  test('does no harm if the loop begins at its top, or is strict', async () => {
    expect(await run(pages(false, false))).toMatchObject({ end: COMPLETED, effects: { length: 3 } });
    expect(await run(pages(true, true), STRICT)).toMatchObject({
      end: COMPLETED,
      effects: { length: 3 },
      warnings: ['worker-checkpoint-ignored'],
    });
  });

  test('of a loop without steps still works between two steps', async () => {
    const [done, shown] = [[] as number[], [] as string[]];
    const seen = await run(async (ctx, { variables, effect }) => {
      shown.push(inspect(variables));
      await ctx.step('status', effect);
      for (let page = Number(variables['next'] ?? 0); page < 3; page++) {
        if (done.push(page) === 2) await decline();
        ctx.progress({ next: page + 1 });
      }
      await ctx.step('status', effect);
    }, RETRIED);
    expect([seen.end, done, shown]).toMatchObject([COMPLETED, [0, 1, 1, 2], ['{}', '{ next: 1 }']]);
  });
});

test.each<[string, (error: Error) => Error, object, number]>([
  ['itself', (error) => error, COMPLETED, 2],
  ['an AggregateError', (error) => new AggregateError([error]), COMPLETED, 2],
  ['NonRetryable', (cause) => new NonRetryable('undone', { cause }), incident(/undone/), 0],
])('a failure that is thrown as %s after a clean-up step', async (_name, wrap, end, reruns) => {
  let tries = 0;
  const seen = await run(
    async (ctx, { effect }) => {
      try {
        await ctx.step('use', (step) => (effect(step), ++tries < 3 ? decline() : undefined));
      } catch (error) {
        await ctx.step('release', effect);
        throw wrap(error as Error);
      }
      await ctx.sleep('replay', '1d');
    },
    { ...RETRIED, ...STRICT },
  );
  expect(seen).toMatchObject({ end, effects: ['use:1', 'release:1', ...Array(reruns).fill('use:1')] });
});

test('without strict steps, a handler that undoes its work and rethrows does not go on', async () => {
  const seen = await run(async (ctx, { effect }) => {
    try {
      await ctx.step('ship', (step) => (effect(step), decline()));
    } catch (error) {
      await ctx.step('refund', effect);
      throw error;
    }
  }, RETRIED);
  expect(seen).toMatchObject({ end: incident(/in the journal/), effects: ['ship:1', 'refund:1'] });
});

test('a try that times out is told so, and a strict handler gets the same error in each run', async () => {
  const errors = new Set<string>();
  const seen = await run(async (ctx, { effect }) => {
    const slow = (step: RunningStep) => new Promise((resolve) => step.signal.addEventListener('abort', () => resolve(effect(step))));
    await ctx
      .step('ask', slow, { timeout: 1, attempts: 2, key: 1 })
      .catch((error: StepFailed) => errors.add(`${error.step} ${error.type} ${'cause' in error}`));
    await ctx.sleep('replay', '1d');
  }, STRICT);
  expect([seen.effects, [...errors]]).toEqual([['ask[1]:1', 'ask[1]:1'], ['ask TimeoutError false']]);
});

test('enqueue repeats its id after a lost answer, and is not repeated by a replay', async () => {
  const ids: unknown[] = [];
  const seen = await run(
    async (ctx) => {
      for (const key of [1, 2]) await ctx.enqueue('mail', 'send-mail', {}, { key });
      await ctx.sleep('replay', '1d');
    },
    { ...RETRIED, onEnqueue: ({ options }) => ids.push(options.id) === 1 && decline() },
  );
  expect([seen.end, ids.map((id) => ids.indexOf(id))]).toMatchObject([COMPLETED, [0, 0, 2]]);
});
