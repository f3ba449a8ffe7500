/**
 * Founds a fleet. The first list of clusters that the cluster with the lowest id stores is the one that counts, so any number of callers
 * can try at once. The cluster with the most definitions becomes the *home*, which takes deployments and changes the list. The others then
 * join through the home, like clusters that are added later. A *foreign* cluster speaks only Zeebe's protocol.
 */
import type { ClusterSpec } from '@millrace/proto/v1/fleet';
import { CLUSTERS_MAX, entryOf, isNewerList } from '../../../core/protocol/fleet-list.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { withEra } from '../../../core/protocol/routing-key-owner.ts';
import { status } from '../../../core/protocol/status.ts';
import { clusterEntry, clusterList, fleet } from '../../../core/protocol/values/fleet.ts';
import type { Random } from '../../platform/random.ts';
import type { Fleet, Inspection } from '../service/context/cluster-link.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import type { Clusters } from './clusters.ts';
import { type Candidate, candidateOf, joinCommand, randomId, refuseSameId, refuseSpec } from './joining.ts';
import { fleetIdOf, joinProblem, nameOf, otherFleetProblem } from './member-checks.ts';
import type { OwnCluster } from './own-cluster.ts';
import { settingsProblem } from './shared-settings.ts';

type Member = Candidate & { readonly seen: Inspection };

/** Resolves with what a cluster of the fleet knows, and the ids of the named clusters that have answered. */
export async function found(
  clusters: Clusters,
  specs: readonly ClusterSpec[],
  random: Random,
): Promise<{ readonly fleet: Fleet; readonly ids: readonly number[] } | Refusal> {
  if (specs.length === 0 || specs.length > 4 * CLUSTERS_MAX)
    return refuse(status.INVALID_ARGUMENT, `a fleet has 1 to ${CLUSTERS_MAX} clusters, and not ${specs.length}`);
  const odd = specs.map(refuseSpec).find((refusal) => refusal !== undefined);
  if (odd !== undefined) return odd;
  const answers = await Promise.all(specs.map((spec) => candidateOf(clusters, spec)));
  const answered = answers.filter((answer): answer is Candidate => !isProblem(answer));
  const existing = existingFleet(answered.filter(isMember));
  if (isProblem(existing)) return existing;
  // A foreign cluster may have got another id in the list.
  const candidates = merged(existing === undefined ? answered : answered.filter(isMember));
  if (isProblem(candidates)) return candidates;
  const first = existing ?? answers.find(isProblem<Refusal>) ?? (await storeFirstList(clusters, candidates, random));
  const known = isProblem(first) ? first : await joinHome(clusters, first, random);
  return isProblem(known) ? known : { fleet: known, ids: candidates.map(({ entry }) => entry.id) };
}

/** Makes a removed or restored cluster the only one of a new fleet, so that it takes creates and deployments again. */
export async function foundAlone(own: OwnCluster, clusterId: number, random: Random): Promise<Fleet | Refusal> {
  if (clusterId !== own.id)
    return refuse(status.FAILED_PRECONDITION, `this is cluster ${own.id}: send the request to the own address of cluster ${clusterId}`);
  const seen = await own.inspect({ withDefinitions: true });
  if (isProblem(seen)) return seen;
  if (seen.fleet === undefined) return refuse(status.FAILED_PRECONDITION, `cluster ${own.id} is in no fleet`);
  const { list: before } = seen.fleet;
  const known = entryOf(before, own.id);
  const { timeline, partitionCount, routedPartitionCount: routedCount } = seen.report;
  if (known?.timeline === Number(timeline))
    return before.clusters.length === 1
      ? seen.fleet
      : refuse(status.FAILED_PRECONDITION, `cluster ${own.id} is a member of its fleet: drain and remove it first`);
  // The former addresses may be those of the original.
  const entry = clusterEntry.complete({ id: own.id, addresses: [own.address], state: 'active', partitionCount, routedCount, joinedAt: 1 });
  const numbers = { forcedBy: own.id, homeId: own.id, keyClusterId: own.id, era: before.era + 1 };
  const list = clusterList.complete({ ...numbers, fleetId: randomId(random), clusters: [entry] });
  return await own.submit(joinCommand({ ...fleet.codec.initial, list }, seen, random));
}

function isMember(candidate: Candidate): candidate is Member {
  return candidate.seen !== undefined;
}

/** Joins the addresses of one cluster, and orders the clusters by id. */
function merged(candidates: readonly Candidate[]): readonly Candidate[] | Refusal {
  const byId = new Map<number, Candidate>();
  for (const { entry, seen } of candidates) {
    const known = byId.get(entry.id) ?? { entry, seen };
    const isSame = seen === undefined ? known.entry.addresses.join() === entry.addresses.join() : known.seen?.origin === seen.origin;
    if (!isSame) return refuseSameId(known.entry, entry);
    byId.set(entry.id, { ...known, entry: { ...known.entry, addresses: [...new Set([...known.entry.addresses, ...entry.addresses])] } });
  }
  return [...byId.values()].sort((left, right) => left.entry.id - right.entry.id);
}

/**
 * The fleet that the clusters are in already. The list of a removed cluster counts, too, so a proxy with old flags still finds the fleet.
 */
function existingFleet(members: readonly Member[]): Fleet | Refusal | undefined {
  const present = members.filter(({ seen }) => fleetIdOf(seen) !== undefined);
  let newest: Fleet | undefined;
  for (const { entry, seen } of present.length > 0 ? present : members) {
    if (seen.fleet === undefined) continue;
    if (newest !== undefined && newest.list.fleetId !== seen.fleet.list.fleetId)
      return refuse(status.FAILED_PRECONDITION, otherFleetProblem(entry));
    if (isNewerList(seen.fleet.list, newest?.list)) newest = seen.fleet;
  }
  return newest;
}

async function storeFirstList(clusters: Clusters, candidates: readonly Candidate[], random: Random): Promise<Fleet | Refusal> {
  const members = candidates.filter(isMember);
  const [lowest] = members;
  const [home] = members.toSorted((left, right) => right.seen.definitions.length - left.seen.definitions.length);
  if (lowest === undefined || home === undefined)
    return refuse(
      status.FAILED_PRECONDITION,
      'all clusters are foreign, and a fleet needs one of this release: start one, and name it too',
    );
  // ABORTED, unlike FAILED_PRECONDITION, does not stop a proxy. It tries again, and succeeds once the cluster is restarted with equal
  // flags.
  const unlike = members.map(({ seen }) => settingsProblem(seen, home.seen)).find((text) => text !== undefined);
  if (unlike !== undefined) return refuse(status.ABORTED, unlike);
  const problem = members.map(({ entry, seen }) => joinProblem(entry, seen, home.seen)).find((text) => text !== undefined);
  if (problem !== undefined) return refuse(status.FAILED_PRECONDITION, problem);
  const { id } = home.entry;
  const entries = candidates.map(({ entry }) => ({ ...entry, joinedAt: 1, state: entry.id === id ? 'active' : entry.state }) as const);
  const list = withEra(
    undefined,
    clusterList.complete({ fleetId: randomId(random), forcedBy: id, homeId: id, keyClusterId: id, clusters: entries }),
  );
  return await clusters.visit(lowest.entry, (cluster) =>
    cluster.submit(joinCommand({ ...fleet.codec.initial, list }, lowest.seen, random)),
  );
}

/** Makes the home join, unless it has. This also finishes the work of a caller that stopped after it had stored the first list. */
async function joinHome(clusters: Clusters, known: Fleet, random: Random): Promise<Fleet | Refusal> {
  const home = entryOf(known.list, known.list.homeId);
  if (home?.identity !== '') return known;
  const joined = await clusters.visit(home, async (cluster) => {
    const seen = await cluster.inspect({ withDefinitions: true });
    return isProblem(seen) ? seen : await cluster.submit(joinCommand(known, seen, random));
  });
  if (isProblem(joined))
    return refuse(joined.code, `${nameOf(home)} is to be the home of the fleet, and has not joined: ${joined.problem}`);
  return joined.list.fleetId === known.list.fleetId ? joined : refuse(status.FAILED_PRECONDITION, otherFleetProblem(home));
}
