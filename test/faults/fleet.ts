/** Starts a fleet of real processes on this machine. Each site has a single broker with its history, and a proxy. */
import { execFile } from 'node:child_process';
import { createWriteStream, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { type Client, createClient } from '@millrace/client';
import { freePorts } from '../../broker/src/shell/platform/free-ports.ts';
import { type BrokerProcess, startProxyProcess } from '../broker-process.ts';
import { type ClusterOptions, TestCluster } from './cluster.ts';

const program = fileURLToPath(new URL('../../broker/dist/main.js', import.meta.url));

export interface FleetOptions {
  /** One for each site. Its index is the number of the site and the id of its cluster, unless its flags name another id. */
  readonly clusters: readonly Partial<ClusterOptions>[];
  /** Further flags of all proxies. */
  readonly proxyFlags?: readonly string[];
}

export class TestFleet {
  readonly #clusters: readonly TestCluster[];
  readonly #proxyFlags: readonly string[];
  /** By site. A proxy keeps its port when it starts again. */
  readonly #proxyPorts: readonly number[];
  readonly #proxies = new Map<number, BrokerProcess>();
  /** Has what the proxies log. */
  readonly #folder = mkdtempSync(join(tmpdir(), 'millrace-proxies-'));

  private constructor(clusters: readonly TestCluster[], proxyPorts: readonly number[], proxyFlags: readonly string[]) {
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
    const fleet = new TestFleet(clusters, await freePorts(clusters.length), options.proxyFlags ?? []);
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
  async startProxy(site: number, known = this.sites): Promise<void> {
    const clusters = known.flatMap((other) => this.cluster(other).addresses).join(',');
    const own = ['--port', String(this.#proxyPorts[site]), '--rest-port', '0', '--clusters', clusters];
    const proxy = await startProxyProcess([...own, ...this.#proxyFlags]);
    const log = createWriteStream(join(this.#folder, `proxy-${site}.log`), { flags: 'a' });
    for (const output of [proxy.child.stdout, proxy.child.stderr]) output?.pipe(log, { end: false });
    proxy.child.once('close', () => log.end());
    this.#proxies.set(site, proxy);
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
  async command(...words: readonly string[]): Promise<string> {
    const { stdout } = await promisify(execFile)(process.execPath, [program, ...words, '--address', this.#proxyAddresses.join(',')]);
    return stdout;
  }

  async #stop(keepsData: boolean): Promise<void> {
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy.kill()));
    await Promise.all(this.#clusters.map((cluster) => cluster.stop({ keepsData })));
    if (keepsData) console.log(`The data and the logs are in ${[this.#folder, ...this.#clusters.map(({ folder }) => folder)].join(', ')}`);
    else rmSync(this.#folder, { recursive: true });
  }
}
