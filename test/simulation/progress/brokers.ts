/** Whole brokers for the processes of applications. */
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { Partition, RecordReader } from '../../../broker/src/shell/partition/replica/partition.ts';
import { FIRST_POSITION } from '../../../broker/src/shell/partition/replica/raft/raft-entries.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { createSimNetwork } from '../../../broker/src/shell/platform/simulated/sim-network.ts';
import type { SimGrpc } from '../fleet/sim-grpc.ts';
import { SimProcess, type Surroundings } from '../fleet/sim-process.ts';
import { StrayCommands } from '../fleet/stray-commands.ts';
import { times } from './plan.ts';

const START_MS = 5_000;
const READ_RECORDS_MAX = 10_000;

interface Log {
  readonly partition: Partition;
  readonly reader: RecordReader;
}

export class Brokers {
  readonly processes: readonly SimProcess[];
  readonly #partitionCount: number;
  readonly #grpc: SimGrpc;
  /** By partition number. */
  readonly #logs = new Map<number, Log>();

  constructor(size: { readonly brokers: number; readonly partitions: number }, grpc: SimGrpc, random: Random, tell: Surroundings['tell']) {
    const hosts = times(size.brokers, (nodeId) => `broker${nodeId}`);
    const network = createSimNetwork(grpc.lines.scheduler, random);
    const around = { grpc, network, random, strays: new StrayCommands(random), syncMs: () => random.integer(3), tell };
    const flags = {
      clusterSize: String(hosts.length),
      replicationFactor: '1',
      partitions: String(size.partitions),
      ...(hosts.length > 1 && { contactPoints: hosts.map((host) => `${host}:2`) }),
    };
    this.processes = hosts.map((host, nodeId) => new SimProcess('broker', host, () => ({ ...flags, nodeId: String(nodeId) }), around));
    this.#partitionCount = size.partitions;
    this.#grpc = grpc;
  }

  /** Resolves with the addresses of their gateways. */
  async start(): Promise<string[]> {
    for (const broker of this.processes) broker.start();
    await this.#grpc.lines.scheduler.runFor(START_MS);
    if (this.processes.flatMap(({ leaders }) => leaders).length < this.#partitionCount)
      throw new TypeError(`Expected a leader of each partition after ${START_MS} ms`);
    return this.processes.map(({ address }) => address);
  }

  /** Passes on the records since the last call, also over a restart. */
  async readLogs(note: (partition: number, record: AnyRecord) => void): Promise<void> {
    for (const { partition } of this.processes.flatMap(({ leaders }) => leaders)) {
      const former = this.#logs.get(partition.number);
      const position = former?.reader.nextPosition ?? FIRST_POSITION;
      const log = former?.partition === partition ? former : { partition, reader: partition.readRecords(position) };
      this.#logs.set(partition.number, log);
      for (let records = await log.reader.next(READ_RECORDS_MAX); records.length > 0; records = await log.reader.next(READ_RECORDS_MAX))
        for (const record of records) note(partition.number, record);
    }
  }
}
