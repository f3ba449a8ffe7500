/** Staying handlers lend their slots. */
import { expect, test } from 'vitest';
import type { JobGateway } from '../connection/gateway.ts';
import type { WorkerOptions } from '../options.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { pause } from '../time/timing.ts';

interface Plan {
  readonly rounds: number;
  readonly sleepMs: number;
  readonly workMs: number;
}

function start(options: WorkerOptions, task: { readonly max?: number; readonly weight?: number } = {}) {
  const { timing, gateway, declare } = setUpWorker({ steps: {}, jobStream: true, push: true, leases: true }, options);
  const seen = { calls: 0, working: 0, workingMax: 0, staying: 0, stayingMax: 0, ended: [] as number[] };
  const write = (gateway.writeJournal as NonNullable<JobGateway['writeJournal']>).bind(gateway);
  // The gateway in memory parks at once. A broker holds its answer.
  gateway.writeJournal = async (request, limits) => {
    if (request.stayMs) {
      const { nextDueInMs = 0 } = await write({ ...request, park: false }, limits);
      seen.stayingMax = Math.max(seen.stayingMax, ++seen.staying);
      await pause(timing, Math.min(nextDueInMs, request.stayMs));
      seen.staying -= 1;
    }
    return write(request, limits);
  };
  const work = async (workMs: number) => {
    seen.workingMax = Math.max(seen.workingMax, ++seen.working);
    await pause(timing, workMs);
    seen.working -= 1;
  };
  const running = declare()
    .task<Plan>('a', task, async ({ variables: { rounds, sleepMs, workMs } }, ctx) => {
      if (rounds === 0) await work(workMs);
      else seen.calls += 1;
      for (let key = 0; key < 16 && rounds > 0; key++) await ctx.step('fill', () => key, { key });
      for (let key = 0; key < rounds; key++) {
        await ctx.sleep('rest', sleepMs);
        await ctx.step('work', () => work(workMs), { key });
      }
      seen.ended.push(rounds);
    })
    .run();
  const add = (plan: Partial<Plan>) => gateway.add('a', { variablesJson: JSON.stringify({ rounds: 0, sleepMs: 100, workMs: 1, ...plan }) });
  return { timing, seen, running, add, commands: () => gateway.commands.map(({ command }) => command) };
}

test.each([10, 100])('a loop with sleeps of %i ms stays in the only slot, and lets another job run', async (sleepMs) => {
  const { timing, seen, add } = start({ max: 1 });
  add({ rounds: 40, sleepMs });
  add({ workMs: 500 });
  await timing.advance(10_000);
  expect(seen).toMatchObject({ calls: 1, workingMax: 1, ended: [0, 40] });
});

test.each([
  [{ max: 2, source: 'poll' }, {}],
  [{ max: 2, source: 'push' }, {}],
  [{ max: 2 }, {}],
  [{ max: 9 }, { max: 2 }],
  [{ max: 5 }, { weight: 2 }],
] as const)('two jobs run at once during and after stays: %j, %j', async (options, task) => {
  const { timing, seen, running, add } = start(options, task);
  for (let n = 0; n < 24; n++) add({ rounds: 2, sleepMs: 1_000 + 60 * n, workMs: 37 * n });
  await timing.advance(60_000);
  expect([seen.ended.length, seen.workingMax, seen.stayingMax, running.metrics().held]).toEqual([24, 2, 16, 0]);
  for (let n = 0; n < 5; n++) add({ workMs: 5_000 });
  await timing.advance(1_000);
  expect([seen.working, running.metrics().held, running.metrics().requested]).toEqual([2, 'weight' in task ? 4 : 2, 0]);
});

test.each([
  ['a handler whose slot stays taken', 1, 70, 2],
  ['a job that has come for a lent credit', 5_000, 200, 1],
])('%s is given back with its retries', async (_name, workMs, secondAtMs, calls) => {
  const { timing, seen, add, commands } = start({ max: 1 });
  add({ rounds: 1, workMs });
  await timing.advance(secondAtMs);
  add({ workMs: 5_000 });
  await timing.advance(20_000);
  expect(commands()).toMatchObject([{ kind: 'giveBack', retries: 3 }, { kind: 'complete' }, { kind: 'complete' }]);
  expect(seen).toMatchObject({ calls, workingMax: 1 });
});

test('a drain gives back a handler that waits for its slot', async () => {
  const { timing, running, add, commands } = start({ max: 1 });
  add({ rounds: 1 });
  add({ workMs: 1_000 });
  await timing.advance(500);
  expect([await closed(running.drain(), timing), ...commands()]).toMatchObject([
    { clean: true },
    { kind: 'giveBack' },
    { kind: 'complete' },
  ]);
});
