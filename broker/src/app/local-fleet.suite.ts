/** Starts small clusters of one broker each, and proxies for them, in this process and on free ports. For tests. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Broker, type BrokerParts, type FleetProxy, startBroker, startProxy } from './broker.ts';
import { type ConfigSources, resolveConfig } from './config/config.ts';

type Flags = ConfigSources['flags'];

const FREE_PORTS = { port: '0', managementPort: '0', restPort: '0' };

export class LocalFleet {
  /** By the order of their start, which is the cluster id unless the flags name another. */
  readonly brokers: Broker[] = [];
  readonly proxies: FleetProxy[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), 'millrace-local-fleet-'));
  readonly #flags: Flags[] = [];

  /** Starts clusters with the ids from 0, and one proxy, which founds the fleet. */
  static async start(clusters: number, brokerFlags: Flags = {}, proxyFlags: Flags = {}): Promise<LocalFleet> {
    const fleet = new LocalFleet();
    try {
      await Promise.all(Array.from({ length: clusters }, () => fleet.addCluster(brokerFlags)));
      await fleet.addProxy(proxyFlags);
      return fleet;
    } catch (error) {
      await fleet.stop();
      throw error;
    }
  }

  /** The first proxy. */
  get proxy(): FleetProxy {
    const [first] = this.proxies;
    if (first === undefined) throw new Error('Expected a proxy, but none was started');
    return first;
  }

  /** Starts a cluster that is in no fleet. */
  addCluster(flags: Flags = {}): Promise<Broker> {
    const index = this.#flags.length;
    this.#flags.push({ ...FREE_PORTS, partitions: '1', clusterId: String(index), dataDir: join(this.#folder, String(index)), ...flags });
    return this.startCluster(index);
  }

  /** Starts a cluster again after its broker was stopped. It has its data and its address. */
  async startCluster(index: number): Promise<Broker> {
    const port = this.brokers[index]?.gatewayAddress.split(':')[1];
    const flags = { ...this.#flags[index], ...(port === undefined ? {} : { port }) };
    return (this.brokers[index] = await startBroker(resolveConfig({ flags, environment: {} })));
  }

  /** Starts a proxy for all clusters. They share its thread, so by default it is patient with their silence. */
  async addProxy(flags: Flags = {}, parts: BrokerParts = {}): Promise<FleetProxy> {
    const own = { ...FREE_PORTS, silenceTimeoutMs: '10000', clusters: this.brokers.map(({ gatewayAddress }) => gatewayAddress) };
    const proxy = await startProxy(resolveConfig({ flags: { ...own, ...flags }, environment: {} }), parts);
    this.proxies.push(proxy);
    return proxy;
  }

  async stop(): Promise<void> {
    await Promise.all(this.proxies.map((proxy) => proxy.stop()));
    await Promise.all(this.brokers.map((broker) => broker.stop()));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
