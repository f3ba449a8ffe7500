/** Starts a fleet of real processes on this machine. Each site has a proxy, and by default a single broker with its history. */
import { type Client, createClient } from '@millrace/client';
import { freePorts } from '../../broker/src/shell/platform/free-ports.ts';
import { asProcesses, runCommand, type ServerProcess } from '../features/cluster/as-processes.ts';
import type { Flags } from '../features/cluster/backend.ts';
import { Fleet } from '../features/cluster/fleet.ts';
import type { BrokerProcess } from '../support/broker-process.ts';
import { type ClusterOptions, TestCluster } from './cluster.ts';

export interface FleetOptions {
  /** One for each site. Its index is the number of the site and the id of its cluster, unless its flags name another id. */
  readonly clusters: readonly Partial<ClusterOptions>[];
  /** Further flags of all proxies. */
  readonly proxyFlags?: Flags;
}

export class TestFleet {
  readonly #fleet: Fleet<ServerProcess>;
  readonly #clusters: readonly TestCluster[];
  readonly #proxyFlags: Flags;
  /** By site. A proxy keeps its port when it starts again. */
  readonly #proxyPorts: readonly number[];
  readonly #proxies = new Map<number, BrokerProcess>();

  private constructor(clusters: readonly TestCluster[], proxyPorts: readonly number[], proxyFlags: Flags) {
    this.#fleet = new Fleet(asProcesses(), clusters);
    this.#clusters = clusters;
    this.#proxyPorts = proxyPorts;
    this.#proxyFlags = proxyFlags;
  }

  /**
   * Starts the clusters, but no proxy, runs something with them, and ends all processes. If it throws or `isGood` says
   * no, the data and the logs stay, and the output names their folders.
   */
  static async use<T>(options: FleetOptions, run: (fleet: TestFleet) => Promise<T>, isGood: (result: T) => boolean): Promise<T> {
    const clusters: TestCluster[] = [];
    for (const [site, { flags, ...rest }] of options.clusters.entries()) {
      const own = { 'cluster-id': String(site), 'read-model': 'sqlite', 'rest-port': '0', ...flags };
      clusters.push(await TestCluster.start({ brokers: 1, partitions: 1, replicationFactor: 1, ...rest, flags: own }));
    }
    const fleet = new TestFleet(clusters, await freePorts(clusters.length), options.proxyFlags ?? {});
    let keepsData = true;
    try {
      const result = await run(fleet);
      keepsData = !isGood(result);
      return result;
    } finally {
      await fleet.#stop(keepsData);
    }
  }

  get sites(): readonly number[] {
    return this.#clusters.map((_, site) => site);
  }

  cluster(site: number): TestCluster {
    const cluster = this.#clusters[site];
    if (cluster === undefined) throw new Error(`Expected a site, but there is no number ${site}`);
    return cluster;
  }

  proxy(site: number): BrokerProcess {
    const proxy = this.#proxies.get(site);
    if (proxy === undefined) throw new Error(`Expected the proxy of site ${site} to run`);
    return proxy;
  }

  /** A client with default settings that knows the proxies that run now. */
  connect(): Client {
    return createClient({ addresses: this.#proxyAddresses, env: {} });
  }

  get #proxyAddresses(): readonly string[] {
    return [...this.#proxies.values()].map(({ gateway }) => gateway);
  }

  /** The first proxy founds the fleet with the clusters of the sites `known`. The first of them becomes the home. */
  async startProxy(site: number, known = this.sites, program?: string): Promise<void> {
    const clusters = known.map((other) => this.cluster(other).addresses.join('+')).join(',');
    const flags = { port: this.#proxyPorts[site], clusters, ...this.#proxyFlags };
    this.#proxies.set(site, await this.#fleet.addProxy(flags, asProcesses({ program })));
  }

  /** Stops a proxy as an operator does, and starts it with another program. Undefined: that of this build. */
  async replaceProxy(site: number, program: string | undefined): Promise<void> {
    await this.proxy(site).stop();
    await this.startProxy(site, this.sites, program);
  }

  async killProxy(site: number): Promise<void> {
    const proxy = this.proxy(site);
    this.#proxies.delete(site);
    await proxy.kill();
  }

  async killSite(site: number): Promise<void> {
    const cluster = this.cluster(site);
    await Promise.all([this.killProxy(site), ...cluster.nodes.map((node) => cluster.kill(node))]);
  }

  async startSite(site: number): Promise<void> {
    const cluster = this.cluster(site);
    await Promise.all([this.startProxy(site), ...cluster.nodes.map((node) => cluster.startBroker(node))]);
  }

  /** Stops all processes of a site, or lets them go on. */
  signalSite(site: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    const cluster = this.cluster(site);
    for (const { child } of [this.proxy(site), ...cluster.nodes.map((node) => cluster.broker(node))]) child.kill(signal);
  }

  /** Runs `millrace` against the proxies as an operator does, and resolves with what it prints. */
  command(...words: readonly string[]): Promise<string> {
    return runCommand(this.#proxyAddresses, words);
  }

  async #stop(keepsData: boolean): Promise<void> {
    await this.#fleet.stop({ keepsData });
    if (keepsData) console.log(`The data and the logs are in ${[this.#fleet, ...this.#clusters].map(({ folder }) => folder).join(', ')}`);
  }
}
