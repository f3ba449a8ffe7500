/** Simulated brokers with an archive, their clients and their faults. */
import { brotliCompressSync, constants } from 'node:zlib';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import type { ArchiveStore } from '../../../broker/src/shell/downstream/archive/stores/archive-store.ts';
import { SimArchiveStore } from '../../../broker/src/shell/downstream/archive/testing/sim-store.ts';
import type { ArchiverParts, ArchiveSettings } from '../../../broker/src/shell/downstream/archive/writing/archiver-parts.ts';
import { PartitionArchiver } from '../../../broker/src/shell/downstream/archive/writing/partition-archiver.ts';
import { Takeover } from '../../../broker/src/shell/downstream/archive/writing/takeover.ts';
import type { Partition } from '../../../broker/src/shell/partition/replica/partition.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { createSimTimers } from '../../../broker/src/shell/platform/simulated/sim-timers.ts';
import { SimBrokers } from '../world/sim-brokers.ts';
import { JOB_TYPE, MODEL } from './models.ts';
import { Past } from './past.ts';

const BROKERS = 3;
/** Virtual milliseconds: the longest time between two acts of the clients, and the lease of a job. */
const STEP_MS_MAX = 80;
const LEASE_MS = 2_000;
/** Longest time for which a killed broker is down, and for which a call of the store takes. In milliseconds. */
const DOWN_MS_MAX = 1_500;
const STORE_DELAY_MS_MAX = 700;

type Running = NonNullable<ReturnType<SimBrokers['process']>>;

/** What a seed draws. */
export interface Knobs {
  readonly partitions: number;
  /** How much the clocks differ at most, in milliseconds. */
  readonly skewMs: number;
  /** Shares of the steps in which a broker is killed or hands over, and of the calls of the store that fail or are slow. */
  readonly crashShare: number;
  readonly storeFaultShare: number;
  /** Share of the instances that need several steps of the engine. */
  readonly wideShare: number;
  readonly addsPartition: boolean;
  /** Whether the operator starts a restored copy with the archive of the cluster before each real restore. */
  readonly rehearses: boolean;
  readonly settings: ArchiveSettings;
}

export class Site {
  readonly cluster: SimBrokers;
  readonly store: SimArchiveStore;
  /** Brokers that run with a disk of a former timeline. */
  readonly formerNodes = new Set<number>();
  /** That of the timeline that runs. */
  past = new Past();
  commands = 0;
  crashes = 0;
  /** Whether brokers and the store fail. */
  hasFaults = false;
  readonly #random: Random;
  readonly #knobs: Knobs;
  readonly #archived = new WeakSet<object>();
  /** Brokers that are down, and when they start again. */
  readonly #down = new Map<number, number>();
  #label = 0;

  constructor(random: Random, knobs: Knobs) {
    this.#random = random;
    this.#knobs = knobs;
    const { partitions, skewMs, storeFaultShare } = knobs;
    const syncMs = (): number => random.integer(4);
    this.cluster = new SimBrokers(random.uint32(), {
      brokers: BROKERS,
      gateways: 0,
      partitions,
      replicationFactor: 3,
      syncMs,
      areClocksWrong: false,
    });
    this.cluster.network.faults.delayMs = () => 1 + random.integer(10);
    for (const node of this.cluster.nodes) this.cluster.clockOffsets.set(node, random.integer(skewMs + 1));
    this.store = new SimArchiveStore(createSimTimers(this.cluster.scheduler));
    this.store.isMetered = true;
    this.store.fault = () => {
      if (!this.hasFaults || random.fraction() >= storeFaultShare) return undefined;
      return (['refused', 'lostAnswer', { delayMs: random.integer(STORE_DELAY_MS_MAX) }] as const)[random.integer(3)];
    };
  }

  get elapsedMs(): number {
    return this.cluster.scheduler.elapsedMs();
  }

  /** The partitions as a client reaches them through any broker. */
  partitions(): readonly Partition[] {
    const ready = this.cluster.nodes.filter((node) => this.cluster.gateway(node) !== undefined && !this.formerNodes.has(node));
    const node = ready[this.#random.integer(ready.length)];
    return node === undefined ? [] : (this.cluster.process(node)?.member.usable.all ?? []);
  }

  /** Lets a little time pass. */
  async step(stepMsMax = STEP_MS_MAX): Promise<void> {
    for (const [node, untilMs] of this.#down) if (untilMs <= this.elapsedMs && this.#down.delete(node)) this.cluster.start(node);
    if (this.hasFaults && this.#random.fraction() < this.#knobs.crashShare) this.#disturb(this.#random.integer(BROKERS));
    await this.cluster.scheduler.runFor(1 + this.#random.integer(stepMsMax));
    for (const node of this.cluster.nodes) this.#watch(node);
    const fault = this.cluster.story.find((message) => message.includes('FAULT') || message.includes('after a fault'));
    if (fault !== undefined) throw new TypeError(fault);
  }

  /** All brokers end at once. */
  killAll(): void {
    this.#down.clear();
    for (const node of this.cluster.nodes) if (this.cluster.process(node) !== undefined) this.cluster.kill(node);
  }

  deploy(): Promise<AnyRecord | undefined> {
    const value = valueTypes.DEPLOYMENT.codec.complete({ resources: [{ resourceName: 'all.bpmn', resource: Buffer.from(MODEL) }] });
    return this.submit(this.partitions()[0], { valueType: 'DEPLOYMENT', intent: 'CREATE', key: -1, value });
  }

  /** What a resume does in the archive. Resolves with undefined if it is refused. */
  async takeOver(): Promise<true | undefined> {
    const running = this.cluster.process(0);
    return running !== undefined && (await new Takeover(this.#partsOf(0, running)).run()) === undefined ? true : undefined;
  }

  create(): void {
    const bpmnProcessId = this.#random.fraction() < this.#knobs.wideShare ? 'wide' : 'order';
    const variables = JSON.stringify({ label: String(++this.#label) });
    const value = valueTypes.PROCESS_INSTANCE_CREATION.codec.complete({ bpmnProcessId, version: -1, variables });
    void this.submit(this.#anyPartition(), { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATE', key: -1, value });
  }

  /** Takes jobs of one partition, and completes them. */
  async work(partition = this.#anyPartition()): Promise<void> {
    const value = valueTypes.JOB_BATCH.codec.complete({ type: JOB_TYPE, worker: 'w', timeout: LEASE_MS, maxJobsToActivate: 20 });
    const batch = await this.submit(partition, { valueType: 'JOB_BATCH', intent: 'ACTIVATE', key: -1, value });
    for (const key of batch?.valueType === 'JOB_BATCH' ? batch.value.jobKeys : [])
      void this.submit(partition, { valueType: 'JOB', intent: 'COMPLETE', key, value: valueTypes.JOB.codec.initial });
  }

  /** Resolves with the event that answers; never if the broker dies. */
  async submit(partition: Partition | undefined, command: AnyCommand): Promise<AnyRecord | undefined> {
    const { past } = this;
    this.commands++;
    const answer = await partition?.submit(command);
    if (partition === undefined || answer?.kind !== 'record' || answer.record.recordType !== 'EVENT') return undefined;
    past.answered.push({ partitionId: partition.id, position: answer.record.sourcePosition, atMs: this.elapsedMs });
    return answer.record;
  }

  #anyPartition(): Partition | undefined {
    const all = this.partitions();
    return all[this.#random.integer(all.length)];
  }

  #disturb(node: number): void {
    const running = this.cluster.process(node);
    if (running === undefined || this.#down.size > 0) return;
    if (this.#random.integer(2) === 0) {
      for (const replica of running.member.replicas.byId.values()) void replica.handOver();
      return;
    }
    this.crashes++;
    this.cluster.kill(node);
    this.#down.set(node, this.elapsedMs + this.#random.integer(DOWN_MS_MAX));
  }

  /** Gives the new replicas of a broker an archiver, and reads what they have committed. */
  #watch(node: number): void {
    const running = this.cluster.process(node);
    if (running === undefined || this.formerNodes.has(node)) return;
    const { replicas } = running.member;
    for (const [id, replica] of replicas.byId) {
      this.past.follow(id, replica.committedLog);
      if (this.#archived.has(replica)) continue;
      this.#archived.add(replica);
      // It runs on the timers of its process, and ends with them.
      void new PartitionArchiver(this.#partsOf(node, running), replica);
    }
  }

  #partsOf(node: number, running: Running): ArchiverParts {
    const tell = (_facts: object, text: string): void => this.cluster.tell(node, text);
    return {
      platform: running.platform,
      store: this.#storeOf(() => this.cluster.process(node)?.platform === running.platform),
      settings: this.#knobs.settings,
      compress: async (content) => brotliCompressSync(content, { params: { [constants.BROTLI_PARAM_QUALITY]: 0 } }),
      log: { info: tell, warn: tell, error: tell },
      clusterId: 0,
      firstPartitionCount: this.#knobs.partitions,
      build: 'simulated',
      identity: () => running.member.replicas.folder?.provenance.identity,
    };
  }

  /** The promises of a killed process go on, but must not reach the store. */
  #storeOf(isAlive: () => boolean): ArchiveStore {
    const { store } = this;
    const never = new Promise<never>(() => undefined);
    return {
      location: store.location,
      isMetered: store.isMetered,
      put: (key, content) => (isAlive() ? store.put(key, content) : never),
      delete: (keys) => (isAlive() ? store.delete(keys) : never),
      get: (key) => (isAlive() ? store.get(key) : never),
      list: (folder, after) => store.list(folder, after),
      folders: (folder) => store.folders(folder),
      close: () => undefined,
    };
  }
}
