/** Tests that the loop of a partition lets others work, also when each commit ends at once. */
import { expect, test } from 'vitest';
import { isProblem } from '../../core/protocol/problem.ts';
import type { AnyCommand } from '../../core/protocol/record.ts';
import { valueTypes } from '../../core/protocol/value-types.ts';
import { Pieces } from '../platform/event-loop.ts';
import { createSeededRandom } from '../platform/random.ts';
import { systemTimers } from '../platform/timers.ts';
import { MemoryStore } from '../store/memory-store.ts';
import { LogClock } from './log-clock.ts';
import { PartitionLoop } from './partition-loop.ts';
import { Requests } from './requests.ts';
import { StateMachine } from './state-machine.ts';

const config = {
  partitionId: 1,
  partition: 1,
  firstPartitionCount: 1,
  deploymentPartition: 1,
  followUpsMax: 99,
  messageBytesMax: 4 * 1024 * 1024,
  callDepthMax: 100,
};
const signal: AnyCommand = {
  valueType: 'SIGNAL',
  intent: 'BROADCAST',
  key: -1,
  value: valueTypes.SIGNAL.codec.complete({ signalName: 'go' }),
};

test('many small batches in a row are not one piece of work', async () => {
  const machine = await StateMachine.load(config, new MemoryStore());
  if (isProblem(machine)) throw new Error(machine.problem);
  // Each batch takes a millisecond, and brings the command for the next one.
  let batches = 0;
  const clock = { nowMs: () => 0, monotonicMs: () => batches };
  const append = (): undefined => {
    if (++batches < 1000) loop.submitInternal(signal);
  };
  const loop: PartitionLoop = new PartitionLoop(
    {
      engine: machine.engine,
      pages: machine.pages,
      replication: { batchBytes: 1024 * 1024, isAwaited: false, announceSilence: () => {}, append, commit: async () => undefined },
      clock: new LogClock(clock, 0, () => {}),
      random: createSeededRandom(1),
      timers: systemTimers,
      pieces: new Pieces(clock),
      metrics: {},
      requests: new Requests(),
      diskRefusal: () => undefined,
      execute: () => {},
      activateExpected: () => {},
      eventsCommitted: () => false,
      failed: (reason) => expect.unreachable(reason),
    },
    0,
    0,
  );
  const seenByOthers = new Promise((resolve) => setImmediate(() => resolve(batches)));
  loop.submitInternal(signal);
  expect(await seenByOthers).toBeLessThan(50);
  await expect.poll(() => batches, { timeout: 30_000 }).toBeGreaterThanOrEqual(1000);
  await loop.close();
});
