/** A broker or a proxy on a simulated machine. It is built from the real parts, but for the ports and the exporters. */

import { Assembly, type Part } from '../../../broker/src/app/assembly.ts';
import { type Config, type ConfigSources, resolveConfig } from '../../../broker/src/app/config/config.ts';
import { dataFolder, replicas, singleUpgrade, storage } from '../../../broker/src/app/parts/data.ts';
import { fleetLink, fleetServices } from '../../../broker/src/app/parts/fleet.ts';
import { brokerMember, clusterView } from '../../../broker/src/app/parts/member.ts';
import { knownClusters, proxyService } from '../../../broker/src/app/parts/proxy.ts';
import { addProxyServices } from '../../../broker/src/shell/api/proxy/proxy-services.ts';
import { addServices } from '../../../broker/src/shell/api/server/gateway.ts';
import { CommandStreams } from '../../../broker/src/shell/api/v1/command-stream.ts';
import type { LocalReplica } from '../../../broker/src/shell/cluster/replicas/local-replicas.ts';
import type { GatewayContext } from '../../../broker/src/shell/gateway/service/context/gateway-context.ts';
import { createGatewayContext } from '../../../broker/src/shell/gateway/service/create-context.ts';
import { openPartition } from '../../../broker/src/shell/partition/replica/open-partition.ts';
import type { OpenStore } from '../../../broker/src/shell/partition/replica/state/log-and-state.ts';
import { SimStores } from '../../../broker/src/shell/partition/replica/testing/sim-stores.ts';
import { type ControlledClock, createControlledClock } from '../../../broker/src/shell/platform/controlled-clock.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { createSharedAbort } from '../../../broker/src/shell/platform/shared-abort.ts';
import { createSimClock } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { createSimDisk, type SimDisk } from '../../../broker/src/shell/platform/simulated/sim-disk.ts';
import type { SimNetwork } from '../../../broker/src/shell/platform/simulated/sim-network.ts';
import { createSimPlatform, type SimPlatform } from '../../../broker/src/shell/platform/simulated/sim-platform.ts';
import type { ExportingReplica } from '../world/sim-history.ts';
import { type SimGrpc, SimServer } from './sim-grpc.ts';
import type { Endpoint } from './sim-lines.ts';
import type { StrayCommands } from './stray-commands.ts';

/** The checks read whole logs, so no segment may become full. */
const SEGMENT_BYTES = 1024 * 1024;

/** What all processes share. */
export interface Surroundings {
  readonly grpc: SimGrpc;
  /** Between the brokers of one cluster. */
  readonly network: SimNetwork;
  readonly random: Random;
  readonly strays: StrayCommands;
  /** Duration of a sync of any disk, in milliseconds. */
  readonly syncMs: () => number;
  tell(who: string, text: string): void;
}

interface Run {
  readonly endpoint: Endpoint;
  readonly platform: SimPlatform;
  readonly clock: ControlledClock;
  readonly assembly: Assembly;
  readonly replicas: ExportingReplica[];
}

export class SimProcess {
  readonly host: string;
  readonly address: string;
  /** These three are by a right clock. */
  readonly startedAtMs: number[] = [];
  readonly killedAtMs: number[] = [];
  readonly freezes: { readonly fromMs: number; untilMs: number }[] = [];
  /** The service layer of a broker that is ready. */
  gateway: GatewayContext | undefined;
  /** The history that a broker queries, from its next start on. */
  readModel: GatewayContext['readModel'];
  /** Is asked at each start. */
  changeParts: (usual: readonly Part[], openStore: OpenStore) => readonly Part[] = (usual) => usual;
  readonly #kind: 'broker' | 'proxy';
  readonly #flags: () => ConfigSources['flags'];
  readonly #around: Surroundings;
  #disk: SimDisk;
  #stores = new SimStores();
  #run: Run | undefined;
  #aheadMs = 0;

  /** `flags` is asked at each start. */
  constructor(kind: 'broker' | 'proxy', host: string, flags: () => ConfigSources['flags'], around: Surroundings) {
    this.host = host;
    this.address = `${host}:1`;
    this.#kind = kind;
    this.#flags = flags;
    this.#around = around;
    this.#disk = createSimDisk({ scheduler: around.grpc.lines.scheduler, syncMs: around.syncMs });
  }

  get state(): Endpoint['state'] {
    return this.#run?.endpoint.state ?? 'dead';
  }

  get assembly(): Assembly | undefined {
    return this.#run?.assembly;
  }

  get isReady(): boolean {
    return this.#run?.assembly.phase === 'running';
  }

  /** The replicas of this broker, with their logs. */
  get exporting(): readonly ExportingReplica[] {
    return this.#run?.replicas ?? [];
  }

  /** The replicas that this broker leads. */
  get leaders(): readonly LocalReplica[] {
    const local = this.#run?.assembly.find('member')?.replicas;
    return local?.partitions.flatMap(({ id }) => local.leading(id) ?? []) ?? [];
  }

  /** The process becomes ready while virtual time passes. Nothing happens if it runs. */
  start(): void {
    if (this.#run !== undefined) return;
    const { grpc, network, random, tell } = this.#around;
    const stores = this.#stores;
    const machine = { foundDisk: stores.withDisk(this.#disk), network: network.machine(this.host), clock: { offsetMs: this.#aheadMs } };
    this.startedAtMs.push(this.#nowMs());
    const platform = createSimPlatform(grpc.lines.scheduler, createSeededRandom(random.uint32()), machine);
    const endpoint: Endpoint = { host: this.host, timers: platform.timers, state: 'running' };
    const clock = createControlledClock(platform.clock);
    // The promises of a process that was killed go on.
    const log = (_: unknown, text: string): void => void (endpoint.state === 'dead' || tell(this.host, text));
    const exporting: ExportingReplica[] = [];
    const assembly = new Assembly({
      config: this.#config(),
      platform: { ...platform, clock },
      log: { info: log, warn: log, error: log },
      controlledClock: clock,
      openPartition: async (options) => {
        const opened = await openPartition({ ...this.#around.strays.of(options), segmentBytes: SEGMENT_BYTES }, (folder) =>
          stores.open(folder),
        );
        if ('exportSource' in opened) exporting.push({ partition: opened.partition, source: opened.exportSource });
        return opened;
      },
      openChannel: (addresses) => grpc.channel(endpoint, addresses),
    });
    this.#run = { endpoint, platform, clock, assembly, replicas: exporting };
    const server = new SimServer(endpoint);
    const serves = (gateway: GatewayContext): void => {
      if (endpoint.state !== 'dead') this.gateway = gateway;
    };
    const listen = (): void => void (endpoint.state === 'dead' || grpc.servers.set(this.address, server));
    const usual = this.#kind === 'broker' ? brokerParts(server, this, serves) : proxyParts(server);
    assembly
      .start([...this.changeParts(usual, (folder) => stores.open(folder)), listen])
      .catch((error: unknown) => log({}, `FAULT: it cannot start: ${error instanceof Error ? error.stack : String(error)}`));
  }

  /** Its disk keeps what was synced, and any part of the rest. */
  kill(): void {
    const { grpc, network, random } = this.#around;
    if (this.#run === undefined) return;
    this.killedAtMs.push(this.#nowMs());
    this.#endFreeze();
    this.#run.platform.timers.kill();
    grpc.kill(this.#run.endpoint);
    network.kill(this.host);
    this.#run = undefined;
    const kind = (['none', 'all', 'prefix'] as const)[random.integer(3)] ?? 'none';
    this.#disk = this.#disk.crash({ kind, random });
    this.#stores = this.#stores.crash((unflushed) => random.integer(unflushed + 1));
  }

  freeze(): void {
    if (this.#run === undefined) return;
    this.freezes.push({ fromMs: this.#nowMs(), untilMs: Infinity });
    this.#run.endpoint.state = 'frozen';
    this.#run.platform.timers.pause();
    this.#around.network.pause(this.host);
  }

  thaw(): void {
    if (this.#run === undefined) return;
    this.#endFreeze();
    this.#run.endpoint.state = 'running';
    this.#run.platform.timers.resume();
    this.#around.network.resume(this.host);
    this.#around.grpc.lines.wake();
  }

  /** It must not start again afterwards. */
  advanceClock(byMs: number): void {
    this.#run?.clock.advance(byMs);
  }

  /** The clock of the machine stays so, also over a restart. */
  setClockAhead(byMs: number): void {
    this.#aheadMs += byMs;
    this.#run?.platform.clock.step(byMs);
  }

  /** Takes a snapshot of another machine's disk for the next start. */
  copyDiskOf(original: SimProcess): void {
    this.#disk = original.#disk.crash({ kind: 'all' });
    this.#stores = original.#stores.crash((unflushed) => unflushed);
  }

  #nowMs(): number {
    return createSimClock(this.#around.grpc.lines.scheduler).nowMs();
  }

  #endFreeze(): void {
    if (this.state === 'frozen') Object.assign(this.freezes.at(-1) ?? {}, { untilMs: this.#nowMs() });
  }

  #config(): Config {
    const place = { host: this.host, advertiseHost: this.host, port: '1', internalPort: '2', dataDir: '/data' };
    return resolveConfig({ flags: { ...place, timeZone: 'UTC', access: 'everybody', ...this.#flags() }, environment: {} });
  }
}

function brokerParts(server: SimServer, { address, readModel }: SimProcess, serves: (gateway: GatewayContext) => void): readonly Part[] {
  const serve: Part = (assembly) => {
    const { config, platform, log } = assembly.environment;
    const member = assembly.get('member');
    const cluster = { cluster: assembly.get('clusterView'), partitions: member.usable, firstPartitionCount: config.partitions };
    const options = {
      ...cluster,
      clock: platform.clock,
      timers: platform.timers,
      random: platform.random,
      log,
      readModel,
      ...fleetServices(assembly),
    };
    const gateway = createGatewayContext(options, createSharedAbort().signal);
    const streams = new CommandStreams(server, { shuttingDown: gateway.shuttingDown, log, refusalOf: () => undefined });
    addServices(streams, gateway);
    streams.addTo(server);
    serves(gateway);
    member.addresses.gateway = address;
  };
  return [dataFolder, brokerMember, clusterView, storage, fleetLink, replicas, singleUpgrade, serve];
}

function proxyParts(server: SimServer): readonly Part[] {
  return [proxyService, knownClusters, (assembly) => addProxyServices(server, assembly.get('proxy').context, () => '')];
}

/** When a wait began that has lasted `spanMs` at `untilMs`. A process that stands still waits for nothing, so that time does not count. */
export function runningSince({ freezes }: Pick<SimProcess, 'freezes'>, untilMs: number, spanMs: number): number {
  let fromMs = untilMs - spanMs;
  for (const freeze of freezes.toReversed())
    if (freeze.fromMs <= untilMs && freeze.untilMs >= fromMs) fromMs -= Math.min(freeze.untilMs, untilMs) - freeze.fromMs;
  return fromMs;
}
