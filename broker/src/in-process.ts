/**
 * A broker for test kits. It runs in the process of the test, keeps everything in memory and has a
 * clock that the test moves.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Broker, startBrokerWith } from './app/broker.ts';
import { resolveConfig } from './app/config/config.ts';
import { loggedOutcomes } from './app/parts/logged-outcomes.ts';
import { type PartitionState, type Restraints, restraintsOf } from './app/restraints.ts';
import { isProblem } from './core/protocol/problem.ts';
import { recordJson, recordOrigin } from './core/protocol/record-json.ts';
import type { LogRetentions } from './shell/partition/replica/log-retentions.ts';
import type { OpenedPartition, OpenPartitionOptions } from './shell/partition/replica/open-options.ts';
import { openPartition } from './shell/partition/replica/open-partition.ts';
import type { JobDemand, JobSubscription, RecordReader } from './shell/partition/replica/partition.ts';
import { MemoryStore } from './shell/partition/store/memory-store.ts';
import { systemPlatform } from './shell/platform/platform.ts';
import { createSimDisk } from './shell/platform/simulated/sim-disk.ts';
import { brokerVersion } from './shell/platform/version.ts';

export type { Restraints };

/** An open demand for jobs: a worker's poll or subscription at one partition. */
export interface OpenDemand {
  readonly type: string;
  readonly worker: string;
  readonly tenantIds: readonly string[];
  /** Number of jobs that it accepts now. */
  readonly credits: number;
}

/** One record in the JSON format of exporters. */
export interface RecordLine {
  readonly partitionId: number;
  readonly position: number;
  readonly json: string;
}

/** A broker in the process of the test. */
export interface InProcessBroker {
  /** `host:port` of the gateway. */
  readonly address: string;
  /** `host:port` of the management server. */
  readonly managementAddress: string;
  /** `host:port` of the REST API. */
  readonly restAddress: string;
  /** All open demands for jobs. */
  demands(): readonly OpenDemand[];
  /** The jobs and timers that suspensions and job limits block now. */
  restraints(): Restraints;
  /**
   * Returns the records that were committed since the last call, in log order for each partition. They include the
   * events of all commands that were answered before this call, unless a partition commits nothing for a second, as after its failure.
   */
  read(): Promise<readonly RecordLine[]>;
  /**
   * Resolves when there are new records, when a demand was opened or closed, or when the signal
   * aborts. A change since the last call of `demands` counts too, once, so a caller may await something between the two.
   */
  more(signal: AbortSignal): Promise<void>;
  /** Whether all commands are processed and all records have been read. */
  settled(): boolean;
  stop(): Promise<void>;
}

/** Options of the broker. */
export interface InProcessOptions {
  /** Number of partitions. Default 1. */
  readonly partitions?: number;
  /**
   * Time zone, as IANA name. Default UTC, so that a test gives the same result on every machine.
   */
  readonly timeZone?: string;
  /**
   * Keeps a history for searches, in a temporary folder that `stop` removes. It has all that `read` has returned, however far
   * the clock moves. Default false.
   */
  readonly history?: boolean;
}

/** Size of a segment of the log in memory, in bytes. */
const SEGMENT_BYTES = 1024 * 1024;
/** Most bytes of log that a partition retains because `read` has not returned them yet. */
const UNREAD_BYTES_MAX = 256 * SEGMENT_BYTES;
/** Most records that are read at once. */
const READ_RECORDS = 1_000;
/** Longest wait for the events of answered commands, in milliseconds. A partition that has failed never commits them. */
const COMMIT_MS_MAX = 1_000;
/** Longest wait for the history, in milliseconds. The first one includes the start of its threads. */
const HISTORY_MS_MAX = 60_000;

/** Starts a broker on free ports of the loopback interface. Rejects with `StartError`. */
export async function startInProcessBroker(options: InProcessOptions = {}): Promise<InProcessBroker> {
  if (options.history !== true) return await startInMemory(options, '/in-memory');
  // SQLite cannot use the simulated disk.
  const folder = mkdtempSync(join(tmpdir(), 'millrace-history-'));
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  try {
    const broker = await startInMemory(options, folder);
    return { ...broker, stop: () => broker.stop().finally(remove) };
  } catch (error) {
    remove();
    throw error;
  }
}

async function startInMemory({ partitions = 1, timeZone = 'UTC', history }: InProcessOptions, dataDir: string): Promise<InProcessBroker> {
  const config = resolveConfig({
    flags: {
      dataDir,
      port: '0',
      managementPort: '0',
      restPort: '0',
      partitions: String(partitions),
      clock: 'controlled',
      timeZone,
      ...(history === true ? { readModel: 'sqlite', keep: '36500d' } : { readModel: 'off' }),
    },
    environment: {},
    file: undefined,
  });
  const demands = new Demands();
  const states: (() => PartitionState)[] = [];
  const retentions = new Map<number, Pick<LogRetentions, 'add'>>();
  const broker = await startBrokerWith(loggedOutcomes, config, {
    platform: { ...systemPlatform, disk: createSimDisk() },
    openPartition: async (options: OpenPartitionOptions) => {
      const inMemory = { ...options, segmentBytes: SEGMENT_BYTES };
      const opened = await openPartition(inMemory, () => Promise.resolve({ store: new MemoryStore() }));
      if (!isProblem(opened)) states.push(() => ({ id: options.id, number: options.number, state: opened.state() }));
      if (!isProblem(opened)) retentions.set(options.id, opened.retentions);
      return observed(opened, demands);
    },
  });
  return inProcess(broker, demands, retentions, () => restraintsOf(states.map((state) => state())));
}

/** The open demands for jobs. Tells its listeners when they change. */
class Demands {
  readonly open = new Set<() => OpenDemand>();
  readonly #listeners = new Set<() => void>();
  /** Whether the last result of `list` is still right. Undefined: `list` was not called since the last wait began. */
  #listed: 'current' | 'outdated' | undefined;

  list(): OpenDemand[] {
    this.#listed = 'current';
    return [...this.open].map((demand) => demand());
  }

  changed(): void {
    this.#listed &&= 'outdated';
    for (const listener of [...this.#listeners]) listener();
  }

  /** Resolves with the next change, or when the signal aborts. At once if the last list has missed a change. */
  change(signal: AbortSignal): Promise<void> {
    const isMissed = this.#listed === 'outdated';
    this.#listed = undefined;
    if (isMissed) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        this.#listeners.delete(done);
        signal.removeEventListener('abort', done);
        resolve();
      };
      this.#listeners.add(done);
      signal.addEventListener('abort', done);
    });
  }
}

function inProcess(
  broker: Broker,
  demands: Demands,
  retentions: ReadonlyMap<number, Pick<LogRetentions, 'add'>>,
  restraints: () => Restraints,
): InProcessBroker {
  const feeds = broker.partitions.map((partition) => ({
    partition,
    reader: partition.readRecords(0),
    origin: recordOrigin(0, partition.id, brokerVersion),
    command: 0,
  }));
  for (const { partition, reader } of feeds)
    retentions
      .get(partition.id)
      ?.add('test', { neededAfter: () => reader.nextPosition - 1, bytesMax: UNREAD_BYTES_MAX, breaksOnPurge: true });
  return {
    address: broker.gatewayAddress,
    managementAddress: broker.managementAddress,
    restAddress: broker.restAddress,
    demands: () => demands.list(),
    restraints,
    async read() {
      const lines: RecordLine[] = [];
      for (const feed of feeds) {
        const { lastPosition } = feed.partition.status();
        await readFeed(feed, lines);
        if (feed.reader.nextPosition > lastPosition) continue;
        // A command is answered before its events are committed. They come with the next commit.
        await feed.reader.more(AbortSignal.timeout(COMMIT_MS_MAX));
        await readFeed(feed, lines);
      }
      if (lines.length > 0) await untilInHistory(broker, feeds);
      return lines;
    },
    more: (signal) =>
      waitForChange(
        feeds.map(({ reader }) => reader),
        demands,
        signal,
      ),
    settled: () =>
      feeds.every(({ partition, reader, command }) => {
        const { lastPosition, processedPosition, inbox } = partition.status();
        return inbox.commands === 0 && reader.nextPosition > lastPosition && processedPosition >= command;
      }),
    async stop() {
      for (const { reader } of feeds) reader.close();
      await broker.stop();
    },
  };
}

/** The records of one partition. */
interface Feed {
  readonly partition: { readonly id: number; readonly number: number };
  readonly reader: RecordReader;
  readonly origin: ReturnType<typeof recordOrigin>;
  /** Position of the last command that was read. */
  command: number;
}

/** Waits until the history, if there is one, has the records that were read. */
async function untilInHistory({ readModel }: Broker, feeds: readonly Feed[]): Promise<void> {
  if (readModel === undefined) return;
  const after = feeds.map(({ partition, reader }) => ({
    partitionId: partition.number,
    position: BigInt(Math.max(0, reader.nextPosition - 1)),
  }));
  const answer = await readModel.search('processDefinitions', { page: { limit: 0 } }, { after, timeoutMs: HISTORY_MS_MAX });
  if (isProblem(answer)) throw new Error(`Expected the history of the test broker to follow its log, but: ${answer.problem}`);
}

/** Adds the committed records that were not read yet. */
async function readFeed(feed: Feed, lines: RecordLine[]): Promise<void> {
  for (;;) {
    const records = await feed.reader.next(READ_RECORDS);
    if (records.length === 0) return;
    for (const record of records) {
      if (record.recordType === 'COMMAND') feed.command = record.position;
      lines.push({ partitionId: feed.partition.id, position: record.position, json: recordJson(record, feed.origin) });
    }
  }
}

/** Waits until a reader has records, a demand has changed or the signal aborts. */
async function waitForChange(readers: readonly RecordReader[], demands: Demands, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  const done = new AbortController();
  const end = (): void => done.abort();
  // A listener keeps a signal of `AbortSignal.timeout` from being collected before it fires.
  signal.addEventListener('abort', end);
  await Promise.race([...readers.map((reader) => reader.more(done.signal)), demands.change(done.signal)]);
  signal.removeEventListener('abort', end);
  end();
}

/** Wraps a partition, so that its open demands for jobs are known. */
function observed(opened: OpenedPartition, demands: Demands): OpenedPartition {
  if (isProblem(opened)) return opened;
  const { partition } = opened;
  return {
    ...opened,
    partition: {
      id: partition.id,
      number: partition.number,
      get isFull() {
        return partition.isFull;
      },
      submit: (command, options) => partition.submit(command, options),
      readRecords: (position) => partition.readRecords(position),
      status: () => partition.status(),
      refreshStatus: () => partition.refreshStatus(),
      stateHash: () => partition.stateHash(),
      ...(partition.referencedObjects && { referencedObjects: partition.referencedObjects.bind(partition) }),
      ...(partition.activity && { activity: partition.activity.bind(partition) }),
      onJobsCanceled: (listener) => partition.onJobsCanceled?.(listener) ?? (() => undefined),
      openJobDemand: (subscription) => observedDemand(subscription, partition.openJobDemand(subscription), demands),
    },
  };
}

function observedDemand(subscription: JobSubscription, demand: JobDemand, demands: Demands): JobDemand {
  const { type, worker, tenantIds } = subscription;
  const describe = (): OpenDemand => ({ type, worker, tenantIds, credits: demand.openCredits });
  demands.open.add(describe);
  demands.changed();
  return {
    request: (count) => demand.request(count),
    firstDelivery: () => demand.firstDelivery(),
    get openCredits() {
      return demand.openCredits;
    },
    async close() {
      demands.open.delete(describe);
      demands.changed();
      await demand.close();
    },
  };
}
