/** How the operations of several tenants divide the steps of the runner. */

import { expect, test } from 'vitest';
import { BatchOperations } from '../../../../core/engine/state/batch-operations.ts';
import { Residency } from '../../../../core/engine/state/residency.ts';
import { UndoLog } from '../../../../core/engine/state/undo-log.ts';
import { batchOperation } from '../../../../core/protocol/values/batch-operation.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { BatchRunner } from './batch-runner.ts';

/** Runs an endless operation for each entry of `tenantIds`, and returns how many items each has got. */
async function itemsAfter(steps: number, tenantIds: readonly string[]): Promise<number[]> {
  const operations = new BatchOperations(new UndoLog(), new Residency());
  const items = Array.from({ length: 100 }, (_, place) => ({ place, itemKey: 1n, processInstanceKey: 1n, error: '', jobKey: -1n }));
  for (const [key, tenantId] of tenantIds.entries()) {
    operations.create(key, batchOperation.codec.complete({ state: 'ACTIVE', tenantId, startedBy: String(key) }), 1);
    operations.addItems(key, items);
  }
  const actors: unknown[] = [];
  const due: (() => void)[] = [];
  const gateway = {
    clock: { nowMs: () => 0, monotonicMs: () => 0 },
    timers: { schedule: (_ms: number, run: () => void) => due.push(run) },
    router: { deploymentNumber: 1 },
    submit(_rpc: unknown, _request: unknown, call: { readonly actor?: string; answer(response: object): void }) {
      actors.push(call.actor);
      call.answer({});
    },
  } as unknown as GatewayContext;
  new BatchRunner({ gateway, operations: () => operations, whenLoaded: async (read) => read() });
  for (let step = 0; step < steps; step++) {
    for (const run of due.splice(0)) run();
    await new Promise(setImmediate);
  }
  return tenantIds.map((_, key) => actors.filter((actor) => actor === String(key)).length);
}

const times = <T>(length: number, value: T): T[] => Array.from({ length }, () => value);

test('of one tenant, ten operations run and the others wait', async () => {
  expect(await itemsAfter(2, times(11, 'south'))).toEqual([...times(10, 4), 0]);
});

test('a tenant gets half of a step, however many operations another one has', async () => {
  expect(await itemsAfter(1, [...times(11, 'south'), 'north'])).toEqual([...times(10, 1), 0, 12]);
});

test('more tenants than fit into a step take turns', async () => {
  expect(await itemsAfter(3, 'abcdefghijklmno'.split(''))).toEqual(times(15, 4));
});
