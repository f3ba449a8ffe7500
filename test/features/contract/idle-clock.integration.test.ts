/** The clock of a broker as the test kits of other languages move it: the broker itself waits until the workers are idle. */
import { status } from '@grpc/grpc-js';
import { type Client, createClient } from '@millrace/client';
import { CommandsService, type IdleWait } from '@millrace/proto/v1/commands';
import { worker } from '@millrace/worker';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type InProcessBroker, startInProcessBroker } from '../../../broker/src/in-process.ts';
import { silentLogger } from '../../../workers/src/telemetry/log.ts';
import { until } from '../cluster/until.ts';
import { grpcCalls } from './wire-calls.ts';

const DAY_MS = 86_400_000n;
let broker: InProcessBroker;
let client: Client;

beforeAll(async () => {
  broker = await startInProcessBroker({ partitions: 2 });
  client = createClient({ address: broker.address, env: {}, deadline: '1m' });
});
afterAll(async () => {
  await client.close();
  await broker.stop();
});

function advance(durationMs: bigint, wait: Partial<IdleWait> = {}): Promise<{ timeMs: bigint }> {
  return grpcCalls(broker.address)(CommandsService.advanceClock, { durationMs, whenIdle: { timeoutMs: 50_000n, ...wait } });
}

const newWorker = () => worker({ address: broker.address, log: silentLogger });

test.each(['running', 'pinned'])('a %s clock stops at each sleep, also for a worker that connects late', async (type) => {
  if (type === 'pinned') await client.pinClock({ time: Number((await advance(0n)).timeMs + DAY_MS) });
  const weeks: number[] = [];
  await client.enqueue(type, {});
  const advanced = advance(14n * DAY_MS, { awaitedJobTypes: [type] });
  const running = newWorker()
    .task(type, async (_job, ctx) => {
      for (const week of [1, 2, 3]) {
        await ctx.sleep(`wait ${week}`, '7d');
        await ctx.step(`remind ${week}`, () => weeks.push(week));
      }
    })
    .run();
  onTestFinished(async () => void (await running.drain()));
  await advanced;
  expect(weeks).toEqual([1, 2]);
  await advance(7n * DAY_MS);
  expect(weeks).toEqual([1, 2, 3]);
});

test('a handler that hangs is named and keeps the clock, unless its type is ignored', async () => {
  const { timeMs } = await client.pinClock({ time: Number((await advance(0n)).timeMs + DAY_MS) });
  let release: (() => void) | undefined;
  const running = newWorker()
    .task('hangs', () => new Promise<void>((resolve) => (release = resolve)))
    .run();
  onTestFinished(async () => {
    release?.();
    await running.drain();
  });
  await client.enqueue('hangs', {});
  await until(() => release !== undefined);
  await expect(advance(DAY_MS, { timeoutMs: 50n })).rejects.toMatchObject({
    code: status.FAILED_PRECONDITION,
    details: expect.stringContaining("'hangs' is worked on by"),
  });
  expect(await advance(5n, { ignoredJobTypes: ['hangs'] })).toMatchObject({ timeMs: BigInt(timeMs + 5) });
});

test('a job without a worker keeps the clock only if its type is awaited', async () => {
  await client.enqueue('unserved', {});
  await expect(advance(1n, { timeoutMs: 50n, awaitedJobTypes: ['unserved'] })).rejects.toThrow("'unserved' waits for a worker");
  await advance(1n);
});

test('a negative duration or timeout is refused', async () => {
  await expect(advance(-1n)).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
  await expect(advance(1n, { timeoutMs: -1n })).rejects.toThrow('timeout_ms');
});
