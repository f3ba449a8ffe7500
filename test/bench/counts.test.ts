/**
 * Counts what a process instance with one task needs. The counts do not depend on the speed of the machine, so
 * a change that needs a quarter more fails here. If that is intended, `REWRITE=1` writes the new counts to
 * counts.json, and the commit says why.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test, vi } from 'vitest';
import { Engine } from '../../broker/src/core/engine/engine.ts';
import type { AnyCommand, AnyRecord } from '../../broker/src/core/protocol/record.ts';
import type { JobSubscription } from '../../broker/src/shell/partition/replica/partition.ts';
import { completeCommand, createCommand, deployCommand, newRemains, SimulatedPartition } from '../faults/durability/simulated-partition.ts';

/** A count may be larger than the accepted one by this factor. */
const GROWTH_MAX = 1.25;
const COUNTS = new URL('./counts.json', import.meta.url);
const ROUNDS = 20;
/** Has the whole log: a new segment needs writes and syncs of its own. */
const SEGMENT_BYTES = 4 * 1024 * 1024;
/** Instances that wait while their memory is measured. */
const WAITING = 20_000;

type Counts = Readonly<Record<string, number>>;

test('an instance with one task needs no more than before', async () => {
  const counts: Record<string, Counts> = {
    'one at a time': await countsOf(1),
    '64 at a time': await countsOf(64),
    waiting: { heapBytes: heapBytesOfWaiting() },
  };
  if (process.env['REWRITE'] === '1') writeFileSync(COUNTS, `${JSON.stringify(counts, null, 2)}\n`);
  const accepted = JSON.parse(readFileSync(COUNTS, 'utf8')) as Record<string, Counts>;
  const grown = Object.entries(accepted).flatMap(([load, limits]) =>
    Object.entries(limits)
      .filter(([name, limit]) => !((counts[load]?.[name] ?? Number.NaN) <= limit * GROWTH_MAX))
      .map(([name, limit]) => `${load}, ${name}: ${counts[load]?.[name]}, accepted ${limit}`),
  );
  expect(grown).toEqual([]);
});

/** Runs instances on a simulated machine, so many at a time. */
async function countsOf(inFlight: number): Promise<Counts> {
  /** Where each write begins. Its length says little, because it ends with zeros that the next one overwrites. */
  let offsets: number[] = [];
  let syncs = 0;
  const partition = await SimulatedPartition.open(
    newRemains(),
    {},
    ({ kind, path, offset }) => {
      if (path.endsWith('.log') && kind === 'write') offsets.push(offset);
      if (path.endsWith('.log') && kind === 'sync') syncs++;
      return null;
    },
    { segmentBytes: SEGMENT_BYTES },
  );
  await partition.submit(deployCommand);
  let completed = 0;
  const deliver: JobSubscription['deliver'] = (jobs) => {
    for (const { key } of jobs)
      void partition.partition
        .submit(completeCommand({ key: String(key), instanceKey: '', label: 0 }), { exempt: true })
        .then(() => completed++);
    return true;
  };
  const subscription = { type: 'work', worker: 'w', timeoutMs: 60_000, fetchVariables: [], tenantIds: [], deliver };
  partition.partition.openJobDemand(subscription).request((ROUNDS + 1) * inFlight);
  const round = async (label: number): Promise<void> => {
    await partition.all(Array.from({ length: inFlight }, () => partition.partition.submit(createCommand(label, 1))));
    while (completed < (label + 1) * inFlight) await partition.pass(1);
  };
  // The partition learns from the first ones that the process begins with a job.
  await round(0);
  await partition.pass(100);
  const wakeUps = vi.spyOn(partition.platform.timers, 'schedule');
  offsets = [];
  syncs = 0;
  for (let label = 1; label <= ROUNDS; label++) await round(label);
  const instances = ROUNDS * inFlight;
  const waits = { syncs: syncs / instances, wakeUps: wakeUps.mock.calls.length / instances };
  // This writes the last events, behind all that was written so far.
  await partition.close();
  const counts = { logBytes: ((offsets.at(-1) ?? Number.NaN) - (offsets[0] ?? Number.NaN)) / instances, ...waits };
  return Object.fromEntries(Object.entries(counts).map(([name, count]) => [name, Number(count.toPrecision(3))]));
}

/** Returns the memory of an instance that waits at its task, as long as it is in memory. */
function heapBytesOfWaiting(): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const limits = { followUpsMax: 99, messageBytesMax: 4 * 1024 * 1024, callDepthMax: 1000 };
  const engine = new Engine({ partitionId: 1, partition: 1, firstPartitionCount: 1, deploymentPartition: 1, ...limits });
  const run = (command: AnyCommand): void => {
    const record = { ...command, position: 0, sourcePosition: -1, timestampMs: 1_800_000_000_000, recordType: 'COMMAND' };
    engine.process({ ...record, operationReference: -1, requestId: 0, randomBytes: new Uint8Array(16) } as unknown as AnyRecord);
  };
  run(deployCommand);
  run(createCommand(0, 1));
  collect();
  const before = process.memoryUsage().heapUsed;
  for (let label = 1; label <= WAITING; label++) run(createCommand(label, 1));
  collect();
  const bytes = (process.memoryUsage().heapUsed - before) / WAITING;
  expect(engine.state.jobs.queue.count('<default>', 'work')).toBe(WAITING + 1);
  return Number(bytes.toPrecision(2));
}
