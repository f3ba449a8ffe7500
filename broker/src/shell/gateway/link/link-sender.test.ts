/** The queues for the partitions of other clusters. */
import { expect, test } from 'vitest';
import { partitionNumber } from '../../../core/protocol/key.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { status } from '../../../core/protocol/status.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { clusterEntry, clusterList, fleet } from '../../../core/protocol/values/fleet.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { refuse } from '../service/refusal.ts';
import { decodeCommands } from './link-codec.ts';
import { FREE_BATCHES, FULL_COMMANDS, PAUSE_MS_MAX } from './link-pace.ts';
import { LinkSender } from './link-sender.ts';

function setUp() {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const world = { entry: clusterEntry.complete({ id: 1, identity: 'b' }), down: new Set([1]), keys: [] as number[], calls: 0, returns: 0 };
  const platform = createSimPlatform(scheduler, createSeededRandom(2));
  let busyMs = 0;
  const sender = new LinkSender({
    platform: { ...platform, usage: () => ({ busyMs, heapShare: 0 }) },
    log: { info: () => undefined, warn: () => undefined, error: () => undefined },
    fleet: () => fleet.codec.complete({ list: clusterList.complete({ clusters: [world.entry] }) }),
    async carry(_entry, { partitionId }, bytes) {
      world.calls++;
      if (world.down.has(partitionId)) return refuse(status.UNAVAILABLE, 'no leader');
      world.keys.push(...(decodeCommands(bytes) as AnyCommand[]).map(({ key }) => key));
      return undefined;
    },
    returned: () => world.returns++,
  });
  const send = (partitionId: number, key: number, variables = '{}'): void =>
    sender.send(partitionNumber(1, partitionId), {
      valueType: 'SIGNAL',
      intent: 'BROADCAST',
      key,
      value: valueTypes.SIGNAL.codec.complete({ variables }),
    });
  /** Sends commands for partition 2 at a distance in milliseconds, while the thread works for a share of the time. Returns the calls. */
  const load = async (busyShare: number, count: number, distanceMs: number, command = subscription('CREATE')): Promise<number> => {
    const before = world.calls;
    for (let sent = 0; sent < count; sent++) {
      sender.send(partitionNumber(1, 2), command);
      await scheduler.runFor(distanceMs);
      busyMs += busyShare * distanceMs;
    }
    return world.calls - before;
  };
  return { scheduler, world, sender, send, load };
}

function subscription(intent: 'CREATE' | 'CORRELATE', interrupting = true): AnyCommand {
  return { valueType: 'MESSAGE_SUBSCRIPTION', intent, key: -1, value: valueTypes.MESSAGE_SUBSCRIPTION.codec.complete({ interrupting }) };
}

function offer(number: number): AnyCommand {
  const value = valueTypes.PROCESS_MESSAGE_SUBSCRIPTION.codec.complete({ offer: number });
  return { valueType: 'PROCESS_MESSAGE_SUBSCRIPTION', intent: 'CORRELATE', key: -1, value };
}

test('a partition without a leader delays no other, and gets its commands in order after a short time', async () => {
  const { scheduler, world, send } = setUp();
  for (const key of [1, 2, 3, 4]) send(1 + (key % 2), key);
  await scheduler.runFor(2_000);
  expect(world.keys).toEqual([1, 3]);
  world.down.clear();
  await scheduler.runFor(1_000);
  expect(world).toMatchObject({ keys: [1, 3, 2, 4], returns: 0 });
});

test('the queue is bounded by size and age, and the return after a loss is told once', async () => {
  const { scheduler, world, sender, send } = setUp();
  for (let key = 0; key < 20; key++) send(1, key, 'x'.repeat(1024 * 1024));
  expect(sender.status()).toMatchObject([{ clusterId: 1, dropped: 4 }]);
  await scheduler.runFor(30_000);
  expect(sender.status()).toMatchObject([{ dropped: 20, queuedBytes: 0 }]);
  expect(world.calls).toBeLessThan(40);
  world.down.clear();
  await scheduler.runFor(5_000);
  expect(world).toMatchObject({ keys: [], returns: 1 });
});

test('a cluster that is declared lost gets no further call', async () => {
  const { scheduler, world, sender, send } = setUp();
  send(1, 1);
  await scheduler.runFor(0);
  world.entry = { ...world.entry, state: 'lost' };
  await scheduler.runFor(5_000);
  expect([world.calls, sender.status()]).toMatchObject([1, [{ dropped: 1, queuedBytes: 0 }]]);
});

test('the commands of message waits share batches only while the broker is busy', async () => {
  const { scheduler, world, load } = setUp();
  expect(await load(0.6, 100, 10)).toBe(100);
  await load(1, 100, 10);
  for (const command of [subscription('CREATE'), subscription('CORRELATE'), offer(1)])
    expect(await load(1, 100, 10, command)).toBe(1_000 / PAUSE_MS_MAX);
  await scheduler.runFor(PAUSE_MS_MAX);
  expect(world.keys).toHaveLength(500);
  await load(0.3, 50, 10);
  expect(await load(0.3, 100, 10)).toBe(100);
});

test('a busy broker sends at once: a full batch, the few commands of a single wait, and all that is no single wait', async () => {
  const { scheduler, world, send, load } = setUp();
  await load(1, 100, 10);
  expect(await load(1, 10 * FULL_COMMANDS, 1)).toBe(10);
  for (const command of [subscription('CORRELATE', false), offer(2)]) expect(await load(1, 10, 1, command)).toBe(10);
  expect(await load(1, 1, 1)).toBe(0);
  send(2, 7);
  await scheduler.runFor(0);
  expect(world.keys.slice(-2)).toEqual([-1, 7]);
  await load(1, 1, 1_000);
  expect(await load(1, FREE_BATCHES + 1, 1)).toBe(FREE_BATCHES);
});
