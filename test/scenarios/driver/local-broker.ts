/**
 * A whole broker in this thread: partitions in memory, the handlers of the gateway, and a clock
 * that the test moves.
 */

import type { GatewayClient } from '@millrace/proto/gateway';
import type { State } from '../../../broker/src/core/engine/state/state.ts';
import { LEVELS } from '../../../broker/src/core/protocol/levels.ts';
import type { AnyCommand } from '../../../broker/src/core/protocol/record.ts';
import { recordJson } from '../../../broker/src/core/protocol/record-json.ts';
import type { ClusterView } from '../../../broker/src/shell/gateway/service/context/gateway-context.ts';
import { createGatewayContext } from '../../../broker/src/shell/gateway/service/create-context.ts';
import { PartitionList } from '../../../broker/src/shell/partition/replica/partition-list.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { createSimClock } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { createSimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../broker/src/shell/platform/simulated/sim-timers.ts';
import type { OwnClient } from '../../conformance/runner/gateway.ts';
import type { LogRecord } from '../../conformance/runner/record.ts';
import { type CheckedEngine, createCheckedEngine, type Tamper } from './checked-engine.ts';
import { leftovers } from './leftovers.ts';
import { localCommands, localGateway } from './local-client.ts';
import { type MemoryPartition, openMemoryPartition } from './memory-partition.ts';

/**
 * Most commands in one step, as in a partition and in Zeebe 8.6. Further ones become steps of their
 * own.
 */
const FOLLOW_UPS_MAX = 99;
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
const CALL_DEPTH_MAX = 20_000;
/** The clock moves by this much at once, and by at most this much in all, until an answer comes. */
const ANSWER_STEP_MS = 1_000;
const ANSWER_WAIT_MS = 20_000;

/** Settings of a broker in this thread. */
export interface LocalBrokerOptions {
  /** Default 1; at most 3, as keys of later ones do not fit into a JSON number. */
  readonly partitions?: number;
  /**
   * Follow-up commands in one step. Default as in production; with 0 every one of them is a step of
   * its own, processed as late as possible.
   */
  readonly followUpsMax?: number;
  /** How long a command takes to another partition. Default 0. Milliseconds. */
  readonly linkMs?: number;
  /** Commands between partitions arrive in the order in which they were sent. Default: the seed decides. */
  readonly isOrdered?: boolean;
  /**
   * Restarts the engine between any two steps: what no record holds is forgotten. Default false.
   */
  readonly restarts?: boolean;
  /** Pages out all process instances after each step. Default false. */
  readonly pagedOut?: boolean;
  /** Decides what happens at the same instant. Default 1. */
  readonly seed?: number;
  /** Plants a bug in what replay sees. */
  readonly tamper?: Tamper;
  /** Plants a row that no event put there. */
  readonly plant?: (state: State) => void;
}

/** A broker in this thread. */
export interface LocalBroker {
  readonly client: GatewayClient;
  readonly own: OwnClient;
  readonly partitions: readonly MemoryPartition[];
  readonly engines: readonly CheckedEngine[];
  /**
   * Processes everything that can happen without moving the clock. Returns the events since the
   * last call.
   */
  settle(): Promise<readonly LogRecord[]>;
  /** Moves the clock. Milliseconds. */
  wait(ms: number): Promise<void>;
  /** Waits for an answer, and moves the clock if it does not come at once. */
  answered<T>(outcome: Promise<T>): Promise<T>;
  /** Returns all errors so far, and the rows that remain although all instances have ended. */
  faults(): readonly string[];
  leftovers(except?: ReadonlySet<string>): readonly string[];
}

export function openLocalBroker(options: LocalBrokerOptions = {}): LocalBroker {
  const { partitions: count = 1, followUpsMax = FOLLOW_UPS_MAX, linkMs = 0, seed = 1 } = options;
  const scheduler = createSimScheduler(createSeededRandom(seed));
  const random = createSeededRandom(seed);
  const clock = createSimClock(scheduler);
  const timers = createSimTimers(scheduler);
  const engines = Array.from({ length: count }, (_, index) => {
    const config = { partitionId: index + 1, partition: index + 1, firstPartitionCount: count, deploymentPartition: 1, followUpsMax };
    return createCheckedEngine({ ...config, messageBytesMax: MESSAGE_BYTES_MAX, callDepthMax: CALL_DEPTH_MAX }, options);
  });
  for (const { engine } of engines) options.plant?.(engine.state);
  // One after the other: time that two move at once would go back.
  let moving: Promise<void> = Promise.resolve();
  const advance = (ms: number): Promise<void> => {
    moving = moving.then(() => scheduler.runFor(ms));
    return moving;
  };
  const underWay: (() => void)[] = [];
  const send = (partitionId: number, command: AnyCommand): void => {
    const deliver = (): void => partitions[partitionId - 1]?.receive(command);
    if (options.isOrdered === true) underWay.push(deliver);
    timers.schedule(linkMs, () => (underWay.shift() ?? deliver)());
  };
  const partitions: readonly MemoryPartition[] = engines.map(({ engine }) => openMemoryPartition({ engine, clock, timers, random, send }));
  const parts = {
    cluster: cluster(count),
    partitions: new PartitionList(partitions),
    firstPartitionCount: count,
    clock,
    timers,
    random,
  };
  const context = createGatewayContext({ ...parts, shutdownGraceMs: 0 }, new AbortController().signal);
  return {
    client: localGateway(context),
    own: localCommands(context),
    partitions,
    engines,
    async settle() {
      await advance(0);
      return partitions.flatMap((partition) =>
        partition
          .take()
          .filter(({ recordType }) => recordType === 'EVENT')
          .map((record) => readable(partition, record)),
      );
    },
    wait: advance,
    answered: (outcome) => answered(advance, outcome),
    faults: () => [
      ...engines.flatMap(({ faults }) => faults),
      ...partitions.map((partition) => partition.failure()).filter((failure) => failure !== ''),
    ],
    leftovers: (except) =>
      engines.flatMap(({ engine }) =>
        leftovers(engine.state, except).map(
          ({ table, rows, example }) => `partition ${engine.config.partitionId} has ${rows} rows in ${table}: ${example}`,
        ),
      ),
  };
}

async function answered<T>(advance: (ms: number) => Promise<void>, outcome: Promise<T>): Promise<T> {
  let isThere = false;
  const noted = outcome.finally(() => {
    isThere = true;
  });
  await advance(0);
  for (let waitedMs = 0; !isThere && waitedMs < ANSWER_WAIT_MS; waitedMs += ANSWER_STEP_MS) await advance(ANSWER_STEP_MS);
  if (!isThere) throw new Error(`Expected an answer within ${ANSWER_WAIT_MS} ms, but there was none`);
  return noted;
}

function readable(partition: MemoryPartition, record: Parameters<typeof recordJson>[0]): LogRecord {
  const origin = { partition: partition.number, deploymentPartition: 1, partitionId: partition.id, brokerVersion: 'test' };
  return JSON.parse(recordJson(record, origin)) as LogRecord;
}

function cluster(partitionCount: number): ClusterView {
  const addPartitions: ClusterView['addPartitions'] = async () => ({ problem: 'the partitions of a scenario are fixed', isGoingOn: false });
  const facts = { clusterId: 0, nodeId: 0, clusterSize: 1, partitionCount, replicationFactor: 1, version: '0.1.0' };
  return {
    ...facts,
    brokers: () => [],
    askBrokers: () => Promise.resolve([]),
    messageMove: async () => undefined,
    restAddress: () => '',
    addPartitions,
    upgrade: { level: LEVELS.max, builds: () => [], learn: () => {} },
  };
}
