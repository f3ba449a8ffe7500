/** The processes of a simulated fleet in two sites, and how clients reach them. */

import type { ConfigSources } from '../../../broker/src/app/config/config.ts';
import type { LocalReplica } from '../../../broker/src/shell/cluster/replicas/local-replicas.ts';
import type { CallFailure, Channel, ChannelMethod } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { createSimClock } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { createSimNetwork } from '../../../broker/src/shell/platform/simulated/sim-network.ts';
import { createSimScheduler, type SimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../broker/src/shell/platform/simulated/sim-timers.ts';
import { type Machines, World } from '../world/world.ts';
import { CallTimes } from './call-times.ts';
import type { Knobs } from './knobs.ts';
import { SimGrpc } from './sim-grpc.ts';
import { type Endpoint, Lines } from './sim-lines.ts';
import { SimProcess, type Surroundings } from './sim-process.ts';
import { StrayCommands } from './stray-commands.ts';

export const SITES = ['east', 'west'] as const;
export const CLIENT_HOST = 'client';
/** Longer than the time-out of a proxy and the longest fault, in milliseconds. */
const CALL_MS_MAX = 30_000;
/** Longest step of work, and the step of a wait, in milliseconds. */
const STEP_MS_MAX = 200;

export interface SimCluster {
  readonly id: number;
  readonly site: string;
  readonly partitionCount: number;
  readonly brokers: readonly SimProcess[];
}

export class SimFleet implements Machines {
  readonly world: World;
  readonly times = new CallTimes(() => createSimClock(this.scheduler).nowMs());
  readonly scheduler: SimScheduler;
  readonly grpc: SimGrpc;
  /** See `SimGrpc.stranded`. `atMs` is by the clock of {@link times}. */
  readonly strandedJobs: { readonly key: bigint; readonly type: string; readonly atMs: number }[] = [];
  readonly strays: StrayCommands;
  /** By id. Clusters and proxies take the sites in turn. */
  readonly clusters: readonly SimCluster[];
  readonly proxies: readonly SimProcess[];
  /** What has happened, each line with its time. */
  readonly story: string[] = [];
  /** The clusters that proxies are started with. An operator takes a removed one out. */
  readonly seeds: Set<SimCluster>;
  /** The brokers of these are replaced while a seed runs. */
  readonly withStandby = new Set<SimCluster>();
  /** By cluster id: the records from `fromMs` on have a time that is ahead. */
  readonly #wrongClocks = new Map<number, { readonly fromMs: () => number; readonly byMs: number }>();
  readonly #random: Random;
  readonly #around: Surroundings;
  readonly #sites = new Map<string, string>();
  readonly #client: Endpoint;
  readonly #channels: readonly Channel[];

  constructor(random: Random, knobs: Knobs) {
    this.#random = random;
    const scheduler = createSimScheduler(createSeededRandom(random.uint32()));
    this.scheduler = scheduler;
    const workMs = (): number => Math.ceil(STEP_MS_MAX ** random.fraction());
    this.world = new World(this, random, { workMs, pollMs: STEP_MS_MAX, waitMsMax: knobs.waitMsMax });
    const isFar = (from: string, to: string): boolean =>
      from !== CLIENT_HOST && to !== CLIENT_HOST && this.siteOf(from) !== this.siteOf(to);
    const lines = new Lines(scheduler, (from, to) => (isFar(from, to) ? (knobs.delayMsMax * (1 + random.fraction())) / 2 : 0.5));
    this.grpc = new SimGrpc(lines, ({ key, type }) => this.strandedJobs.push({ key, type, atMs: this.times.nowMs() }));
    this.strays = new StrayCommands(random);
    const around: Surroundings = {
      strays: this.strays,
      grpc: this.grpc,
      network: createSimNetwork(scheduler, random),
      random,
      syncMs: () => random.integer(knobs.syncMsMax),
      tell: (who, text) => this.tell(who, text),
    };
    this.#around = around;
    this.clusters = Array.from({ length: knobs.clusters }, (_, id) => this.#newCluster(id, knobs, around));
    this.seeds = new Set(this.clusters.slice(0, knobs.founders));
    this.proxies = Array.from({ length: knobs.proxies }, (_, number) => this.#newProxy(number, knobs, around));
    this.#client = { host: CLIENT_HOST, timers: createSimTimers(scheduler), state: 'running' };
    this.#channels = this.proxies.map(({ address }) => this.grpc.channel(this.#client, [address], true));
  }

  get brokers(): readonly SimProcess[] {
    return this.clusters.flatMap(({ brokers }) => brokers);
  }

  get processes(): readonly SimProcess[] {
    return [...this.brokers, ...this.proxies];
  }

  /** Of all partitions that have one. */
  get leaders(): readonly LocalReplica[] {
    return this.brokers.flatMap(({ leaders }) => leaders);
  }

  /** A single broker with the flags of a cluster, at the other site. It is not one of {@link brokers}. */
  newBroker({ id, partitionCount }: SimCluster, host: string, flags: ConfigSources['flags'] = {}): SimProcess {
    this.#sites.set(host, SITES[(id + 1) % SITES.length] ?? '');
    return new SimProcess('broker', host, () => ({ clusterId: String(id), partitions: String(partitionCount), ...flags }), this.#around);
  }

  /** Once for a cluster. `sinceMs`: when the broker begins to write its records, if that is later. */
  setClockAhead({ id }: SimCluster, broker: SimProcess, byMs: number, sinceMs?: () => number): void {
    const nowMs = this.times.nowMs();
    this.tell('operator', `sets the clock of ${broker.host} ahead by ${byMs} ms`);
    this.#wrongClocks.set(id, { fromMs: () => (sinceMs?.() ?? nowMs) + byMs / 2, byMs });
    broker.setClockAhead(byMs);
  }

  /** The time of a cluster's record by a right clock. */
  rightTime(clusterId: number, timestampMs: number): number {
    const wrong = this.#wrongClocks.get(clusterId);
    return wrong !== undefined && timestampMs >= wrong.fromMs() ? timestampMs - wrong.byMs : timestampMs;
  }

  /** What keeps the brokers, or all processes, from serving. */
  unready(withProxies: boolean): string | undefined {
    const waiting = (withProxies ? this.processes : this.brokers).find(({ isReady }) => !isReady);
    if (waiting !== undefined) return `not ready: ${waiting.host}`;
    const partitions = this.clusters.reduce((sum, { partitionCount }) => sum + partitionCount, 0);
    return this.leaders.length === partitions ? undefined : 'not ready: a partition has no leader';
  }

  cluster(id: number): SimCluster {
    return this.clusters[id] as SimCluster;
  }

  siteOf(host: string): string | undefined {
    return this.#sites.get(host);
  }

  anyOf<T>(values: readonly T[]): T {
    return values[this.#random.integer(values.length)] as T;
  }

  anyProxy(): Channel {
    return this.anyOf(this.#channels);
  }

  call<Request, Response>(method: ChannelMethod<Request, Response>, request: Request): Promise<Response | CallFailure> {
    return this.anyProxy().call(method, request, { timeoutMs: CALL_MS_MAX });
  }

  /** Calls a broker instead of a proxy. */
  async callAt<Request, Response>(address: string, method: ChannelMethod<Request, Response>, request: Request): Promise<void> {
    const channel = this.grpc.channel(this.#client, [address], true);
    await channel.call(method, request, { timeoutMs: CALL_MS_MAX });
    channel.close();
  }

  pause(spanMs: number): Promise<void> {
    return new Promise((resolve) => void this.scheduler.at(this.scheduler.elapsedMs() + spanMs, resolve));
  }

  tell(who: string, text: string): void {
    this.story.push(`${Math.round(this.scheduler.elapsedMs())} ${who}: ${text}`);
  }

  #newCluster(id: number, knobs: Knobs, around: Surroundings): SimCluster {
    const site = SITES[id % SITES.length] ?? '';
    const hosts = knobs.isReplicated && id === 1 ? ['c1a', 'c1b', 'c1c'] : [`c${id}`];
    const partitionCount = this.#random.fraction() < knobs.twoPartitionShare ? 2 : 1;
    const size = String(hosts.length);
    const contactPoints = hosts.length === 1 ? {} : { contactPoints: hosts.map((host) => `${host}:2`) };
    const common = {
      clusterId: String(id),
      clusterSize: size,
      replicationFactor: size,
      partitions: String(partitionCount),
      ...contactPoints,
    };
    for (const host of hosts) this.#sites.set(host, site);
    const brokers = hosts.map((host, nodeId) => new SimProcess('broker', host, () => ({ ...common, nodeId: String(nodeId) }), around));
    return { id, site, partitionCount, brokers };
  }

  #newProxy(number: number, { hasSites }: Knobs, around: Surroundings): SimProcess {
    const [host, site = ''] = [`p${number}`, SITES[number % SITES.length]];
    this.#sites.set(host, site);
    const seedOf = (cluster: SimCluster): string => `${cluster.site}=${cluster.brokers.map(({ address }) => address).join('+')}`;
    return new SimProcess('proxy', host, () => ({ clusters: [...this.seeds].map(seedOf), ...(hasSites ? { site } : {}) }), around);
  }
}
