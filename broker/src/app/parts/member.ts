/** Start-up steps that make a process a member of its cluster. A member is a broker, or a gateway that runs without data. */

import cluster from 'node:cluster';
import { EVERYBODY } from '../../shell/api/access/permissions.ts';
import { provenanceInMemory } from '../../shell/cluster/cluster-identity.ts';
import { ClusterMember } from '../../shell/cluster/cluster-member.ts';
import { openPeers } from '../../shell/cluster/peers/connected-peers.ts';
import { FIRST_PARTITIONS } from '../../shell/cluster/peers/hello.ts';
import { MemberCredentials } from '../../shell/cluster/peers/member-credentials.ts';
import { LocalReplicas, type ReplicaFolder } from '../../shell/cluster/replicas/local-replicas.ts';
import { SingleBroker } from '../../shell/cluster/single-broker.ts';
import { clusterHealth } from '../../shell/gateway/service/admin/cluster-health.ts';
import { LocalClusterView } from '../../shell/gateway/service/admin/local-cluster-view.ts';
import { DiskClaims } from '../../shell/partition/replica/budgets/disk-claims.ts';
import { MemoryBudget, memoryBudgetBytes } from '../../shell/partition/replica/budgets/memory-budget.ts';
import { instanceLimitsOf } from '../../shell/partition/replica/leader/instance-limits.ts';
import type { Assembly, Environment } from '../assembly.ts';
import { portOf } from '../config/config.ts';
import { locationOf, timeoutFactorOf } from '../config/options/zone.ts';
import { SettingError } from '../start-error.ts';
import { bind } from './bind.ts';

/** Random bytes in the member id of a gateway. Gateways have no node id, because any number of them can come and go. */
const GATEWAY_ID_BYTES = 6;

/** A single broker, or one that listens for the others of its cluster. Its replicas are not open yet. */
export async function brokerMember(assembly: Assembly): Promise<void> {
  const { environment } = assembly;
  const { config, platform } = environment;
  const folder = assembly.get('folder');
  if (config.clusterSize > 1) warnOfMissingZone(environment);
  if (config.clusterSize === 1) assembly.provide('member', new SingleBroker(config, localReplicas(environment, folder), platform.timers));
  else await bind(config, 'internalPort', () => joinCluster(assembly, folder));
}

/** Kubernetes sets a variable to the empty text if its label is missing. */
function warnOfMissingZone({ config: { zone, preferredZone = '' }, log }: Environment): void {
  if (zone === '')
    log.warn(
      {},
      'the zone of this broker is empty, so one zone can get most replicas of a partition. Kubernetes gives pods the zone label of their node from version 1.35 on. With an older one, set MILLRACE_ZONE in a StatefulSet for each zone; without zones, remove it',
    );
  else if (zone === undefined && preferredZone !== '')
    log.warn({}, '--preferred-zone has no effect on a broker without a zone: set --zone');
}

/** Joins the cluster as a gateway, which has no data folder and no replicas. */
export async function gatewayMember(assembly: Assembly): Promise<void> {
  const { config } = assembly.environment;
  if (config.clusterSize === 1)
    throw new SettingError('a gateway needs --cluster-size and --contact-points: those of the brokers that it works for');
  await bind(config, 'internalPort', () => joinCluster(assembly, undefined));
}

/** The cluster as operators, probes and clients see it. */
export function clusterView(assembly: Assembly): void {
  const { config } = assembly.environment;
  const member = assembly.get('member');
  const view = new LocalClusterView({ ...config, location: locationOf(config), internalPort: portOf(config, 'internalPort') }, member);
  assembly.provide('clusterView', view);
  assembly.reportHealth(() => [{ name: 'gateway', healthy: assembly.phase === 'running', reason: `is ${assembly.phase}` }]);
  assembly.reportHealth(() => clusterHealth(member, view));
  assembly.onStop(() => view.close());
}

/** A gateway waits a while for the leaders, so that its first calls succeed. */
export async function knownLeaders(assembly: Assembly): Promise<void> {
  const member = assembly.get('member');
  assembly.onStop(() => member.endRequests());
  if (!(await member.knowsLeaders()))
    assembly.environment.log.warn({}, 'not every partition has a leader yet; the gateway starts all the same');
}

/**
 * Listens for the other members, and looks for them. Without a folder, the member is a gateway. Rejects if the port or the
 * certificates cannot be used.
 */
export async function joinCluster(assembly: Assembly, folder: ReplicaFolder | undefined): Promise<ClusterMember> {
  const { config, platform, log } = assembly.environment;
  const { clusterName, clusterId, partitions, advertiseHost, host, internalHost, clusterSecretFile } = config;
  const nodeId = folder && config.nodeId;
  const provenance = folder ?? provenanceInMemory();
  const files = { ...config, clusterSecretFile: clusterSecretFile === EVERYBODY ? undefined : clusterSecretFile };
  const credentials = new MemberCredentials(files, platform.timers, log);
  assembly.provide('credentials', credentials);
  assembly.onStop(() => credentials.close());
  const timeoutFactor = timeoutFactorOf(config);
  const replicas = localReplicas(assembly.environment, folder);
  const peers = await openPeers({
    platform,
    timeoutFactor,
    id: String(nodeId ?? `gateway-${Buffer.from(platform.random.bytes(GATEWAY_ID_BYTES)).toString('hex')}`),
    listen: { host: internalHost ?? host, port: portOf(config, 'internalPort') },
    advertiseHost: internalHost ?? advertiseHost,
    mustMatch: {
      'cluster name': clusterName,
      'cluster id': String(clusterId),
      [FIRST_PARTITIONS]: String(partitions),
    },
    provenance: () => provenance.provenance,
    build: () => replicas.featureLevel.hello,
    ...credentials.current,
    log,
  });
  credentials.renewIn(peers);
  const member = new ClusterMember({
    settings: { ...config, nodeId, location: locationOf(config), timeoutFactor },
    platform,
    log,
    peers,
    provenance,
    replicas,
  });
  assembly.provide('member', member);
  assembly.provide('connection', member.connection);
  assembly.onStop(() => member.close());
  return member;
}

function localReplicas(
  { config, platform, log, controlledClock, openPartition }: Environment,
  folder: ReplicaFolder | undefined,
): LocalReplicas {
  // The brokers of `--processes` share one container and one disk.
  const processes = cluster.isWorker ? config.clusterSize : 1;
  const limits = platform.memoryLimits?.();
  const settings = {
    clusterId: config.clusterId,
    firstPartitionCount: config.partitions,
    platform,
    timeZone: config.timeZone,
    resetsLogTime: config.resetLogTime === 'on',
    failedRunKeepMs: config.keep.keepMs,
    instanceLimits: instanceLimitsOf(config),
    budgets: limits && { memory: new MemoryBudget(memoryBudgetBytes(limits, processes), log), disk: new DiskClaims(processes) },
    onClockMove: controlledClock && ((listener: () => void) => controlledClock.onMove(listener)),
    log,
  };
  return new LocalReplicas(folder, settings, openPartition);
}
