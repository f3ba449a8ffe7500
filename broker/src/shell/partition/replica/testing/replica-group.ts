/** The replicas of one partition on simulated machines, with a network that a test can interrupt. */

import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import type { Packet } from '../../../../core/raft/types.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimDisk, type SimDisk } from '../../../platform/simulated/sim-disk.ts';
import { createSimPlatform, type SimPlatform } from '../../../platform/simulated/sim-platform.ts';
import { createSimScheduler, type SimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import type { ClusterTime, OpenedPartition } from '../open-options.ts';
import { openPartition } from '../open-partition.ts';
import type { Partition } from '../partition.ts';
import { nodeIdOf, replicaIdOf } from '../raft/replica-id.ts';
import type { Replicate } from '../state/log-and-state.ts';
import { SimStores } from './sim-stores.ts';

type Running = Extract<OpenedPartition, { partition: Partition }>;

/** Small segments, so that followers that are far behind need a snapshot soon. */
const SEGMENT_BYTES = 16 * 1024;
/** Virtual time that a packet needs, in milliseconds. */
const DELAY_MS = 1;

interface Machine {
  disk: SimDisk;
  stores: SimStores;
  platform: SimPlatform | undefined;
  running: Running | undefined;
  /** How often the disk was replaced. */
  disks: number;
  /** Counts the starts. Packets to an earlier process are lost. */
  life: number;
}

/** A group of replicas, numbered from 1. */
export class ReplicaGroup {
  readonly scheduler: SimScheduler;
  /** What the replicas have logged, with their number. */
  readonly messages: string[] = [];
  /** What the replicas have told about their roles, with their number. */
  readonly roles: string[] = [];
  /** For the replicas that start from now on. With 0, they keep little more than the newest segment. */
  keptLogBytes = 0;
  /** Number of partitions in the cluster. The group has the first. */
  partitionCount = 1;
  /** The build of each machine from its next start on. Empty: the replicas know of no builds. */
  readonly builds = new Map<number, string>();
  /** How each machine sees the clocks, from its next start on. */
  timeOf: ((id: number, clock: ClusterTime['clock']) => ClusterTime) | undefined;
  /** What the replicas have sent to other partitions. */
  readonly sent: AnyCommand[] = [];
  /** The build with which each machine was last started. */
  readonly #announced = new Map<number, string>();
  readonly #machines = new Map<number, Machine>();
  readonly #seed: number;
  readonly #replicate: Replicate | undefined;
  readonly #firstMembers: readonly number[];
  #isCut: (from: number, to: number) => boolean = () => false;

  /**
   * `spares`: further machines that are no members at first. `replicate`: injects a bug into the replication, to prove that a test's checks
   * find it.
   */
  constructor(size: number, spares = 0, seed = 1, replicate?: Replicate) {
    this.#replicate = replicate;
    this.#seed = seed;
    this.scheduler = createSimScheduler(createSeededRandom(seed));
    this.#firstMembers = Array.from({ length: size }, (_, index) => index + 1);
    for (let id = 1; id <= size + spares; id++) {
      const disk = createSimDisk({ scheduler: this.scheduler });
      this.#machines.set(id, {
        disk,
        stores: new SimStores(),
        platform: undefined,
        running: undefined,
        disks: 0,
        life: 0,
      });
    }
  }

  get ids(): readonly number[] {
    return [...this.#machines.keys()];
  }

  /** Starts the process of a replica. */
  async start(id: number): Promise<void> {
    const machine = this.#machine(id);
    const life = ++machine.life;
    const random = createSeededRandom(this.#seed * 1000 + id * 100 + life);
    const { stores, disk } = machine;
    const platform = createSimPlatform(this.scheduler, random, { foundDisk: stores.withDisk(disk) });
    machine.platform = platform;
    const log = (text: string) => this.messages.push(`${Math.round(this.scheduler.elapsedMs())} ${id}: ${text}`);
    const own = this.builds.get(id);
    if (own !== undefined) this.#announced.set(id, own);
    const opening = openPartition(
      {
        id: 1,
        number: 1,
        clusterId: 0,
        firstPartitionCount: this.partitionCount,
        directory: '/partition',
        platform,
        timeZone: 'UTC',
        segmentBytes: SEGMENT_BYTES,
        waitingInMemoryMax: 0,
        send: (_, command) => void this.sent.push(command),
        replica: {
          id: this.replicaId(id),
          firstMembers: this.#firstMembers.includes(id) && machine.disks === 0 ? this.#firstMembers : [],
          // A process that was killed sends nothing more, although its promises go on.
          send: (to, packet) => (machine.life === life ? this.#send(id, nodeIdOf(to) + 1, packet) : undefined),
          hasFailed: (other) => this.#machine(nodeIdOf(other) + 1).running?.partition.status().health === 'dead',
          keptLogBytes: this.keptLogBytes,
          ...(own !== undefined && { builds: { own, of: (nodeId) => this.#announced.get(nodeId + 1) } }),
          ...(this.timeOf && { time: this.timeOf(id, platform.clock) }),
          askForSnapshot: (from, request) => this.#ask(id, nodeIdOf(from) + 1, request),
        },
        roleChanged: () => this.roles.push(`${id}: ${machine.running?.partition.status().role}`),
        metrics: {},
        log: { info: (_, text) => log(text), warn: (_, text) => log(text), error: (_, text) => log(text) },
      },
      (folder) => stores.open(folder),
      this.#replicate,
    );
    let opened: OpenedPartition | undefined;
    void opening.then((result) => {
      opened = result;
    });
    while (opened === undefined) await this.scheduler.runFor(1);
    if (isProblem(opened)) throw new Error(opened.problem);
    machine.running = opened;
  }

  /** Ends a process at once. Its disk keeps what was synced. */
  kill(id: number, areOthersTold = true): void {
    const machine = this.#machine(id);
    machine.platform?.timers.kill();
    machine.running = undefined;
    machine.life++;
    machine.disk = machine.disk.crash({ kind: 'none' });
    machine.stores = machine.stores.crash(() => 0);
    if (areOthersTold) for (const other of this.#machines.values()) other.running?.replicaEnded(this.replicaId(id));
  }

  /** The disk of a replica, until its process is killed. */
  disk(id: number): SimDisk {
    return this.#machine(id).disk;
  }

  /** Takes a snapshot of the machine of a replica. Returns a function that sets the machine back to it while it is down. */
  snapshot(id: number): () => void {
    const machine = this.#machine(id);
    const copy = { disk: machine.disk.crash({ kind: 'all' }), stores: machine.stores.crash((unflushed) => unflushed) };
    return () => void Object.assign(machine, copy);
  }

  /** Replaces the disk of a replica by an empty one. */
  replaceDisk(id: number): void {
    const machine = this.#machine(id);
    machine.disks++;
    machine.disk = createSimDisk({ scheduler: this.scheduler });
    machine.stores = new SimStores();
  }

  /** Interrupts the network between replicas. */
  cut(isCut: (from: number, to: number) => boolean): void {
    this.#isCut = isCut;
  }

  partition(id: number): Partition {
    return this.running(id).partition;
  }

  /** Number of a machine's replica in the group. */
  replicaId(id: number): number {
    return replicaIdOf(id - 1, this.#machine(id).disks);
  }

  running(id: number): Running {
    const { running } = this.#machine(id);
    if (running === undefined) throw new Error(`Expected replica ${id} to run`);
    return running;
  }

  /** The replicas that lead, as they see it. */
  leaders(): number[] {
    return this.ids.filter((id) => this.#machine(id).running?.partition.status().role === 'leader');
  }

  /** Lets virtual time pass until a replica leads, and returns it. */
  async leader(among: readonly number[] = this.ids, waitMs = 10_000): Promise<number> {
    for (let waited = 0; waited < waitMs; waited += 5) {
      const leader = this.leaders().find((id) => among.includes(id));
      if (leader !== undefined) return leader;
      await this.scheduler.runFor(5);
    }
    throw new Error(`Expected a leader within ${waitMs} ms, but there was none:\n${this.messages.join('\n')}`);
  }

  /** Lets virtual time pass until a promise has settled. */
  async settled<T>(promise: Promise<T>, waitMs = 10_000): Promise<T> {
    let isDone = false;
    const done = promise.finally(() => {
      isDone = true;
    });
    for (let waited = 0; !isDone && waited < waitMs; waited++) await this.scheduler.runFor(1);
    if (!isDone) throw new Error(`Expected a result within ${waitMs} ms`);
    return done;
  }

  #machine(id: number): Machine {
    const machine = this.#machines.get(id);
    if (machine === undefined) throw new Error(`Expected a replica, but there is no number ${id}`);
    return machine;
  }

  async #ask(from: number, to: number, request: Uint8Array): Promise<Uint8Array | Problem> {
    await new Promise<void>((resolve) => void this.scheduler.at(this.scheduler.elapsedMs() + DELAY_MS, resolve));
    const { running } = this.#machine(to);
    if (running === undefined || this.#isCut(from, to)) return { problem: `replica ${to} does not answer` };
    return running.snapshotPiece(this.replicaId(from), request);
  }

  #send(from: number, to: number, packet: Packet): void {
    const { life } = this.#machine(to);
    if (this.#isCut(from, to)) return;
    this.scheduler.at(this.scheduler.elapsedMs() + DELAY_MS, () => {
      const machine = this.#machine(to);
      if (machine.life === life && !this.#isCut(from, to)) machine.running?.receivePacket(packet);
    });
  }
}
