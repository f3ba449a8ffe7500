/** A cluster of broker processes, with the faults that tests cause and the changes that operators make. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Client, createClient, type Duration, MillraceError } from '@millrace/client';
import { asProcesses, runCommand, type ServerProcess } from '../features/cluster/as-processes.ts';
import { mergeFlags } from '../features/cluster/backend.ts';
import { Cluster } from '../features/cluster/cluster.ts';
import { until } from '../features/cluster/until.ts';
import { Links } from './links.ts';

/** Longest wait until every partition has a leader and all its replicas, in milliseconds. */
const WHOLE_MS_MAX = 60_000;
const POLL_MS = 50;
/** Longest wait until a broker under load has used its faulty disk, in milliseconds. */
const FAULT_MS_MAX = 10_000;
/**
 * Where brokers reach each other when their connections can fail. They listen on 127.0.0.1. Linux has
 * this address; on macOS, `sudo ifconfig lo0 alias 127.0.0.2` adds it.
 */
const LINKS_HOST = '127.0.0.2';

/** What a cluster is started with. */
export interface ClusterOptions {
  readonly brokers: number;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** Further flags of all brokers. A flag with several values is given several times. */
  readonly flags?: Readonly<Record<string, string | readonly string[]>>;
  /** Further flags of one broker. Asked at each of its starts. */
  readonly flagsOf?: (node: number) => Readonly<Record<string, string>>;
  /** What can fail besides processes: connections between brokers, or disks and clocks. */
  readonly faulty?: 'links' | 'machines';
  /** Flags for node itself. */
  readonly nodeFlags?: readonly string[];
  /** The program of another build, with which all brokers begin. */
  readonly program?: string;
}

/** Faults of the machine of one broker. */
export interface MachineFaults {
  /** Nothing that is written becomes durable any more. */
  readonly syncFails?: boolean;
  /** The machine stops in the middle of the next write. */
  readonly stopsInWrite?: boolean;
  readonly syncDelayMs?: number;
  /** The disk has no free space. */
  readonly isFull?: boolean;
  /** How far the clock is ahead, in milliseconds. */
  readonly clockOffsetMs?: number;
  /** How much faster the clock runs, as a share: 0.1 gains six seconds in a minute. */
  readonly clockDrift?: number;
}

/** A cluster of broker processes, without a read model unless the flags ask for one. */
export class TestCluster extends Cluster<ServerProcess> {
  readonly links = new Links();
  readonly #options: ClusterOptions;
  /** The brokers that have changed their program. Undefined: that of this build. */
  readonly #programs = new Map<number, string | undefined>();
  #retired = 0;
  /** Number of partitions, with those that were added. */
  #partitionCount: number;

  private constructor(options: ClusterOptions) {
    const { brokers, partitions, replicationFactor, flags, flagsOf, faulty } = options;
    super(asProcesses(), {
      brokers,
      flags: { partitions, replicationFactor },
      flagsOf: (node) => mergeFlags({ readModel: 'off' }, flags, flagsOf?.(node)),
      peerHost: faulty === 'links' ? LINKS_HOST : undefined,
    });
    this.#options = options;
    this.#partitionCount = partitions;
  }

  /** Starts all brokers, and resolves when every partition has all its replicas. */
  static async start(options: ClusterOptions): Promise<TestCluster> {
    const cluster = new TestCluster(options);
    await cluster.reservePorts();
    if (options.faulty === 'links') await cluster.#openLinks();
    await cluster.startAll();
    await cluster.whole();
    return cluster;
  }

  /** See {@link ClusterOptions.program}. */
  get firstProgram(): string | undefined {
    return this.#options.program;
  }

  /** The gateways of all brokers, also of those that are down. */
  get addresses(): readonly string[] {
    return this.nodes.map((node) => `127.0.0.1:${this.fixedPort(node, 'port')}`);
  }

  connect(deadline: Duration = '20s'): Client {
    return createClient({ addresses: this.addresses, deadline, env: {} });
  }

  override startBroker(node: number): Promise<ServerProcess> {
    const { faulty, nodeFlags = [] } = this.#options;
    const shim = `${new URL('faulty-machine.mjs', import.meta.url)}?faults=${encodeURIComponent(this.#faultsFile(node))}`;
    const imports = faulty === 'machines' ? ['--import', shim] : [];
    const program = this.#programs.has(node) ? this.#programs.get(node) : this.#options.program;
    return super.startBroker(node, asProcesses({ nodeFlags: [...nodeFlags, ...imports], program }));
  }

  /** Replaces the faults of a machine. They end when its broker is started again. */
  setMachineFaults(node: number, faults: MachineFaults): void {
    rmSync(`${this.#faultsFile(node)}.caused`, { force: true });
    writeFileSync(this.#faultsFile(node), JSON.stringify(faults));
    this.broker(node).child.kill('SIGUSR2');
  }

  /** Resolves when a disk has failed as it was told. Otherwise a row would prove nothing. */
  async machineHasFailed(node: number): Promise<void> {
    await until(() => existsSync(`${this.#faultsFile(node)}.caused`), FAULT_MS_MAX, `that broker ${node} uses its faulty disk`);
  }

  #faultsFile(node: number): string {
    return join(this.folder, `faults-${node}.json`);
  }

  async #openLinks(): Promise<void> {
    const ports = this.nodes.map((node) => this.fixedPort(node, 'internal-port'));
    await Promise.all(ports.map((port, node) => this.links.forward(String(node), { host: LINKS_HOST, port }, { host: '127.0.0.1', port })));
  }

  /** Adds partitions, and resolves when clients can use them. */
  async addPartitions(count: number): Promise<void> {
    const partitionCount = this.#partitionCount + count;
    await this.#operate((client) => client.addPartitions({ partitionCount }));
    this.#partitionCount = partitionCount;
  }

  /** Begins to remove the highest partition. */
  async removePartition(): Promise<void> {
    const partitionCount = --this.#partitionCount;
    await this.#operate((client) => client.removePartitions({ partitionCount }));
  }

  /** Runs `millrace` as an operator does, and resolves with what it prints. */
  command(...words: readonly string[]): Promise<string> {
    return runCommand(this.addresses, words);
  }

  /** Spreads the replicas over all brokers. An operator repeats the command when brokers fail. */
  async balance(): Promise<void> {
    const isEven = async (): Promise<boolean> => (await this.command('admin', 'balance').catch(() => '')).includes('nothing to do');
    while (!(await isEven())) await pause(POLL_MS);
  }

  /** Whether a broker has got a snapshot since the cluster began. */
  hasHadSnapshot(node: number): boolean {
    return readFileSync(join(this.folder, `broker-${node}.log`), 'utf8').includes('it gets a snapshot');
  }

  /** Gives the replica of a broker to another one. */
  async moveReplica(partitionId: number, from: number, to: number): Promise<void> {
    await this.#operate((client) => client.addReplica({ partitionId, nodeId: to }));
    await this.#operate((client) => client.removeReplica({ partitionId, nodeId: from }));
  }

  /** Repeats a command as an operator does when brokers fail. */
  async #operate(command: (client: Client) => Promise<unknown>): Promise<void> {
    const client = this.connect();
    for (;;) {
      try {
        await command(client);
        return await client.close();
      } catch (error) {
        if (!MillraceError.is(error)) throw error;
        await pause(POLL_MS);
      }
    }
  }

  /** Resolves when no messages are on their way to partitions that were added. */
  async messagesMoved(): Promise<void> {
    const client = this.connect();
    await until(async () => (await client.clusterState()).messageMove === undefined, WHOLE_MS_MAX, 'all messages on their new partitions');
    await client.close();
  }

  /** Stops a broker for good, as an operator does. */
  async retire(node: number): Promise<void> {
    await this.stopBroker(node);
    this.#retired++;
  }

  /** Stops a broker as an operator does, starts it again, and waits until the cluster is whole. */
  async restart(node: number): Promise<void> {
    await this.broker(node).stop();
    await this.startBroker(node);
    await this.whole();
  }

  /**
   * Stops a broker, and starts it with another program as a rolling update of Kubernetes does: it waits for nothing but
   * the readiness of that broker. Undefined: the program of this build.
   */
  async replaceProgram(node: number, other: string | undefined): Promise<void> {
    await this.broker(node).stop();
    this.#programs.set(node, other);
    await this.startBroker(node);
    await this.ready(node);
  }

  async ready(node: number): Promise<void> {
    let text = '';
    const isReady = async (): Promise<boolean> => {
      const answer = await fetch(`http://${this.broker(node).management}/health/ready`);
      text = await answer.text();
      return answer.ok;
    };
    await until(isReady, WHOLE_MS_MAX, () => `broker ${node} to be ready, but it says: ${text}`);
  }

  async kill(node: number): Promise<void> {
    const broker = this.broker(node);
    this.forget(node);
    await broker.kill();
  }

  /** Stops a process without ending it. It does not know that time has passed. */
  freeze(node: number): void {
    this.broker(node).child.kill('SIGSTOP');
  }

  thaw(node: number): void {
    this.broker(node).child.kill('SIGCONT');
  }

  /** Kills a broker, removes its data, and starts it again. */
  async loseDisk(node: number): Promise<void> {
    await this.kill(node);
    rmSync(this.dataDir(node), { recursive: true });
    await this.startBroker(node);
  }

  /** The broker that leads a partition, as the brokers that run see it; undefined if none does. */
  async leaderOf(partition: number): Promise<number | undefined> {
    for (const { management } of this.brokers) {
      const view = await viewOf(management);
      const leader = view?.brokers.find(
        ({ partitions, alive }) => alive && partitions.some(({ id, role }) => id === partition && role === 'leader'),
      );
      if (leader !== undefined) return leader.nodeId;
    }
    return undefined;
  }

  /** The highest term of a partition that a broker knows. Each election begins a new one. */
  async termOf(partition: number): Promise<number> {
    const views = await Promise.all(this.brokers.map(({ management }) => viewOf(management)));
    const replicas = views.flatMap((view) => view?.brokers ?? []).flatMap(({ partitions }) => partitions);
    return Math.max(0, ...replicas.filter(({ id }) => id === partition).map(({ term }) => term));
  }

  /** The brokers that have a replica of a partition, as the brokers that run see it. */
  async replicasOf(partition: number): Promise<readonly number[]> {
    const views = await Promise.all(this.brokers.map(({ management }) => viewOf(management)));
    const brokers = views.find((view) => view !== undefined)?.brokers ?? [];
    return brokers.filter(({ partitions }) => partitions.some(({ id }) => id === partition)).map(({ nodeId }) => nodeId);
  }

  /** Resolves when all brokers see a leader and all replicas of every partition. */
  async whole(): Promise<void> {
    const { replicationFactor } = this.#options;
    const partitions = this.#partitionCount;
    const isWhole = (view: View | undefined): boolean => {
      const replicas = view?.brokers.filter(({ alive }) => alive).flatMap((broker) => broker.partitions) ?? [];
      const leaders = new Set(replicas.flatMap(({ id, role }) => (role === 'leader' ? [id] : [])));
      // A learner has no vote yet, and an inactive member has lost its data: both count as a broker that is down.
      const voters = replicas.filter(({ role }) => role !== 'learner' && role !== 'inactive');
      return leaders.size === partitions && voters.length === partitions * replicationFactor;
    };
    let views: readonly (View | undefined)[] = [];
    const areWhole = async (): Promise<boolean> => {
      views = await Promise.all(this.brokers.map(({ management }) => viewOf(management)));
      return views.length === this.nodes.length - this.#retired && views.every(isWhole);
    };
    await until(areWhole, WHOLE_MS_MAX, () => `a whole cluster, but it is: ${JSON.stringify(views)}`);
  }

  override async stop(options?: { readonly keepsData?: boolean }): Promise<void> {
    await super.stop(options);
    await this.links.close();
  }
}

/** The part of `GET /cluster` that is needed here. */
interface View {
  readonly brokers: readonly {
    readonly nodeId: number;
    readonly alive: boolean;
    readonly partitions: readonly { readonly id: number; readonly role: string; readonly term: number }[];
  }[];
}

async function viewOf(management: string): Promise<View | undefined> {
  try {
    const answer = await fetch(`http://${management}/cluster`, { signal: AbortSignal.timeout(2_000) });
    return (await answer.json()) as View;
  } catch {
    return undefined;
  }
}
