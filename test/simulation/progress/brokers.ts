/** Whole brokers without faults, for the processes of applications. */
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { RecordReader } from '../../../broker/src/shell/partition/replica/partition.ts';
import { FIRST_POSITION } from '../../../broker/src/shell/partition/replica/raft/raft-entries.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { createSimNetwork } from '../../../broker/src/shell/platform/simulated/sim-network.ts';
import type { SimGrpc } from '../fleet/sim-grpc.ts';
import { SimProcess, type Surroundings } from '../fleet/sim-process.ts';
import { StrayCommands } from '../fleet/stray-commands.ts';
import { times } from './plan.ts';

const START_MS = 5_000;
const READ_RECORDS_MAX = 10_000;

/** By partition number. */
export type Logs = ReadonlyMap<number, RecordReader>;

/** The addresses are those of their gateways. */
export async function startBrokers(
  size: { readonly brokers: number; readonly partitions: number },
  grpc: SimGrpc,
  random: Random,
  tell: Surroundings['tell'],
): Promise<{ readonly addresses: readonly string[]; readonly logs: Logs }> {
  const { scheduler } = grpc.lines;
  const hosts = times(size.brokers, (nodeId) => `broker${nodeId}`);
  const network = createSimNetwork(scheduler, random);
  const around = { grpc, network, random, strays: new StrayCommands(random), syncMs: () => random.integer(3), tell };
  const flags = {
    clusterSize: String(hosts.length),
    replicationFactor: '1',
    partitions: String(size.partitions),
    ...(hosts.length > 1 && { contactPoints: hosts.map((host) => `${host}:2`) }),
  };
  const brokers = hosts.map((host, nodeId) => new SimProcess('broker', host, () => ({ ...flags, nodeId: String(nodeId) }), around));
  for (const broker of brokers) broker.start();
  await scheduler.runFor(START_MS);
  const leaders = brokers.flatMap((broker) => broker.leaders);
  const logs = new Map(leaders.map(({ partition }) => [partition.number, partition.readRecords(FIRST_POSITION)]));
  if (logs.size < size.partitions) throw new TypeError(`Expected a leader of each partition after ${START_MS} ms`);
  return { addresses: brokers.map(({ address }) => address), logs };
}

/** Passes on the records since the last call. */
export async function readLogs(logs: Logs, note: (partition: number, record: AnyRecord) => void): Promise<void> {
  for (const [partition, log] of logs)
    for (let records = await log.next(READ_RECORDS_MAX); records.length > 0; records = await log.next(READ_RECORDS_MAX))
      for (const record of records) note(partition, record);
}
