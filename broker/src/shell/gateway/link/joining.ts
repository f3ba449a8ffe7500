/**
 * Validates and inspects the clusters that an operator wants to add to a fleet, and makes their entries for its list of clusters. A
 * *foreign* cluster speaks only Zeebe's protocol, so only its topology is known.
 */
import { GatewayService } from '@millrace/proto/gateway';
import { type ClusterSpec, FleetService } from '@millrace/proto/v1/fleet';
import { CLUSTERS_MAX, type FleetEntry } from '../../../core/protocol/fleet-list.ts';
import { PARTITIONS_PER_CLUSTER } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { status } from '../../../core/protocol/status.ts';
import { clusterEntry } from '../../../core/protocol/values/fleet.ts';
import type { Random } from '../../platform/random.ts';
import type { Fleet, Inspection } from '../service/context/cluster-link.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import type { Clusters } from './clusters.ts';
import { fleetCommand } from './member-cluster.ts';
import type { RemoteCluster } from './remote-cluster.ts';

const WEIGHT_MAX = 1_000_000;
const ADDRESSES_MAX = 32;
const ADDRESS = /^(\[[\da-fA-F:.]+\]|[\w.-]{1,253}):\d{1,5}$/;
const SITE = /^[\w.-]{0,63}$/;
/** Random bytes of the id of a fleet, and of the identity of a cluster. */
const ID_BYTES = 12;
/** Time-out for the topology of a foreign cluster, in milliseconds. */
const TOPOLOGY_MS = 5_000;

/** A cluster that has answered. */
export interface Candidate {
  readonly entry: FleetEntry;
  /** With its definitions. Undefined for a foreign cluster. */
  readonly seen: Inspection | undefined;
}

export function randomId(random: Random): string {
  return Buffer.from(random.bytes(ID_BYTES)).toString('hex');
}

/** `seen` must have the definitions. */
export function joinCommand(
  { list, succession }: Pick<Fleet, 'list' | 'succession'>,
  seen: Inspection,
  random: Random,
  keyFloor = 0,
): AnyCommand {
  return fleetCommand('JOIN', { list, succession, identity: randomId(random), digest: seen.digest, keyFloor });
}

export function refuseWeight(weight: number): Refusal | undefined {
  return weight >= 0 && weight <= WEIGHT_MAX ? undefined : invalid(`a weight is a number from 0 to ${WEIGHT_MAX}, and not ${weight}`);
}

export function refuseSpec({ addresses, site, weight = 0, foreignId = 0 }: ClusterSpec): Refusal | undefined {
  if (addresses.length === 0 || addresses.length > ADDRESSES_MAX)
    return invalid(`a cluster needs 1 to ${ADDRESSES_MAX} addresses, and not ${addresses.length}`);
  const odd = addresses.find((address) => !ADDRESS.test(address) || Number(address.slice(address.lastIndexOf(':') + 1)) > 65_535);
  if (odd !== undefined) return invalid(`the address of a gateway is host:port, such as zurich:26500, and not '${odd}'`);
  if (!SITE.test(site)) return invalid(`a site has up to 63 letters, digits, '-', '_' and '.', and is not '${site}'`);
  if (foreignId < 0 || foreignId >= CLUSTERS_MAX) return invalid(`a cluster id is from 0 to ${CLUSTERS_MAX - 1}, and not ${foreignId}`);
  return refuseWeight(weight);
}

/** Asks the cluster what it is. The entry also gets the addresses of its other brokers. */
export async function candidateOf(clusters: Clusters, spec: ClusterSpec): Promise<Candidate | Refusal> {
  const { site, weight = clusterEntry.initial.weight } = spec;
  const given = clusterEntry.complete({ addresses: [...new Set(spec.addresses)], site, weight });
  const mixed = spec.foreign ? undefined : await refuseMixture(clusters, given.addresses);
  if (mixed !== undefined) return mixed;
  const found = await clusters.visit(given, async (cluster) => {
    const seen = spec.foreign ? undefined : await cluster.inspect({ withDefinitions: true });
    if (seen === undefined || (isProblem(seen) && seen.code === status.UNIMPLEMENTED)) return await foreignCandidate(cluster, given, spec);
    if (isProblem(seen)) return seen;
    const { clusterId: id, identity, partitionCount, routedPartitionCount: routedCount } = seen.report;
    const addresses = [...given.addresses, ...(await otherAddresses(clusters, seen, given.addresses))].slice(0, ADDRESSES_MAX);
    return { entry: { ...given, id, identity, addresses, partitionCount, routedCount }, seen };
  });
  if (!isProblem(found)) return found;
  if (found.code === status.FAILED_PRECONDITION)
    return refuse(found.code, `the cluster at ${given.addresses[0]} cannot be used: ${found.problem}`);
  const remedy = 'start it, and name an address that the brokers of the other clusters reach';
  return refuse(status.UNAVAILABLE, `the cluster at ${given.addresses[0]} does not answer (${found.problem}): ${remedy}`);
}

/** Two clusters with one id would give out the same keys. */
export function refuseSameId(first: FleetEntry, second: FleetEntry): Refusal {
  const foreign = [first, second].find(({ isForeign }) => isForeign);
  const remedy =
    foreign === undefined
      ? 'start the new one with another --cluster-id and an empty data folder, or add it with --foreign'
      : `start the new one with another --cluster-id, so that the keys of ${foreign.addresses[0]} stay valid; or, if no client holds one of them, add that cluster with --foreign-id`;
  return refuse(
    status.ALREADY_EXISTS,
    `the clusters at ${first.addresses[0]} and ${second.addresses[0]} both have the id ${first.id}: ${remedy}`,
  );
}

async function foreignCandidate({ channel }: RemoteCluster, given: FleetEntry, { foreignId }: ClusterSpec): Promise<Candidate | Refusal> {
  const [topology, listed] = await Promise.all([
    channel.call(GatewayService.topology, {}, { timeoutMs: TOPOLOGY_MS }),
    channel.call(FleetService.listClusters, { localOnly: true }, { timeoutMs: TOPOLOGY_MS }),
  ]);
  // A proxy looks like a foreign cluster, and would be sent its own calls.
  if (!isProblem(listed) && listed.fromProxy)
    return refuse(status.FAILED_PRECONDITION, 'it is a proxy; name a broker or gateway of the cluster');
  if (isProblem(topology)) return topology;
  if (topology.partitionsCount >= PARTITIONS_PER_CLUSTER)
    return refuse(
      status.FAILED_PRECONDITION,
      `it has ${topology.partitionsCount} partitions, and keys have room for ${PARTITIONS_PER_CLUSTER - 1}`,
    );
  // Earlier releases of Millrace name the id that their keys have.
  const id =
    foreignId ?? (topology.gatewayVersion.startsWith('0.') && /^(\d|1[0-5])$/.test(topology.clusterId) ? Number(topology.clusterId) : 0);
  return { entry: { ...given, id, isForeign: true, state: 'active' }, seen: undefined };
}

/**
 * Refuses addresses that lead to different clusters. Only the first address that answers is used later, so a wrong one would go unnoticed
 * until an outage. Addresses that do not answer now are accepted.
 */
async function refuseMixture(clusters: Clusters, addresses: readonly string[]): Promise<Refusal | undefined> {
  if (addresses.length < 2) return undefined;
  const answers = await Promise.all(addresses.map((address) => inspectAt(clusters, address)));
  const places = answers.flatMap((seen, index) => {
    if (isProblem(seen)) return seen.code === status.UNIMPLEMENTED ? { address: addresses[index], owner: 'foreign' } : [];
    return { address: addresses[index], owner: `${seen.report.clusterId} ${seen.origin}` };
  });
  const other = places.find(({ owner }) => owner !== places[0]?.owner);
  const remedy = 'name the gateways of one cluster only, and each further cluster by itself';
  return other && invalid(`${places[0]?.address} and ${other.address} belong to different clusters: ${remedy}`);
}

function inspectAt(clusters: Clusters, address: string): Promise<Inspection | Refusal> {
  return clusters.visit({ id: -1, addresses: [address] }, (one) => one.inspect());
}

/** A broker may advertise an address that only its own network reaches, so each is tried. */
async function otherAddresses(clusters: Clusters, { addresses, origin }: Inspection, given: readonly string[]): Promise<readonly string[]> {
  const others = addresses.filter((address) => ADDRESS.test(address) && !given.includes(address)).slice(0, ADDRESSES_MAX);
  const answers = await Promise.all(others.map((address) => inspectAt(clusters, address)));
  return others.filter((_, index) => (answers[index] as Partial<Inspection>).origin === origin).sort();
}

function invalid(problem: string): Refusal {
  return refuse(status.INVALID_ARGUMENT, problem);
}
