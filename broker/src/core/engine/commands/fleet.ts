/**
 * Processors of FLEET, which maintain the list of the clusters that form a fleet. All but DISTRIBUTE run on partition 1, and answer with
 * the resulting FLEET CHANGED.
 *
 * The home is the one cluster of a fleet that takes deployments, fires timer start events and changes the list of clusters. The others
 * adopt its list. The role passes on by HAND_OVER, or by FORCE if the home is lost, which begins a new epoch. The succession is what the
 * next home takes over, mainly the open timers. A revision numbers the state of the home's definitions. A cluster gets a new timeline
 * whenever it is restored or its standby is promoted.
 */

import { entryOf, type FleetEntry, type FleetList, isNewerList } from '../../protocol/fleet-list.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { settled } from '../../protocol/routing-key-owner.ts';
import { fleet } from '../../protocol/values/fleet.ts';
import { DEFAULT_WEIGHT } from '../../protocol/weighted-scores.ts';
import { definitionsDigest } from '../bpmn/deployment/stored-deployments.ts';
import { changeFleet, storeFleet } from '../fleet/change.ts';
import { activated, drained, type EntryChange, lost, promoted, refuseRemoval, relocated, updated } from '../fleet/list-changes.ts';
import { rememberReleased } from '../fleet/move/released.ts';
import { following, withNextWeights } from '../fleet/next-list.ts';
import { furthestOf, keepSchedule, scheduleOf } from '../fleet/schedule-copy.ts';
import { giveUpHome, takeHome } from '../fleet/succession.ts';
import { hasOldShare, refuseTooSmall, termsOf } from '../jobs/limits/fleet-share.ts';
import type { Processing, Processor, Processors } from '../processing/processing.ts';
import { acknowledge, answerWhenDistributed, isProcessedDistribution, releaseCallers } from '../routing/distribution.ts';
import { clusterIdOf, FORCED_SKIP, isHome, partKeys, refuseDecision, timelineOf } from '../routing/membership.ts';
import { endedPairings } from '../routing/pairing.ts';
import { renewLimits } from './job-limit.ts';

type Command = RecordOf<'FLEET'>;
type Fleet = Command['value'];
/** `known` is the fleet as this partition has stored it, and `asked` the value of the command. */
type MemberProcessor = (p: Processing, known: Fleet, asked: Fleet) => Rejection | undefined;

export const fleetCommands: Processors<'FLEET'> = {
  JOIN: join,
  ADOPT: asMember(adopt),
  FORCE: asMember(force),
  RELOCATE: asMember(relocate),
  SCHEDULE: asMember(schedule),
  KEEP_ZONE: asMember((p, known, { keptZone }) => void (keptZone === known.keptZone || changeFleet(p, { keptZone }))),
  ADD: asHome(add),
  WEIGH: asHome(weigh),
  DRAIN: asHome(changing(drained)),
  ACTIVATE: asHome(changing(activated)),
  LOSE: asHome(changing(lost)),
  UPDATE: asHome(changing(updated)),
  PROMOTE: asHome(atSameList(changing(promoted))),
  SETTLE: asHome(atSameList((p, { list }, { cluster }) => decide(p, list, settled(list, cluster.id, list.era, cluster.heldHashes)))),
  PLACE: asHome(atSameList(place)),
  REMOVE: asHome(atSameList(remove)),
  HAND_OVER: asHome(atSameList(handOver)),
  RELEASE(p, { value }) {
    releaseCallers(p, value.revision);
    p.answer(p.compose('FLEET', 'CHANGED', -1, p.state.fleet.value ?? {}));
    return undefined;
  },
  DISTRIBUTE(p, { key, value }) {
    if (!isProcessedDistribution(p, key)) storeFleet(p, key, value);
    acknowledge(p, key);
    return undefined;
  },
};

function asMember(processor: MemberProcessor): Processor<'FLEET'> {
  return (p, { value }) => {
    const known = p.state.fleet.value;
    if (known === undefined || known.list.fleetId !== value.list.fleetId)
      return rejection('INVALID_STATE', `Expected cluster ${clusterIdOf(p.config)} to be in fleet ${value.list.fleetId}, but it is not`);
    return processor(p, known, value) ?? answer(p);
  };
}

function asHome(processor: MemberProcessor): Processor<'FLEET'> {
  return asMember((p, known, asked) => refuseDecision(p) ?? processor(p, known, asked));
}

/** For commands that the home has decided from the reports of the clusters. Those reports hold only for one version of the list. */
function atSameList(processor: MemberProcessor): MemberProcessor {
  return (p, known, asked) =>
    asked.listVersion === known.list.version
      ? processor(p, known, asked)
      : rejection(
          'INVALID_STATE',
          `Expected version ${asked.listVersion} of the list of clusters, but it has changed meanwhile: try again`,
          { name: 'FLEET_CHANGED' },
        );
}

function answer(p: Processing): undefined {
  renewLimits(p, (limit) => hasOldShare(p, limit));
  answerWhenDistributed(p, p.compose('FLEET', 'CHANGED', -1, p.state.fleet.value ?? {}));
}

/** Makes this cluster a member. A member keeps its list and answers with it, so two callers who found a fleet at once get the same one. */
function join(p: Processing, { value: { list, succession, identity, digest, keyFloor } }: Command): Rejection | undefined {
  const clusterId = clusterIdOf(p.config);
  const known = p.state.fleet.list;
  const isLeaving = p.state.fleet.isRestored && list.clusters.length === 1;
  if (known !== undefined && (known.fleetId === list.fleetId || (entryOf(known, clusterId) !== undefined && !isLeaving))) return answer(p);
  const entry = entryOf(list, clusterId);
  if (entry === undefined || entry.identity !== '')
    return rejection('INVALID_STATE', `Expected a list with a free place for cluster ${clusterId}, but it has none`);
  if (digest !== definitionsDigest(p.state))
    return rejection(
      'INVALID_STATE',
      `Expected the definitions of cluster ${clusterId} to stay as they were, but they have changed: try again`,
      { name: 'FLEET_CHANGED' },
    );
  if (list.homeId === clusterId) {
    const tooSmall = refuseTooSmall(p.state.jobLimits.all().map(termsOf), list);
    if (tooSmall !== undefined) return tooSmall;
    const own = { ...entry, identity, timeline: timelineOf(p.state) };
    const revision = p.nextKey();
    const first = { ...withEntry(list, own), version: list.version + 1 };
    if (!isHome(p)) takeHome(p, succession);
    changeFleet(p, { ...fleet.codec.initial, list: first, identity, revision, knownRevision: revision });
  } else {
    giveUpHome(p);
    changeFleet(p, { ...fleet.codec.initial, list, succession, identity, keyFloor });
  }
  return answer(p);
}

function schedule(p: Processing, { list }: Fleet, asked: Fleet): Rejection | undefined {
  if (isHome(p) || asked.list.epoch !== list.epoch || asked.list.homeId !== list.homeId)
    return rejection('INVALID_STATE', `Expected timers from the home of the fleet, but they are from cluster ${asked.list.homeId}`);
  keepSchedule(p, asked.schedule);
  return undefined;
}

function adopt(p: Processing, known: Fleet, { list, succession, knownRevision }: Fleet): undefined {
  if (!isNewerList(list, known.list)) return;
  partKeys(p, list, Math.max(knownRevision, succession.firstKey));
  const wasHome = isHome(p);
  const becomesHome = list.homeId === clusterIdOf(p.config);
  if (wasHome && !becomesHome) giveUpHome(p);
  // The revisions of two epochs cannot be compared, and the cluster may have definitions that the forced home lacks.
  const isForced = list.epoch !== known.list.epoch || list.forcedBy !== known.list.forcedBy;
  const revisions = isForced && !becomesHome ? { revision: 0, knownRevision: 0 } : {};
  // A rejoining cluster is active at once if no other one is. So `isBehind`, not its state, must keep new instances away from it.
  const hasRejoined = entryOf(list, clusterIdOf(p.config))?.joinedAt !== entryOf(known.list, clusterIdOf(p.config))?.joinedAt;
  const isBehind = known.isBehind || (hasRejoined && !becomesHome && knownRevision > (revisions.revision ?? known.revision));
  changeFleet(p, { list, succession, ...revisions, isBehind, ...(isForced && endedPairings(p, known, list)) });
  if (!becomesHome || (wasHome && !succession.hasTimers)) return;
  if (wasHome) giveUpHome(p);
  // A restored cluster may learn from the list that it was the home. It may change the list only after a FORCE.
  const taken = takeHome(p, succession);
  if (refuseDecision(p) === undefined) changeFleet(p, { list: { ...list, version: list.version + 1 }, succession: taken, isBehind: false });
}

/**
 * Makes this cluster the home without the consent of the former one. `asked.list` is the newest list that the caller has found, and
 * `asked.revision` a key above those of all clusters.
 *
 * A promoted standby names itself in `asked.cluster`, even when another cluster becomes the home. If the site that it replaces stayed in
 * the list, that site would get the new revision, and then give out the same keys as the standby.
 */
function force(p: Processing, known: Fleet, asked: Fleet): Rejection | undefined {
  const clusterId = clusterIdOf(p.config);
  const { list, succession } = isNewerList(asked.list, known.list) ? asked : known;
  const entry = entryOf(list, clusterId);
  if (entry?.identity !== known.identity) return unknownCluster(clusterId);
  const timeline = timelineOf(p.state);
  if (list === known.list && refuseDecision(p) === undefined) return undefined;
  const firstKey = Math.max(asked.revision, p.nextKey());
  p.state.partition.useKey(firstKey);
  const keepsTimers = isHome(p) && !succession.hasTimers && asked.schedule.length === 0;
  if (asked.schedule.length > 0) keepSchedule(p, furthestOf(isHome(p) ? scheduleOf(p.state) : p.state.fleet.schedule, asked.schedule));
  if (isHome(p) && !keepsTimers) giveUpHome(p);
  const taken = keepsTimers ? succession : takeHome(p, succession);
  const skipped = { ...list, version: list.version + FORCED_SKIP, era: list.era + FORCED_SKIP };
  const former = asked.cluster.identity === '' ? undefined : entryOf(list, asked.cluster.id);
  const standby = former && relocated(former, asked.cluster, skipped, asked.timeline);
  if (isProblem<Rejection>(standby)) return standby;
  const own =
    entry.state === 'lost' || entry.timeline !== timeline ? (activated(entry, { ...entry, timeline }, skipped) as FleetEntry) : entry;
  const forced = {
    ...withEntry(withEntry(skipped, own), standby ?? own),
    version: skipped.version + 1,
    epoch: list.epoch + 1,
    forcedBy: clusterId,
    homeId: clusterId,
  };
  const next = { list: following(skipped, forced), succession: { ...taken, firstKey } };
  changeFleet(p, { ...next, ...endedPairings(p, known, next.list), revision: firstKey, knownRevision: firstKey, isBehind: false });
  return undefined;
}

/**
 * Enters the addresses and the timeline of a promoted standby. The home may do so for itself only if it has lost nothing; else it needs
 * FORCE.
 */
function relocate(p: Processing, { list, succession }: Fleet, { cluster, timeline: completeSince }: Fleet): Rejection | undefined {
  const entry = entryOf(list, cluster.id);
  if (entry === undefined) return unknownCluster(cluster.id);
  const isOwn = isHome(p) && cluster.id === list.homeId && cluster.timeline === timelineOf(p.state) && completeSince <= entry.timeline;
  const changed = (isOwn ? undefined : refuseDecision(p)) ?? relocated(entry, cluster, list, completeSince);
  if (isProblem<Rejection>(changed)) return changed;
  // The cluster has become the home during its promotion, and has opened the timers then. So they are dropped from the succession.
  if (succession.hasTimers)
    changeFleet(p, { succession: { ...fleet.codec.initial.succession, firstKey: succession.firstKey }, isBehind: false });
  return decide(p, list, withEntry(list, changed));
}

function add(p: Processing, { list }: Fleet, { cluster }: Fleet): Rejection | undefined {
  const { id, addresses, site, isForeign } = cluster;
  const entry = entryOf(list, id);
  if (entry === undefined) {
    const state = isForeign ? 'active' : 'joining';
    const added = withEntry(list, { ...cluster, identity: '', state, joinedAt: list.version + 1, formerSets: [], heldHashes: [] });
    const isWeighted = list.nextWeights.length > 0 || cluster.weight !== DEFAULT_WEIGHT;
    const tooSmall = refuseTooSmall(p.state.jobLimits.all().map(termsOf), added);
    return tooSmall ?? decide(p, list, isWeighted && !isForeign ? withNextWeights(added) : added);
  }
  const isSame = entry.identity === '' ? entry.addresses.some((one) => addresses.includes(one)) : entry.identity === cluster.identity;
  if (isSame && entry.isForeign === isForeign) return decide(p, list, withEntry(list, { ...entry, addresses, site }));
  return rejection(
    'ALREADY_EXISTS',
    `Expected a new cluster id, but the clusters at ${entry.addresses[0]} and ${addresses[0]} both have the id ${id}: start the new one with another --cluster-id and an empty data folder, or add it as a foreign cluster`,
  );
}

function weigh(p: Processing, { list }: Fleet, { cluster: { id, weight } }: Fleet): Rejection | undefined {
  const entry = entryOf(list, id);
  if (entry === undefined) return unknownCluster(id);
  const weighed = withEntry(list, { ...entry, weight });
  return decide(p, list, entry.isForeign ? weighed : withNextWeights(weighed));
}

function changing(change: EntryChange): MemberProcessor {
  return (p, { list }, { cluster }) => {
    const entry = entryOf(list, cluster.id);
    const changed = entry === undefined ? unknownCluster(cluster.id) : change(entry, cluster, list);
    return isProblem<Rejection>(changed) ? changed : decide(p, list, withEntry(list, changed));
  };
}

function place(p: Processing, { list }: Fleet, asked: Fleet): undefined {
  const clusters = list.clusters.map((entry) => entryOf(asked.list, entry.id) ?? entry);
  const { hasPlaces, ownerWeights } = asked.list;
  return decide(p, list, { ...list, clusters, hasPlaces, ownerWeights });
}

function remove(p: Processing, { list }: Fleet, { cluster, releasedMoves }: Fleet): Rejection | undefined {
  const entry = entryOf(list, cluster.id);
  if (entry === undefined) return undefined;
  rememberReleased(p, releasedMoves);
  return refuseRemoval(entry, list) ?? decide(p, list, { ...list, clusters: list.clusters.filter((one) => one !== entry) });
}

/**
 * Passes the role of home to a cluster that has all definitions. One step closes the timers and ends deployments here, so none runs twice.
 */
function handOver(p: Processing, { list, succession, revision }: Fleet, asked: Fleet): Rejection | undefined {
  const entry = entryOf(list, asked.cluster.id);
  if (entry?.state !== 'active' || entry.isForeign || entry.id === list.homeId || asked.revision !== revision)
    return rejection('INVALID_STATE', `Expected cluster ${asked.cluster.id} to be active and to have all deployments, but it is not so`);
  keepSchedule(p, scheduleOf(p.state));
  const handed = { ...succession, ...giveUpHome(p) };
  changeFleet(p, { list: { ...list, version: list.version + 1, homeId: entry.id }, succession: handed });
  return undefined;
}

/** Makes a list the next version, unless it says the same as the present one. */
function decide(p: Processing, before: FleetList, after: FleetList): undefined {
  if (JSON.stringify(after) !== JSON.stringify(before))
    changeFleet(p, { list: following(before, { ...after, version: before.version + 1 }) });
}

function withEntry(list: FleetList, entry: FleetEntry): FleetList {
  return { ...list, clusters: [...list.clusters.filter(({ id }) => id !== entry.id), entry].sort((left, right) => left.id - right.id) };
}

function unknownCluster(clusterId: number): Rejection {
  return rejection('NOT_FOUND', `Expected to find cluster ${clusterId} in the fleet, but there is none: 'millrace clusters' lists them`);
}
