/** The parts that serve clients and operators: gRPC, REST and the management port. */

import { type Management, type ManagementOptions, openManagement } from '../../shell/api/management/management.ts';
import type { ManagementView, ProcessView } from '../../shell/api/management/page-request.ts';
import { openRest, type Rest } from '../../shell/api/rest/rest.ts';
import { type Gateway, openGateway, type PortOptions } from '../../shell/api/server/gateway.ts';
import type { ServiceContext } from '../../shell/gateway/service/context/gateway-context.ts';
import type { Assembly } from '../assembly.ts';
import { type Config, portOf } from '../config/config.ts';
import { bind, isPortInUse } from './bind.ts';
import { fleetServices } from './fleet.ts';
import { sharedRefreshBoard } from './refresh-board.ts';
import { tlsOf } from './security.ts';

/** Opens before the replicas do, so that probes get an answer during a long recovery. */
export function managementPort(assembly: Assembly): Promise<void> {
  const view = managementView(assembly);
  return openManagementPort(assembly, (options) => openManagement({ ...options, view }));
}

export async function openManagementPort(
  assembly: Assembly,
  open: (options: Omit<ManagementOptions, 'view'>) => Promise<Management>,
): Promise<void> {
  const { config, platform, log } = assembly.environment;
  const files = config.managementTls === 'on' ? tlsOf(config) : undefined;
  // Probes and Prometheus have no certificate of their own.
  const tls = files && { files: { ...files, clientAuthority: undefined }, timers: platform.timers, log };
  const management = await bind(config, 'managementPort', (port) => open({ host: config.host, port, tls }));
  assembly.provide('management', management);
  assembly.onStop(() => management.close());
}

/** gRPC and REST. They stop together, because their calls share one grace period. */
export async function clientPorts(assembly: Assembly): Promise<void> {
  const { addresses } = assembly.get('member');
  const gateway = await openGrpcPort(assembly);
  assembly.provide('gateway', gateway);
  assembly.onStop(() => Promise.all([gateway.close(), assembly.find('rest')?.close()]));
  addresses.gateway = gateway.address;
  const rest = await openRestPort(assembly, gateway.context);
  assembly.provide('rest', rest);
  addresses.rest = rest.address;
}

export function portOptions(assembly: Assembly): Omit<PortOptions, 'port'> {
  const { config, platform, log } = assembly.environment;
  const { host, transport } = config;
  return { host, transport, clock: platform.clock, timers: platform.timers, log, tls: tlsOf(config), access: assembly.find('access') };
}

function openGrpcPort(assembly: Assembly): Promise<Gateway> {
  const { config, controlledClock, platform } = assembly.environment;
  const options = {
    ...portOptions(assembly),
    random: platform.random,
    cluster: assembly.get('clusterView'),
    partitions: assembly.get('member').usable,
    requests: assembly.get('member').requests,
    firstPartitionCount: config.partitions,
    clockControl: controlledClock,
    timeZone: config.timeZone,
    isMultiTenant: config.multiTenancy === 'on',
    readModel: () => assembly.find('readModel'),
    otherClusters: () => assembly.get('fleetLink').moved.channels(),
    outcomeInLog: assembly.find('outcomeInLog'),
    archive: assembly.get('archive'),
    postRefresh: sharedRefreshBoard(assembly),
    ...fleetServices(assembly),
  };
  return bind(config, 'port', (port) => openGateway({ ...options, port }));
}

/**
 * Opens the REST port. If the default port is in use and `--rest-port` is not set, it takes a free one: many programs use port 8080, and
 * the broker is useful without it.
 */
export async function openRestPort(assembly: Assembly, context: ServiceContext): Promise<Rest> {
  const { config, log } = assembly.environment;
  const link = assembly.find('fleetLink');
  const open = (port: number): Promise<Rest> =>
    openRest({
      host: config.host,
      port,
      allowedHosts: hostsOf(config),
      traceUrl: config.traceUrl,
      gateway: context,
      readModel: assembly.find('readModel'),
      otherClusters: link && (() => link.moved.channels()),
      log,
      tls: tlsOf(config),
      access: assembly.find('access'),
    });
  if (config.restPort !== undefined) return await bind(config, 'restPort', open);
  const port = portOf(config, 'restPort');
  try {
    return await open(port);
  } catch (error) {
    if (!isPortInUse(error)) throw error;
    const rest = await open(0);
    log.warn({ rest: rest.address }, `port ${port} is in use, so the REST API is on another one; choose it with --rest-port`);
    return rest;
  }
}

/** What the management port shows of a broker and of a proxy. */
export function processView(assembly: Assembly): Omit<ProcessView, 'started' | 'gateway'> {
  const { config, platform, log } = assembly.environment;
  return {
    log,
    security: () => assembly.find('security'),
    components: () => assembly.health(),
    restPort: () => assembly.find('rest')?.port,
    isRestEncrypted: tlsOf(config) !== undefined,
    clock: platform.clock,
    access: assembly.find('access'),
    allowedHosts: hostsOf(config),
    isUnprotected: assembly.find('access') !== undefined && config.managementTls === 'off' && config.tlsProxy !== 'on',
  };
}

function hostsOf({ host, advertiseHost, allowedHosts = [] }: Config): readonly string[] {
  return [host, advertiseHost, ...allowedHosts];
}

/** The data of the management pages. The port opens early, so most components are looked up on each request and may be missing. */
function managementView(assembly: Assembly): ManagementView {
  const cluster = assembly.get('clusterView');
  const { replicas } = assembly.get('member');
  return {
    ...processView(assembly),
    cluster,
    groups: cluster,
    started: () => assembly.find('gateway') !== undefined,
    partitions: () => replicas.partitions,
    exporting: () => assembly.find('exporting'),
    archive: () => assembly.find('archiver')?.status() ?? [],
    readModel: () => assembly.find('readModel'),
    jobWaits: replicas.jobWaits,
    failedRuns: replicas.failedRuns.byType,
    unfitJobs: replicas.unfitJobs.byType,
    partitionMetrics: (id) => replicas.metrics(id),
    gateway: () => assembly.find('gateway')?.context,
  };
}
