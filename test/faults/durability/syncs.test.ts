/** Tests when a partition syncs its log and deletes it, on a simulated disk. */
import { expect, test } from 'vitest';
import { valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import type { JobSubscription } from '../../../broker/src/shell/partition/replica/partition.ts';
import type { SimDisk } from '../../../broker/src/shell/platform/simulated/sim-disk.ts';
import { completeCommand, createCommand, deployCommand, newRemains, SimulatedPartition } from './simulated-partition.ts';

const INSTANCES = 5;
/** Enough for the log of all instances: a new segment needs a sync of its own. */
const SEGMENT_BYTES = 256 * 1024;

test('an instance that runs alone takes one sync for its creation and one for its job', async () => {
  let syncs = 0;
  const countSyncs: SimDisk['plan'] = ({ kind, path }) => {
    if (kind === 'sync' && path.endsWith('.log')) syncs++;
    return null;
  };
  const partition = await SimulatedPartition.open(newRemains(), {}, countSyncs, { segmentBytes: SEGMENT_BYTES });
  await partition.submit(deployCommand);
  let done: () => void = () => {};
  const complete = async (key: number) => {
    await partition.partition.submit(completeCommand({ key: String(key), instanceKey: '', label: 0 }));
    done();
  };
  const deliver: JobSubscription['deliver'] = (jobs) => {
    for (const { key } of jobs) void complete(key);
    return true;
  };
  const subscription = { type: 'work', worker: 'w', timeoutMs: 60_000, fetchVariables: [], tenantIds: [], deliver };
  partition.partition.openJobDemand(subscription).request(INSTANCES * 2);
  const runOne = (label: number) => {
    const completed = new Promise<void>((resolve) => {
      done = resolve;
    });
    return partition.all<unknown>([partition.partition.submit(createCommand(label, 1)), completed]);
  };
  // The partition learns from the first one that the process begins with a job.
  await runOne(0);
  await partition.pass(100);
  syncs = 0;
  for (let label = 1; label <= INSTANCES; label++) await runOne(label);
  expect(syncs).toBe(INSTANCES * 2);
  // The last events have no command to wait for.
  await partition.pass(100);
  expect(syncs).toBe(INSTANCES * 2 + 1);
});

test('a log that grows fast is deleted without a wait for the next snapshot', { timeout: 60_000 }, async () => {
  const MIB = 1024 * 1024;
  const partition = await SimulatedPartition.open(newRemains(), {}, undefined, { segmentBytes: 16 * MIB });
  const value = valueTypes.SIGNAL.codec.complete({ signalName: 'go', variables: JSON.stringify({ text: 'x'.repeat(2 * MIB) }) });
  // The command and its event have the variables, so these are 160 MiB.
  for (let index = 0; index < 40; index++) await partition.submit({ valueType: 'SIGNAL', intent: 'BROADCAST', key: -1, value });
  await partition.pass(100);
  const { firstPosition, lastPosition } = partition.partition.status();
  expect(firstPosition).toBeGreaterThan(lastPosition / 2);
});
