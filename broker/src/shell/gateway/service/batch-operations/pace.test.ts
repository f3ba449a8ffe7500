/** The speed of the runner against a simulated partition, by simulated time. */

import { expect, test } from 'vitest';
import { BatchOperations } from '../../../../core/engine/state/batch-operations.ts';
import { Residency } from '../../../../core/engine/state/residency.ts';
import { UndoLog } from '../../../../core/engine/state/undo-log.ts';
import { status } from '../../../../core/protocol/status.ts';
import { batchOperation } from '../../../../core/protocol/values/batch-operation.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimPlatform } from '../../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { refuse } from '../requests/refusal.ts';
import { BatchRunner } from './batch-runner.ts';

/** Runs an endless operation on a partition that needs `commandMs` for each command. */
function start(plan: object, commandMs: number) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const { clock, timers } = createSimPlatform(scheduler, createSeededRandom(2));
  const operations = new BatchOperations(new UndoLog(), new Residency());
  operations.create(1, batchOperation.codec.complete({ state: 'ACTIVE', plan: JSON.stringify(plan) }), 1);
  operations.addItems(
    1,
    Array.from({ length: 1_000 }, (_, place) => ({ place, itemKey: 1n, processInstanceKey: 1n, error: '', jobKey: -1n })),
  );
  const partition = { isFull: false, commands: 0, freeAtMs: 0, longestQueueMs: 0 };
  const submit = ({ name }: { readonly name: string }, _request: unknown, call: { answer(response: object): void }): void => {
    if (name !== 'RecordBatchOperation') partition.commands++;
    if (partition.isFull) return call.answer(refuse(status.RESOURCE_EXHAUSTED, 'full'));
    partition.freeAtMs = Math.max(partition.freeAtMs, clock.monotonicMs()) + commandMs;
    const queueMs = partition.freeAtMs - clock.monotonicMs();
    partition.longestQueueMs = Math.max(partition.longestQueueMs, queueMs);
    timers.schedule(queueMs, () => call.answer({}));
  };
  const gateway = { clock, timers, router: { deploymentNumber: 1 }, submit } as unknown as GatewayContext;
  new BatchRunner({ gateway, operations: () => operations, whenLoaded: async (read) => read() });
  /** Items per second, once the pace has settled. */
  const rate = async (): Promise<number> => {
    await scheduler.runFor(4_000);
    partition.commands = 0;
    await scheduler.runFor(4_000);
    return partition.commands / 4;
  };
  return { partition, rate };
}

test('a repair uses the room of a partition, keeps its queue short, and backs off while it refuses', async () => {
  const { partition, rate } = start({}, 1);
  expect(await rate()).toBeGreaterThan(900);
  expect(partition.longestQueueMs).toBeLessThan(200);
  partition.isFull = true;
  expect(await rate()).toBeLessThan(60);
  partition.isFull = false;
  expect(await rate()).toBeGreaterThan(900);
});

test.each([1, 7, 300])('a repair keeps a rate of %i', async (rate) => {
  expect((await start({ rate }, 1).rate()) / rate).toBeCloseTo(1, 1);
});
