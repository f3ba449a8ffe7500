/** A replica whose disk fails while it copies a snapshot goes on. replica.test.ts has copies that work. */
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimPlatform } from '../../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { type Offer, SnapshotReceiver, type SnapshotReceiverParts } from './snapshot-receiver.ts';

test('an error of the disk ends the copy, and the leader can offer its state again', async () => {
  const random = createSeededRandom(1);
  const scheduler = createSimScheduler(random);
  const platform = createSimPlatform(scheduler, random);
  let tries = 0;
  platform.disk.removeDirectory = () => {
    throw new Error(`EIO ${++tries}`);
  };
  const warnings: string[] = [];
  const log = { info: () => undefined, warn: (_: object, text: string) => void warnings.push(text), error: () => undefined };
  const receiver = new SnapshotReceiver({
    options: { id: 1, directory: '/partition', platform, log },
    replica: { file: { record: { origin: { generation: 0 } } } },
    consensus: { receive: () => undefined, isInstalling: false },
  } as unknown as SnapshotReceiverParts);
  const offer = { from: 1, term: 2, snapshot: { index: 3 } } as Offer;
  for (const count of [1, 2]) {
    receiver.offered(offer);
    await scheduler.runFor(1);
    expect(warnings).toHaveLength(count);
    expect(warnings.at(-1)).toContain(`EIO ${count}`);
  }
  await receiver.close();
});
