/** `millrace status`: shows the brokers and partitions of a cluster. */

import type { Client, ClusterState, Topology } from '@millrace/client';
import { describeUnderReplicated, isBrokerDown, underReplicated } from '../shell/gateway/service/admin/wanted-replicas.ts';
import { describeZoneRisk } from '../shell/gateway/service/admin/zone-risks.ts';
import { describeArchive, describeArchiveFaults } from './backup/archive-status.ts';
import { describeFleet, localFleet, printProxyStatus } from './clusters/proxy-status.ts';
import { UsageError } from './exit.ts';
import { print, printError, printTable } from './output.ts';
import { shownId, withShownIds } from './partition-ids.ts';
import { describeRemoval } from './remove-partitions.ts';
import { compareCluster, describeComparison, type ReplicaComparison } from './replica-hashes.ts';
import { describePause } from './restore-resume.ts';
import { describeBuilds } from './status-builds.ts';
import { describeClocks, describeExporters, describeMembers } from './status-faults.ts';

const START_BROKERS = 'Start the brokers that are down; a broker with --processes starts its own ones again by itself';
const NO_REPLICAS = "no replicas: 'millrace admin balance' spreads them";

/**
 * Prints one line for each replica, and what is wrong on standard error. Resolves with false when a partition has no healthy
 * leader or several, when one of its members is dead, unhealthy or has no vote yet, when a clock is wrong or an exporter fails, or when replicas
 * differ or could not be compared. A partition with fewer members than asked for works, and is only named.
 * Other gateways have no positions; for them, only the topology is printed.
 */
export async function printStatus(
  client: Client,
  { json, comparesReplicas }: { readonly json: boolean; readonly comparesReplicas: boolean },
): Promise<boolean> {
  const topology = await client.topology();
  const fleet = await localFleet(client);
  if (fleet?.fromProxy === true) return await printProxyStatus(client, topology.gatewayVersion, { json, comparesReplicas });
  const answer = await client.clusterState().catch(() => undefined);
  const state = answer && withShownIds(answer);
  if (comparesReplicas && state === undefined) throw new UsageError('--hash needs a gateway of Millrace');
  const comparisons = comparesReplicas && answer !== undefined ? await compareCluster(answer) : undefined;
  const removal = await client.partitionRemoval({}, { deadline: '3s', retry: false }).catch(() => undefined);
  if (json) process.stdout.write(`${JSON.stringify({ ...(answer ?? topology), comparisons, removal })}\n`);
  else {
    process.stdout.write(
      `cluster of ${topology.clusterSize}, ${topology.partitionsCount} partitions, version ${topology.gatewayVersion}\n`,
    );
    process.stdout.write(describeBuilds(state));
    if (state === undefined) printPlain(topology);
    else printState(state);
    for (const line of [...describeZones(state), ...describeFleet(fleet)]) process.stdout.write(`${line}\n`);
    if (state?.messageMove !== undefined) process.stdout.write(`${describeMove(state.messageMove)}\n`);
    for (const line of describeRemoval(removal)) print(line);
    for (const line of describePause(state)) process.stdout.write(`${line}\n`);
    for (const line of state === undefined ? [] : describeArchive(state)) process.stdout.write(`${line}\n`);
    for (const comparison of comparisons ?? [])
      process.stdout.write(`${describeComparison({ ...comparison, partitionId: shownId(comparison.partitionId) })}\n`);
  }
  const led = new Set(
    topology.brokers.flatMap(({ partitions }) =>
      partitions.flatMap(({ partitionId, role, health }) => (role === 'leader' && health === 'healthy' ? [partitionId] : [])),
    ),
  );
  // Partitions that are being added may have a leader already.
  const stopped = Array.from({ length: topology.partitionsCount }, (_, index) => index + 1).filter((id) => !led.has(id));
  if (stopped.length > 0)
    process.stderr.write(
      `without a healthy leader, so they take no new work: partitions ${stopped.join(', ')}. ${state === undefined ? START_BROKERS : remedyFor(state, stopped)}\n`,
    );
  const faults = faultsOf(state);
  for (const line of [...faults, ...warningsOf(state)]) printError(line);
  return stopped.length === 0 && faults.length === 0 && areEqual(comparisons);
}

function areEqual(comparisons: readonly ReplicaComparison[] = []): boolean {
  return comparisons.every(({ position, differing }) => position !== undefined && differing.length === 0);
}

function faultsOf(state: ClusterState | undefined): readonly string[] {
  if (state === undefined) return [];
  return [
    ...describeDoubleLeaders(state),
    ...describeMembers(state),
    ...describeClocks(state),
    ...describeExporters(state),
    ...describeArchiveFaults(state),
  ];
}

/** What works now, but may not after the next failure. */
function warningsOf(state: ClusterState | undefined): readonly string[] {
  return state === undefined ? [] : [...describeMissingReplicas(state), ...(state.zoneRisks ?? []).map(describeZoneRisk)];
}

/** What to do about partitions without a leader. */
function remedyFor({ clusterSize, brokers }: ClusterState, stopped: readonly number[]): string {
  const leaders = brokers.flatMap(({ alive, replicas }) => (alive ? replicas.filter(({ role }) => role === 'leader') : []));
  if (stopped.every((id) => leaders.some((leader) => leader.partitionId === id && leader.health === 'unhealthy')))
    return 'Their leaders run, and name the cause, such as a full disk';
  if (clusterSize === 1) return "The partition's line above and the broker's log name the cause";
  if (isBrokerDown(brokers, clusterSize))
    return `${START_BROKERS}. If more than half of the replicas have lost their data for good, empty data folders do not help: see 'millrace help recover'`;
  return "All brokers run. If it stays so, they do not reach each other, or more than half of the replicas have lost their data: see their logs, and 'millrace help recover'";
}

/** One line for each partition with several leaders. For a moment, an old one may not know of the new one. */
function describeDoubleLeaders({ brokers }: ClusterState): readonly string[] {
  const leaders = new Map<number, number[]>();
  // Without a position, the broker has not answered, and its role is old gossip.
  for (const { nodeId, replicas } of brokers)
    for (const { partitionId, role, committedPosition } of replicas)
      if (role === 'leader' && Number(committedPosition) > 0) leaders.set(partitionId, [...(leaders.get(partitionId) ?? []), nodeId]);
  return [...leaders].flatMap(([partitionId, nodeIds]) =>
    nodeIds.length === 1
      ? []
      : `partition ${partitionId} is led by brokers ${nodeIds.join(' and ')}. If it stays so, there are two of it that know nothing of each other: stop one of the brokers, delete its data folder, and start it again. What only that one knows is lost`,
  );
}

/** One line for each partition that works with fewer replicas than were asked for. */
function describeMissingReplicas({ brokers, clusterSize, replicationFactor }: ClusterState): readonly string[] {
  const placed = brokers.map(({ replicas }) => ({ partitions: replicas.map(({ partitionId: id, role }) => ({ id, role })) }));
  const isDown = isBrokerDown(brokers, clusterSize);
  return underReplicated(placed, replicationFactor).map(
    (partition) => `partition ${partition.id}: ${describeUnderReplicated(partition, isDown)}`,
  );
}

/** One line for each zone with its brokers. Nothing in a cluster without zones. */
function describeZones(state: ClusterState | undefined): readonly string[] {
  const brokersOf = new Map<string, string[]>();
  for (const { nodeId, zone = '', isWitness } of state?.brokers ?? [])
    brokersOf.set(zone, [...(brokersOf.get(zone) ?? []), isWitness === true ? `${nodeId} (witness)` : String(nodeId)]);
  if ([...brokersOf.keys()].every((zone) => zone === '')) return [];
  return [...brokersOf].map(
    ([zone, names]) => `${zone === '' ? 'no zone' : `zone ${zone}`}: ${names.length === 1 ? 'broker' : 'brokers'} ${names.join(', ')}`,
  );
}

function describeMove({ partitionCount, senders, done }: NonNullable<ClusterState['messageMove']>): string {
  return `messages move to ${partitionCount} partitions: ${done} of ${senders} partitions have sent away what moves`;
}

function printPlain({ brokers }: Topology): void {
  const rows = brokers.flatMap(({ nodeId, host, port, version, partitions }) =>
    partitions.map(({ partitionId, role, health }) => [String(nodeId), `${host}:${port}`, version, String(partitionId), role, health]),
  );
  printTable(['NODE', 'ADDRESS', 'VERSION', 'PARTITION', 'ROLE', 'HEALTH'], rows);
}

function printState({ brokers }: ClusterState): void {
  const rows = brokers.flatMap((broker) =>
    broker.replicas.map((replica) => [
      String(broker.nodeId),
      broker.gatewayAddress || '-',
      String(replica.partitionId),
      replica.role,
      replica.term,
      replica.committedPosition,
      String(BigInt(replica.committedPosition) - BigInt(replica.processedPosition)),
      replica.snapshotPosition,
      replica.behindRecords ?? '-',
      replica.healthReason === '' ? replica.health : `${replica.health}: ${replica.healthReason}`,
    ]),
  );
  const empty = brokers
    .filter(({ replicas }) => replicas.length === 0)
    .map(({ nodeId, gatewayAddress }) => [String(nodeId), gatewayAddress, '-', '-', '-', '-', '-', '-', '-', NO_REPLICAS]);
  printTable(['NODE', 'GATEWAY', 'PARTITION', 'ROLE', 'TERM', 'COMMITTED', 'LAG', 'SNAPSHOT', 'BEHIND', 'HEALTH'], [...rows, ...empty]);
}
