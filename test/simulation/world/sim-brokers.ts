/** The brokers and gateways of a cluster on simulated machines: everything but the servers for clients. */

import { Assembly, type Part } from '../../../broker/src/app/assembly.ts';
import { type Config, resolveConfig } from '../../../broker/src/app/config/config.ts';
import { type DataFolder, openDataFolder } from '../../../broker/src/app/data-folder.ts';
import { joinCluster } from '../../../broker/src/app/parts/member.ts';
import { StartError } from '../../../broker/src/app/start-error.ts';
import type { Build } from '../../../broker/src/core/protocol/levels.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { fakeCluster } from '../../../broker/src/shell/api/testing/fake-gateway.ts';
import type { ClusterMember } from '../../../broker/src/shell/cluster/cluster-member.ts';
import { grpcChannels } from '../../../broker/src/shell/gateway/fleet/grpc-channel.ts';
import type { GatewayContext } from '../../../broker/src/shell/gateway/service/context/gateway-context.ts';
import { createGatewayContext } from '../../../broker/src/shell/gateway/service/create-context.ts';
import { openPartition } from '../../../broker/src/shell/partition/replica/open-partition.ts';
import type { Partition } from '../../../broker/src/shell/partition/replica/partition.ts';
import type { ExportSource } from '../../../broker/src/shell/partition/replica/records/export-source.ts';
import { SimStores } from '../../../broker/src/shell/partition/replica/testing/sim-stores.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { createSharedAbort } from '../../../broker/src/shell/platform/shared-abort.ts';
import { createSimDisk, type SimDisk } from '../../../broker/src/shell/platform/simulated/sim-disk.ts';
import { createSimNetwork, type SimNetwork } from '../../../broker/src/shell/platform/simulated/sim-network.ts';
import { createSimPlatform, type SimPlatform } from '../../../broker/src/shell/platform/simulated/sim-platform.ts';
import { createSimScheduler, type SimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import type { ExportingReplica } from './sim-history.ts';
import { StoreSpace } from './store-space.ts';
import type { Machines } from './world.ts';

/** Small segments, so that logs are deleted and followers that are far behind need a snapshot. */
const SMALL_PARTS = { segmentBytes: 64 * 1024, waitingInMemoryMax: 0 };

/** How much the clocks of two machines can differ at the start, and how much faster one can be than real time. */
const CLOCK_OFFSET_MS_MAX = 5_000;
const CLOCK_DRIFT_MAX = 0.001;
/** Bytes that are left on a full disk. */
const FULL_DISK_BYTES = 16 * 1024;

/** The reason of a broker that has run, and stops because another timeline has replaced its own. */
const SUPERSEDED = 'another timeline has replaced this cluster';

/** One machine, with what its processes have left on the disk. */
interface Machine {
  readonly kind: 'broker' | 'gateway';
  disk: SimDisk;
  isDiskBroken: boolean;
  stores: SimStores;
  storeSpace: StoreSpace;
  /** The state and the log of each replica, by partition id. */
  sources: Map<number, ExportSource>;
  platform: SimPlatform | undefined;
  member: ClusterMember | undefined;
  /** What the calls of clients get. Undefined until the process takes calls. */
  gateway: GatewayContext | undefined;
  /** What waits for an answer of the process. Its death ends that. */
  readonly waiting: Set<() => void>;
}

/** All that a machine has stored. */
export type Volume = Pick<Machine, 'disk' | 'stores'>;

export interface SimBrokersOptions {
  readonly brokers: number;
  /** Gateways without data. */
  readonly gateways: number;
  readonly partitions: number;
  /** Default: 3. */
  readonly replicationFactor?: number;
  /** Duration of a sync of any disk, in milliseconds. */
  readonly syncMs: () => number;
  readonly areClocksWrong?: boolean;
  /** Of each machine. Default: none, and brokers have no budgets. */
  readonly limits?: { readonly heapBytes: number; readonly diskBytes: number } | undefined;
}

export class SimBrokers implements Machines {
  readonly options: Required<SimBrokersOptions>;
  readonly scheduler: SimScheduler;
  readonly network: SimNetwork;
  /** What the brokers have logged, with the time and their node id. */
  readonly story: string[];
  /** By member: how far its clock is off, in milliseconds, and its time zone. Both count from its next start on. */
  readonly clockOffsets = new Map<number, number>();
  readonly timeZones = new Map<number, string>();
  /** By member: its build from its next start on. Default: this one. */
  readonly builds = new Map<number, Build>();
  /** Called with each replica that a running broker has opened. */
  replicaOpened: (node: number, replica: Partition) => void = () => undefined;
  /** Called with each command that a running broker has sent to another partition. */
  commandSent: (node: number, command: AnyCommand) => void = () => undefined;
  /** Whether a command for another partition is lost on its way. */
  losesCommand: (command: AnyCommand) => boolean = () => false;
  /** Whether brokers start with `--reset-log-time on`. */
  resetsLogTime = false;
  /** Further parts of a member. They start when it has joined, before its replicas open. */
  partsOf: (member: number) => readonly Part[] = () => [];
  /** Called when a process refuses to start, or stops for good. Returns whether that is expected; then the member is switched off. */
  refused: (member: number, reason: string) => boolean = () => false;
  /** The history that the gateways query, from their next start on. */
  readModel: GatewayContext['readModel'];
  /** With `limits`: the log of a partition is kept behind this. Default: there is no history that needs it. */
  exportedPosition: (partitionId: number) => number = () => Number.MAX_SAFE_INTEGER;
  /** Members that do not start. */
  readonly switchedOff = new Set<number>();
  readonly #random: Random;
  readonly #name: string;
  readonly #machines: readonly Machine[];

  /** `beside`: another cluster, with which this one shares the time and the story, but no network. */
  constructor(seed: number, options: SimBrokersOptions, beside?: { readonly cluster: Machines; readonly name: string }) {
    this.#random = createSeededRandom(seed);
    this.options = { replicationFactor: 3, areClocksWrong: false, limits: undefined, ...options };
    this.#name = beside === undefined ? '' : `${beside.name}-`;
    this.story = beside?.cluster.story ?? [];
    this.scheduler = beside?.cluster.scheduler ?? createSimScheduler(createSeededRandom(seed + 1));
    this.network = createSimNetwork(this.scheduler, createSeededRandom(seed + 2));
    const kinds = [...Array<'broker'>(options.brokers).fill('broker'), ...Array<'gateway'>(options.gateways).fill('gateway')];
    this.#machines = kinds.map((kind) => this.#newMachine(kind));
  }

  /** Numbers of all members. Those of the brokers come first, and are their node ids. */
  get members(): readonly number[] {
    return this.#machines.map((_, member) => member);
  }

  /** Numbers of the brokers. */
  get nodes(): readonly number[] {
    return this.members.slice(0, this.options.brokers);
  }

  /** The members that take calls. */
  get ready(): readonly number[] {
    return this.members.filter((member) => this.gateway(member) !== undefined);
  }

  /** What the calls of clients get at a member. Undefined while it takes none. */
  gateway(member: number): GatewayContext | undefined {
    return this.#machine(member).gateway;
  }

  /** The process of a member. Undefined while it is down. */
  process(member: number): { readonly member: ClusterMember; readonly platform: SimPlatform } | undefined {
    const { member: running, platform } = this.#machine(member);
    return running && platform && { member: running, platform };
  }

  /** Calls `end` when the process of a member dies. Returns a function that takes that back. */
  onDeath(member: number, end: () => void): () => void {
    const { waiting } = this.#machine(member);
    waiting.add(end);
    return () => void waiting.delete(end);
  }

  /** Resolves with a reason when the process of a member dies. */
  death(member: number): Promise<string> {
    return new Promise((resolve) => void this.onDeath(member, () => resolve('the broker has died')));
  }

  /** Takes a snapshot of the disk of a broker, as a hypervisor does. */
  snapshot(node: number): Volume {
    const { disk, stores } = this.#machine(node);
    return { disk: disk.crash({ kind: 'all' }), stores: stores.crash((unflushed) => unflushed) };
  }

  /** Gives a broker that does not run another disk. */
  mount(node: number, volume: Volume): void {
    Object.assign(this.#machine(node), volume);
  }

  /** Whether messages are still on their way to partitions that were added. */
  async areMessagesMoving(node: number): Promise<boolean> {
    return (await this.#machine(node).member?.additions.messageMove()) !== undefined;
  }

  /** The replicas of a broker. */
  replicas(node: number): readonly Partition[] {
    return this.#machine(node).member?.replicas.partitions ?? [];
  }

  /** The replicas of all brokers, with their logs. */
  get exporting(): readonly ExportingReplica[] {
    return this.nodes.flatMap((node) =>
      this.replicas(node).flatMap((partition) => {
        const source = this.#machine(node).sources.get(partition.id);
        return source === undefined ? [] : { partition, source };
      }),
    );
  }

  /**
   * Adds partitions through a broker, as an operator does. Resolves with the reason if clients cannot use
   * them. Never resolves when the broker dies.
   */
  async addPartitions(node: number, partitionCount: number): Promise<string | undefined> {
    const added = await this.#machine(node).member?.additions.add(partitionCount, false);
    if (added === undefined) return 'the broker does not run';
    return isProblem(added) ? added.problem : undefined;
  }

  /** Gives the lead of all partitions away, as a broker does that is told to stop. Never resolves when the broker dies. */
  async handOver(node: number): Promise<void> {
    await Promise.all([...(this.#machine(node).member?.replicas.byId.values() ?? [])].map((replica) => replica.handOver()));
  }

  /** The state of a partition as events, as its leader has it. Other replicas may be far behind. */
  async state(partitionId: number): Promise<readonly AnyRecord[]> {
    const leads = (partition: Partition): boolean => partition.id === partitionId && partition.status().role === 'leader';
    const leader = this.#machines.find(({ member }) => member?.replicas.partitions.some(leads));
    const source = leader?.sources.get(partitionId);
    if (source === undefined) throw new Error(`Expected a leader of partition ${partitionId}, but there is none`);
    const snapshot = await source.snapshot();
    const records: AnyRecord[] = [];
    for await (const record of snapshot.chunks) records.push(record);
    await snapshot.close();
    return records;
  }

  /** Starts members, also those that were switched off. They become ready while virtual time passes. */
  start(...members: readonly number[]): void {
    for (const member of members) this.switchedOff.delete(member);
    for (const member of members) this.restart(member);
  }

  /** Kills members. They stay down until {@link start}, whatever the faults do. */
  stop(...members: readonly number[]): void {
    for (const member of members) {
      this.tell(member, 'IS STOPPED');
      this.switchedOff.add(member);
      this.kill(member);
    }
  }

  /** What a supervisor does: it starts a member that is neither running nor switched off. */
  restart(member: number): void {
    if (this.switchedOff.has(member) || this.#machine(member).platform !== undefined) return;
    const machine = this.#machine(member);
    const { stores } = machine;
    const platform = createSimPlatform(this.scheduler, createSeededRandom(this.#random.uint32()), {
      foundDisk: stores.withDisk(machine.disk),
      network: this.network.machine(hostOf(member)),
      clock: this.options.areClocksWrong
        ? { offsetMs: this.#random.integer(CLOCK_OFFSET_MS_MAX), drift: this.#random.fraction() * CLOCK_DRIFT_MAX }
        : { offsetMs: this.clockOffsets.get(member) ?? 0 },
    });
    const { limits } = this.options;
    const memoryLimits = limits && (() => ({ heapBytes: limits.heapBytes, containerBytes: Infinity }));
    machine.platform = Object.assign(platform, { build: this.builds.get(member), memoryLimits });
    // A process that was killed while it opened a replica must not add that to those of the next process.
    const sources = new Map<number, ExportSource>();
    machine.sources = sources;
    const isAlive = (): boolean => machine.platform === platform;
    const log = (text: string): void => {
      if (isAlive()) this.tell(member, text);
    };
    const ended = (error: unknown): void => {
      if (!isAlive()) return;
      if (error instanceof StartError && this.refused(member, error.message)) {
        log(`REFUSES: ${error.message}`);
        this.stop(member);
      }
      // A broker whose disk fails cannot start. It is killed soon, and tries again.
      else log(`${machine.isDiskBroken ? 'cannot start' : 'FAULT'}: ${error instanceof Error ? error.stack : String(error)}`);
    };
    const openOnDisk: typeof stores.open = async (folder) => {
      const opened = await stores.open(folder);
      if ('store' in opened && isAlive()) machine.storeSpace.bind(opened.store, folder, () => platform.disk.space('/').freeBytes);
      return opened;
    };
    const assembly = new Assembly({
      config: this.#config(member),
      platform,
      log: { info: (_, text) => log(text), warn: (_, text) => log(text), error: (_, text) => log(text) },
      controlledClock: undefined,
      onSuperseded: () => ended(new StartError(SUPERSEDED)),
      // These brokers are in no fleet, so they open no channel.
      openChannel: grpcChannels(platform.timers),
      openPartition: async (options) => {
        const send: typeof options.send = (to, command) => {
          if (!this.losesCommand(command)) options.send(to, command);
          if (isAlive()) this.commandSent(member, command);
        };
        const paged = {
          ...options,
          send,
          ...(limits === undefined ? SMALL_PARTS : { exportedPosition: () => this.exportedPosition(options.id) }),
        };
        const opened = await openPartition(paged, limits === undefined ? (folder) => stores.open(folder) : openOnDisk);
        if ('exportSource' in opened) sources.set(options.id, opened.exportSource);
        if ('partition' in opened && isAlive()) this.replicaOpened(member, opened.partition);
        return opened;
      },
    });
    this.#open(member, assembly, platform).catch(ended);
  }

  #open(member: number, assembly: Assembly, platform: SimPlatform): Promise<void> {
    const machine = this.#machine(member);
    let joined: ClusterMember;
    const parts: readonly Part[] = [
      async () => {
        if (machine.kind === 'broker') assembly.provide('folder', await this.openFolder(platform, assembly.environment.config));
      },
      async () => void (joined = await joinCluster(assembly, assembly.find('folder'))),
      () => void (machine.member = joined),
      ...this.partsOf(member),
      async () => {
        const problem = await joined.openReplicas();
        if (problem !== undefined) throw new StartError(problem.problem);
      },
      () => void (machine.gateway = this.#gatewayOf(assembly)),
    ];
    // The promises of a process that was killed go on.
    return assembly.start(parts.map((part) => () => (machine.platform === platform ? part(assembly) : undefined)));
  }

  /** Opens the data folder of a broker. Planted bugs replace it. */
  async openFolder(platform: SimPlatform, config: Config): Promise<DataFolder> {
    // Unlike in the product, a single broker is a member of a cluster here, and its folder says so.
    const folder = await openDataFolder(platform, { ...config, clusterSize: Math.max(2, config.clusterSize) }, 'simulated');
    if (isProblem(folder)) throw new StartError(folder.problem);
    return folder;
  }

  /** Ends a process at once. Its disk keeps what was synced, and any part of the rest. */
  kill(member: number): void {
    const machine = this.#machine(member);
    machine.platform?.timers.kill();
    machine.platform = machine.member = machine.gateway = undefined;
    this.network.kill(hostOf(member));
    const kind = (['none', 'all', 'prefix', 'sectors'] as const)[this.#random.integer(4)] ?? 'none';
    machine.disk = machine.disk.crash({ kind, random: this.#random });
    machine.isDiskBroken = false;
    machine.stores = machine.stores.crash((unflushed) => this.#random.integer(unflushed + 1));
    machine.storeSpace.crash();
    for (const end of [...machine.waiting]) end();
    machine.waiting.clear();
  }

  /** Stops a process, as SIGSTOP does. Its connections stay open. */
  pause(member: number): void {
    this.#machine(member).platform?.timers.pause();
    this.network.pause(hostOf(member));
  }

  resume(member: number): void {
    this.#machine(member).platform?.timers.resume();
    this.network.resume(hostOf(member));
  }

  /** From now on, the clock of a machine is off by so many milliseconds. */
  setClock(member: number, offsetMs: number): void {
    this.tell(member, `THE CLOCK IS OFF BY ${offsetMs} MS`);
    this.stepClock(member, offsetMs - (this.clockOffsets.get(member) ?? 0));
    this.clockOffsets.set(member, offsetMs);
  }

  /** Moves the system time of a machine, until its next start. */
  stepClock(member: number, byMs: number): void {
    this.#machine(member).platform?.clock.step(byMs);
  }

  /** Lets all writes and syncs of a disk fail until the process is killed. */
  breakDisk(node: number): void {
    const machine = this.#machine(node);
    machine.isDiskBroken = true;
    machine.disk.plan = ({ kind }) => (kind === 'read' ? null : 'EIO');
  }

  /** Leaves almost no space on a disk, or as much as there was. */
  fillDisk(node: number, isFull: boolean): void {
    const { disk } = this.#machine(node);
    const { freeBytes, totalBytes } = disk.space('/');
    disk.capacityBytes = isFull ? totalBytes - freeBytes + FULL_DISK_BYTES : Number.MAX_SAFE_INTEGER;
  }

  /** Replaces the disk of a broker that does not run by an empty one. */
  replaceDisk(node: number): void {
    Object.assign(this.#machine(node), this.#newMachine('broker'));
  }

  /** Notes what happens to a member. */
  tell(member: number, text: string): void {
    this.story.push(`${Math.round(this.scheduler.elapsedMs())} ${this.#name}${member}: ${text}`);
  }

  #gatewayOf(assembly: Assembly): GatewayContext {
    const { timers, clock, random } = assembly.environment.platform;
    const [cluster, archive] = [assembly.find('clusterView') ?? fakeCluster([]), assembly.find('archive')];
    const options = {
      cluster,
      archive,
      partitions: assembly.get('member').usable,
      firstPartitionCount: this.options.partitions,
      clock,
      timers,
      random,
      readModel: this.readModel,
    };
    return createGatewayContext(options, createSharedAbort().signal);
  }

  #newMachine(kind: Machine['kind']): Machine {
    const { syncMs, limits } = this.options;
    const storeSpace = new StoreSpace();
    const size = limits && { capacityBytes: limits.diskBytes, otherBytes: () => storeSpace.bytes };
    const disk = createSimDisk({ scheduler: this.scheduler, syncMs, ...size });
    return {
      kind,
      disk,
      isDiskBroken: false,
      stores: new SimStores(),
      storeSpace,
      sources: new Map(),
      platform: undefined,
      member: undefined,
      gateway: undefined,
      waiting: new Set(),
    };
  }

  #machine(node: number): Machine {
    const machine = this.#machines[node];
    if (machine === undefined) throw new Error(`Expected a broker, but there is no number ${node}`);
    return machine;
  }

  #config(member: number): Config {
    const { brokers, partitions, replicationFactor } = this.options;
    const contactPoints = this.nodes.map((other) => `${hostOf(other)}:1`);
    const size = { clusterSize: String(brokers), partitions: String(partitions), replicationFactor: String(replicationFactor) };
    const nodeId = String(member < brokers ? member : 0);
    const place = { host: hostOf(member), advertiseHost: hostOf(member), internalPort: '1', nodeId, dataDir: '/data' };
    return resolveConfig({
      flags: {
        ...size,
        ...place,
        contactPoints,
        timeZone: this.timeZones.get(member) ?? 'UTC',
        resetLogTime: this.resetsLogTime ? 'on' : 'off',
        access: 'everybody',
      },
      environment: {},
    });
  }
}

export function hostOf(node: number): string {
  return `m${node}`;
}
