/** The start-up steps of a proxy: a process without data that gives a fleet of clusters one address. */

import { servePages } from '../../shell/api/management/management.ts';
import { proxyPages } from '../../shell/api/management/proxy-pages.ts';
import { addProxyServices } from '../../shell/api/proxy/proxy-services.ts';
import { serveGrpc } from '../../shell/api/server/gateway.ts';
import type { FleetClusters } from '../../shell/gateway/proxy/fleet-clusters.ts';
import { openProxyService } from '../../shell/gateway/proxy/proxy-context.ts';
import { seedOf } from '../../shell/gateway/proxy/seeds.ts';
import { atEndOfRound } from '../../shell/platform/event-loop.ts';
import type { HealthComponent } from '../../shell/platform/health-component.ts';
import { until } from '../../shell/platform/timers.ts';
import type { Assembly } from '../assembly.ts';
import { SILENCE_MS } from '../config/options/fleet.ts';
import { SettingError } from '../start-error.ts';
import { bind } from './bind.ts';
import { openManagementPort, openRestPort, portOptions, processView } from './ports.ts';

/** Longest wait of the start for a list of clusters, ms. Founding a fleet is part of it. */
const LIST_WAIT_MS = 30_000;

/** Creates the proxy's service, which begins to contact the clusters. It opens no port. */
export function proxyService(assembly: Assembly): void {
  const { config, platform, log, openChannel } = assembly.environment;
  const { clusters = [], site, silenceTimeoutMs: silenceMs = SILENCE_MS } = config;
  if (clusters.length === 0)
    throw new SettingError('a proxy needs --clusters: the address of a gateway of each cluster, such as a:26500,b:26500');
  const { clock, timers, random } = platform;
  const isMultiTenant = config.multiTenancy === 'on';
  const proxy = openProxyService({
    clock,
    timers,
    random,
    log,
    openChannel,
    site,
    silenceMs,
    isMultiTenant,
    timeZone: config.timeZone,
    seeds: clusters.map(seedOf),
  });
  assembly.provide('proxy', proxy);
  assembly.provide('readModel', proxy.readModel);
  assembly.reportHealth(() => components(assembly, proxy.context.clusters));
  assembly.onStop(() => proxy.close());
}

export function proxyManagementPort(assembly: Assembly): Promise<void> {
  const { context } = assembly.get('proxy');
  const view = {
    ...processView(assembly),
    clusters: context.clusters,
    gateway: () => context,
    started: () => assembly.phase !== 'starting',
  };
  return openManagementPort(assembly, (options) => servePages(proxyPages, { ...options, view }));
}

/**
 * Waits for the list of clusters and their health, so that the first calls are routed rightly. A proxy whose clusters are down starts all
 * the same, and is not ready until one answers. A problem that only an operator can fix fails the start.
 */
export async function knownClusters(assembly: Assembly): Promise<void> {
  const { timers } = assembly.environment.platform;
  const { clusters, cluster: topology } = assembly.get('proxy').context;
  await until(timers, () => (clusters.list ?? clusters.seedProblem) !== undefined, LIST_WAIT_MS);
  if (clusters.seedProblem?.isLasting === true) throw new SettingError(clusters.seedProblem.problem);
  await until(timers, () => clusters.all.every(({ isJudged }) => isJudged), SILENCE_MS);
  await Promise.all([clusters.refresh(), topology.refresh()]);
  // Wait until the clusters can deliver jobs, or a worker's first poll would come back empty unless it is a long poll.
  await until(timers, () => clusters.all.every(({ hasLeaders, sendsJobs }) => sendsJobs || !hasLeaders), SILENCE_MS);
  const { site } = assembly.environment.config;
  if (site !== undefined && clusters.list?.clusters.every((entry) => entry.site !== site) === true)
    assembly.environment.log.warn(
      { site },
      'no cluster is at the site of --site, so none is preferred: set sites with `millrace clusters add`',
    );
}

export async function proxyClientPorts(assembly: Assembly): Promise<void> {
  const { context, shuttingDown } = assembly.get('proxy');
  const restAddress = (): string => assembly.find('rest')?.address ?? '';
  // Answers and jobs arrive in many reads, from all clusters. Those of one turn of the event loop go to a client in one write.
  const options = { ...portOptions(assembly), scheduleWrite: atEndOfRound, isProxy: true };
  const gateway = await bind(assembly.environment.config, 'port', (port) =>
    serveGrpc({ ...options, port }, context, shuttingDown, (server) => addProxyServices(server, context, restAddress)),
  );
  assembly.provide('proxyGateway', gateway);
  assembly.onStop(() => Promise.all([gateway.close(), assembly.find('rest')?.close()]));
  assembly.provide('rest', await openRestPort(assembly, context));
}

/** A proxy is ready while any cluster is up. */
function components(assembly: Assembly, clusters: FleetClusters): readonly HealthComponent[] {
  const reason = assembly.phase === 'running' ? '' : `the proxy is ${assembly.phase}`;
  const isAnyUp = clusters.all.some(({ health }) => health === 'up');
  return [
    { name: 'gateway', healthy: reason === '', reason },
    { name: 'clusters', healthy: isAnyUp, reason: isAnyUp ? '' : clusters.noneAvailable().problem },
    ...clusters.all.map(({ id, health, reason: why }) => ({
      name: `cluster-${id}`,
      healthy: health === 'up',
      reason: why,
      isOptional: true,
    })),
  ];
}
