/** Runs whose journals have the format 0, on a real broker. Each test writes the entries that an earlier release would have. */
import '@millrace/broker/in-process';
import type { NewJournalEntry } from '@millrace/client';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NonRetryable } from '../job/errors.ts';
import type { Job, Variables } from '../job/job.ts';
import { createTestBroker, type TestBroker } from '../testing/broker/test-broker.ts';
import { checkReplay } from '../testing/check-replay.ts';
import { beginOldJournal } from './old-journal.suite.ts';
import type { Branches, DurableContext, RunningStep } from './steps.ts';

interface Story {
  readonly variables: Variables;
  /** Code for a step, which notes and returns its idempotency key. */
  readonly effect: (step: RunningStep) => string;
  /** Like `effect`, but it throws in its first `count` calls. */
  readonly failing: (count: number) => (step: RunningStep) => string;
}

type Handler = (ctx: DurableContext & Branches, story: Story) => Promise<object | void>;

const failure = { type: 'Error', message: 'declined', code: '' };
const step = (name: string, occurrence = 1, value = '"old"') => ({ kind: 'step', name, occurrence, value }) as const;
const failed = (name: string, occurrence = 1, value = '{"retried":false}') => ({ ...step(name, occurrence, value), failure });
const sleep = (name: string, occurrence = 1, durationMs = 0) => ({ kind: 'sleep', name, occurrence, durationMs }) as const;
const asleep = (name: string, occurrence = 1) => sleep(name, occurrence, 60_000);
const completed = (result: object) => ({ state: 'completed', result });
const handedBack = (problem: RegExp) => ({ waitingFor: 'no fitting worker', error: expect.stringMatching(problem) });

let broker: TestBroker;
let runs = 0;
beforeAll(async () => {
  broker = await createTestBroker({ history: true, timeout: '60s' });
});
afterAll(() => broker.close());

async function oldRun(entries: readonly NewJournalEntry[], input: object = {}) {
  const [{ client }, type] = [broker, `order-${++runs}`];
  const key = await beginOldJournal(client, type, input, entries);
  // Lets the sleeps without a duration end before a worker gets the journal.
  await broker.advance('1s');
  const effects: string[] = [];
  const effect: Story['effect'] = ({ id }) => {
    const key = id.slice(id.indexOf(':') + 1);
    effects.push(key);
    return key;
  };
  let failures = 0;
  const failing: Story['failing'] = (count) => (running) => {
    const id = effect(running);
    if (++failures <= count) throw new Error('declined');
    return id;
  };
  const bound = (handler: Handler) => (job: Job, ctx: Parameters<Handler>[0]) =>
    handler(ctx, { variables: job.variables, effect, failing });
  /** Lets a worker with this handler work for ten minutes, and returns the run. */
  const serve = async (handler: Handler, meanwhile?: () => Promise<unknown>) => {
    const running = broker
      .worker()
      .task(type, bound(handler))
      .task('child', ({ variables }) => variables['n'] ?? Promise.reject(new NonRetryable('no')))
      .run();
    await broker.advance('5m');
    await meanwhile?.();
    await broker.advance('5m');
    await running.drain();
    return client.runs.get(key);
  };
  const check = async (handler: Handler) => {
    await broker.untilIdle();
    return (await checkReplay(client, type, bound(handler))).departures.map(({ problem }) => problem);
  };
  return { client, key, effects, serve, check };
}

describe('a name', () => {
  test('repeats, and its rounds and tries share one count', async () => {
    const run = await oldRun([failed('pay', 1, '{"retried":true}'), sleep('pay'), step('pay', 2), asleep('rest')]);
    const end = await run.serve(async (ctx, { failing }) => {
      const paid = [];
      for (let round = 0; round < 3; round++) {
        paid.push(await ctx.step('pay', failing(1), { attempts: 2 }));
        await ctx.sleep('rest', '1m');
      }
      return { paid };
    });
    expect([end, run.effects]).toMatchObject([completed({ paid: ['old', 'pay:3', 'pay:5'] }), ['pay:3', 'pay:3', 'pay:5']]);
  });

  test('does not repeat while it is in use', async () => {
    const run = await oldRun([asleep('rest')]);
    const end = await run.serve(async (ctx, { effect }) => {
      await ctx.sleep('rest', '1m');
      await Promise.all([ctx.step('pay', effect), ctx.step('pay', effect)]);
    });
    expect([end?.error, run.effects]).toEqual([expect.stringMatching(/used the name 'pay' before/), []]);
  });
});

describe('a failure that does not say whether it was retried', () => {
  const [unmarked, paid] = [failed('pay', 1, ''), step('pay', 2)];
  test.each([
    ['keeps its meaning', [unmarked, sleep('pay'), paid], 2, completed({ all: ['old', 'pay:3'] })],
    ['keeps it with more attempts', [unmarked, paid], 3, completed({ all: ['unpaid', 'old'] })],
    ['stops the run with fewer', [unmarked, sleep('pay'), paid], 1, handedBack(/more tries than its attempts/)],
  ])('%s', async (_name, entries, attempts, end) => {
    const handler: Handler = async (ctx, { effect }) => {
      const pay = () => ctx.step('pay', effect, { attempts }).catch(() => 'unpaid');
      return { all: [await pay(), await pay()] };
    };
    expect(await (await oldRun(entries)).serve(handler)).toMatchObject(end);
  });
});

test('a patch that is added to a running loop applies from the next round on', async () => {
  const run = await oldRun([step('pay'), sleep('rest'), step('pay', 2), sleep('rest', 2)]);
  const end = await run.serve(async (ctx, { effect }) => {
    const answers = [];
    for (let round = 0; round < 4; round++) {
      await ctx.step('pay', effect);
      answers.push(await ctx.patched('fee'));
      if (answers.at(-1)) await ctx.step('fee', effect);
      await ctx.sleep('rest', '1m');
    }
    return { answers };
  });
  expect([end, run.effects]).toMatchObject([completed({ answers: [false, false, true, true] }), ['pay:3', 'fee:1', 'pay:4', 'fee:2']]);
});

describe('a failed step', () => {
  const cleanedUp =
    (failures: number): Handler =>
    async (ctx, { effect, failing }) => {
      await ctx.sleep('rest', '1m');
      return { used: await ctx.step('use', failing(failures)).finally(() => ctx.step('release', effect)) };
    };

  test('is replaced by its last rerun, whose clean-up is optional', async () => {
    const first = [sleep('rest'), failed('use'), step('log'), sleep('millrace:rerun', 2)];
    const run = await oldRun([...first, failed('use (rerun)', 2), sleep('millrace:rerun', 5)]);
    expect([await run.serve(cleanedUp(0)), run.effects]).toMatchObject([completed({ used: 'use:1' }), ['use:1', 'release:1']]);
  });

  test('that is thrown after a clean-up stops the run, and a retry runs it again', async () => {
    const run = await oldRun([asleep('rest')]);
    expect((await run.serve(cleanedUp(1)))?.error).toMatch(/The failure is in the journal/);
    await run.client.runs.retry(run.key);
    expect([await run.serve(cleanedUp(1)), run.effects]).toMatchObject([completed({ used: 'use:1' }), ['use:1', 'release:1', 'use:1']]);
  });

  test("that is not caught uses the job's attempts, and leaves the count of later rounds alone", async () => {
    const run = await oldRun([asleep('rest')]);
    const end = await run.serve(async (ctx, { failing }) => {
      await ctx.sleep('rest', '1m');
      return { paid: [await ctx.step('pay', failing(2)), await ctx.step('pay', failing(2))], attempt: ctx.attempt };
    });
    expect(end).toMatchObject(completed({ paid: ['pay:1', 'pay:2'], attempt: 3 }));
  });

  test('that is caught has one try, and fails in each replay', async () => {
    const run = await oldRun([asleep('rest')]);
    const end = await run.serve(async (ctx, { failing }) => {
      await ctx.sleep('rest', '1m');
      const paid = await ctx.step('pay', failing(1)).catch(() => 'unpaid');
      await ctx.sleep('replay', '1m');
      return { paid };
    });
    expect([end, run.effects]).toMatchObject([completed({ paid: 'unpaid' }), ['pay:1']]);
  });
});

describe('an entry that the handler does not ask for', () => {
  const entries = [step('removed'), asleep('rest')];

  test('is optional before the last one that it has got', async () => {
    const end = await (await oldRun(entries)).serve(async (ctx, { effect }) => {
      await ctx.sleep('rest', '1m');
      return { sent: await ctx.step('send', effect) };
    });
    expect(end).toMatchObject(completed({ sent: 'send:1' }));
  });

  test('keeps a step beside it from running twice under another name', async () => {
    const run = await oldRun(entries);
    const end = await run.serve(async (ctx, { effect }) => void (await ctx.all([ctx.step('renamed', effect), ctx.sleep('rest', '1m')])));
    expect([end, run.effects]).toMatchObject([handedBack(/'removed'.*ctx.patched/), []]);
  });
});

test('a function wins a race without an entry', async () => {
  const run = await oldRun([step('work'), sleep('late', 1, 3_600_000), asleep('rest')]);
  const end = await run.serve(async (ctx, { effect }) => {
    const won = await ctx.race({ late: ctx.sleep('late', '1h'), work: () => ctx.step('work', effect) });
    await ctx.sleep('rest', '1m');
    await ctx.race({ again: () => ctx.step('work', effect), never: ctx.sleep('never', '1h') });
    await ctx.sleep('rest', '1m');
    return won;
  });
  expect([end, run.effects]).toMatchObject([completed({ winner: 'work', value: 'old' }), ['work:2']]);
});

const abandoned = { kind: 'wait', name: 'paid', occurrence: 1, messageName: 'paid', correlationKey: 'a' } as const;
const waitsAgain: Handler = async (ctx) => {
  await Promise.race([ctx.waitFor('paid', { correlationKey: 'a' }), ctx.sleep('late', '1m')]);
  return ctx.waitFor('at last', { message: 'paid', correlationKey: 'a' });
};

test('a wait that has lost a race leaves its message to the next', async () => {
  const run = await oldRun([abandoned, asleep('late')]);
  const publish = () => run.client.publishMessage({ name: 'paid', correlationKey: 'a', variables: { total: 12 } });
  expect(await run.serve(waitsAgain, publish)).toMatchObject(completed({ total: 12 }));
});

test('children keep the old defaults and results', async () => {
  const run = await oldRun([asleep('rest')]);
  const seen: unknown[] = [];
  const end = await run.serve(async (ctx) => {
    await ctx.sleep('rest', '1m');
    seen.push(await ctx.call('seven', { job: 'child' }, { n: 7 }));
    await ctx.call('none', { job: 'child' }).catch(() => seen.push('failed'));
  });
  expect([end?.times.endedAt, seen.at(-1)]).toEqual([undefined, { value: 7 }]);
});

describe('a checkpoint', () => {
  const entries = [step('page'), asleep('rest')];

  test('between steps stops the run until the handler does without it', async () => {
    const run = await oldRun(entries, { next: 1 });
    const pages =
      (resumes: boolean): Handler =>
      async (ctx, { variables, effect }) => {
        for (let page = resumes ? Number(variables['next']) : 0; page < 3; page++) {
          await ctx.step('page', effect);
          if (resumes) ctx.checkpoint({ next: page + 1 });
          await ctx.sleep('rest', '1m');
        }
      };
    expect([await run.serve(pages(true)), run.effects]).toMatchObject([handedBack(/checkpoint between steps.*Remove the call/), []]);
    expect([await run.serve(pages(false)), run.effects]).toMatchObject([{ state: 'completed' }, ['page:2', 'page:3']]);
  });

  test('at which a loop begins is named even if the handler does not get as far as saving it', async () => {
    const run = await oldRun([step('page[0]')], { next: 1 });
    const end = await run.serve(async (ctx, { variables, effect }) => {
      for (let key = Number(variables['next']); key < 1; key++) await ctx.step('page', effect, { key });
      await ctx.step('ship', effect);
    });
    expect([end, run.effects]).toMatchObject([handedBack(/first item, never at a checkpoint/), []]);
  });

  test('in a step outlasts it', async () => {
    const end = await (await oldRun(entries)).serve(async (ctx, { variables }) => {
      await ctx.sleep('rest', '1m');
      await ctx.step('copy', () => ctx.checkpoint({ at: 5 }));
      await ctx.sleep('replay', '1m');
      return { seen: variables['at'] };
    });
    expect(end).toMatchObject(completed({ seen: 5 }));
  });
});

const announced = { ...step('millrace:undo', 1, ''), undo: 'announced' } as const;
const held = (occurrence: number) => ({ ...step('hold', occurrence, `${occurrence}`), hasUndo: true });

test('the rounds of a step are undone with their results and keys', async () => {
  const run = await oldRun([announced, held(1), held(2), sleep('rest', 1, 3_600_000)]);
  const undone: unknown[] = [];
  const handler: Handler = async (ctx, { effect }) => {
    for (const _ of [1, 2]) await ctx.step('hold', effect, { undo: (hold, running) => undone.push(hold, effect(running)) });
    await ctx.sleep('rest', '1h');
  };
  const end = await run.serve(handler, () => run.client.runs.cancel(run.key));
  expect([end?.state, undone]).toEqual(['canceled', [2, 'hold:2:undo', 1, 'hold:1:undo']]);
});

describe('checkReplay reports', () => {
  test('a repeated name, unless a patch gives new runs keys', async () => {
    const run = await oldRun([step('pay'), step('pay', 2), asleep('rest')]);
    const pays =
      (isFixed: boolean): Handler =>
      async (ctx, { effect }) => {
        for (const id of [1, 2])
          await ctx.step('pay', effect, { key: isFixed && (await ctx.patched('keys', { key: 'all' })) ? id : undefined });
        await ctx.sleep('rest', '1m');
      };
    expect(await run.check(pays(false))).toEqual([expect.stringMatching(/In a new run, the worker would refuse the step 'pay'.*key/)]);
    expect(await run.check(pays(true))).toEqual([]);
  });

  test('a second wait after Promise.race', async () => {
    const run = await oldRun([abandoned, sleep('late'), { ...abandoned, name: 'at last' }]);
    expect(await run.check(waitsAgain)).toEqual([expect.stringMatching(/In a new run.*the wait 'at last'.*ctx.race/)]);
  });

  test('a removed step whose undo the run may need', async () => {
    const run = await oldRun([announced, held(1), sleep('rest'), asleep('rest', 2)]);
    const rests: Handler = (ctx) => ctx.sleep('rest', '1m').then(() => ctx.sleep('rest', '1m'));
    expect(await run.check(rests)).toEqual([expect.stringMatching(/the step 'hold', which the handler does not ask for/)]);
  });
});
