/** Tests the leader's side of a transfer. replica.test.ts has transfers that work. */
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import type { StateStore } from '../../store/state-store.ts';
import { SnapshotSender } from './snapshot-transfer.ts';

/** A request for the first piece of the snapshot at an index. */
function firstPieceOf(index: number): Uint8Array {
  const bytes = Buffer.alloc(12);
  bytes.writeBigUInt64LE(BigInt(index), 0);
  return bytes;
}

/** A sender that has offered a snapshot to replica 2. `open`: the copies of the store that are not closed. */
function openSender() {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const open = new Set<object>();
  const copy = async () => {
    const one = {
      chunks: Readable.from([new Uint8Array(1)]),
      close: () => new Promise<void>((resolve) => void scheduler.at(scheduler.elapsedMs() + 5, resolve)).then(() => void open.delete(one)),
    };
    open.add(one);
    return one;
  };
  const store = { copy } as unknown as StateStore;
  const sender = new SnapshotSender({ timers: createSimTimers(scheduler), store: () => store, ended: () => undefined });
  sender.offered(2, 10);
  return { scheduler, sender, open };
}

test('a request that comes again while an earlier copy is closed opens no further one', async () => {
  const { scheduler, sender, open } = openSender();
  await sender.piece(2, firstPieceOf(10));
  const pieces = [sender.piece(2, firstPieceOf(20)), sender.piece(2, firstPieceOf(20))];
  await scheduler.runFor(20);
  expect(await Promise.all(pieces)).toEqual([new Uint8Array(1), new Uint8Array(1)]);
  expect(open.size).toBe(1);
  const closed = sender.close();
  await scheduler.runFor(20);
  await closed;
  expect(open.size).toBe(0);
});
