/**
 * Decides the changes that the *home*, the cluster that keeps a fleet's list of clusters, makes by itself from what the clusters report: it
 * records their identities and sizes, activates those that have joined, hands its role over when it drains, and settles routing changes.
 *
 * Each id or correlation key has an owner cluster. When owners change, a new *era* begins, and former owners are still asked about a key
 * until the list has the hashes of those that they hold. The *places* of a correlation key are the clusters in which its messages and
 * subscriptions meet.
 */
import { type FleetEntry, type FleetList, isLinked, isNewerList, pairingIn } from '../../../core/protocol/fleet-list.ts';
import { isReweighing, placedEntries } from '../../../core/protocol/message-places.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { ARCHIVE_MARK_LEVEL } from '../../../core/protocol/values/fleet.ts';
import type { Fleet, Inspection } from '../service/context/cluster-link.ts';
import { changeCommand, fleetCommand } from './member-cluster.ts';

/** Returns the next change; undefined if none is due. `seen` has the clusters that answer and are the ones that the list names. */
export function nextChange({ list, revision }: Fleet, seen: ReadonlyMap<number, Inspection>): AnyCommand | undefined {
  const answering = list.clusters.flatMap((entry) => {
    const inspection = entry.state === 'lost' ? undefined : seen.get(entry.id);
    return inspection?.fleet?.list.fleetId === list.fleetId ? { ...inspection, entry } : [];
  });
  for (const { entry, report, fleet } of answering) {
    const { identity, partitionCount, routedPartitionCount: routedCount } = report;
    // Both counts only grow, and a gateway may report old ones, so only higher counts are taken.
    if (entry.identity === '' || partitionCount > entry.partitionCount || routedCount > entry.routedCount)
      return changeCommand('UPDATE', list, { id: entry.id, identity, timeline: Number(report.timeline), partitionCount, routedCount });
    if (fleet?.endedPairings.some((pairing, otherId) => pairing > 0 && pairing === pairingIn(list, entry.id, otherId)))
      return changeCommand('UPDATE', list, { ...entry, joinedAt: entry.joinedAt + 1 });
  }
  const unmarked = answering.find(({ entry, report }) => report.hasArchive === true && !entry.hasArchive);
  if (unmarked !== undefined && readsArchiveMarks(list, seen))
    return changeCommand('UPDATE', list, { ...unmarked.entry, hasArchive: true });
  const current = answering.filter(({ entry, report }) => isLinked(entry) && report.listVersion === list.version);
  const whole = current.filter(({ report }) => report.silentPartitions.length === 0);
  const complete = whole.filter(({ report }) => Number(report.revision) === revision).map(({ entry }) => entry);
  const isInformed = ({ id }: FleetEntry): boolean =>
    current.length === answering.length && !current.some(({ report }) => report.uninformedClusters.includes(id));
  const joined = complete.find((entry) => entry.state === 'joining' && isInformed(entry));
  if (joined !== undefined) return changeCommand('PROMOTE', list, { id: joined.id });
  const isLeaving = list.clusters.some(({ id, state }) => id === list.homeId && state === 'draining');
  const successor = isLeaving ? complete.find(({ state }) => state === 'active') : undefined;
  if (successor !== undefined) return changeCommand('HAND_OVER', list, { id: successor.id }, { revision });
  const settled = whole.find(({ entry, searchedEra, heldHashes }) => searchedEra === list.era && isNarrower(heldHashes, entry));
  if (settled !== undefined) return changeCommand('SETTLE', list, { id: settled.entry.id, heldHashes: settled.heldHashes });
  const isQuiet = current.length === answering.length && !current.some(({ fleet }) => isNewerList(list, fleet?.list));
  return isQuiet ? nextPlacing(list, new Map(current.map((one) => [one.entry.id, one]))) : undefined;
}

function readsArchiveMarks({ clusters }: FleetList, seen: ReadonlyMap<number, Inspection>): boolean {
  return clusters.every(
    ({ id, isForeign, state }) => isForeign || state === 'lost' || (seen.get(id)?.report.level ?? 0) >= ARCHIVE_MARK_LEVEL,
  );
}

/**
 * Returns the next change of the places, or of the weights that decide owners. `current`: the clusters that answer. They all have this
 * list.
 */
function nextPlacing(list: FleetList, current: ReadonlyMap<number, Inspection>): AnyCommand | undefined {
  if (list.hasPlaces) {
    const changed = current.has(list.homeId) ? placedEntries(list, current) : [];
    if (changed.length > 0) return placeCommand(list, true, changed);
    return isReweighing(list) && mayReweigh(list, current) ? placeCommand({ ...list, ownerWeights: list.nextWeights }, true) : undefined;
  }
  const members = list.clusters.filter(({ isForeign }) => !isForeign);
  const isAble = members.length > 1 && members.every(({ id }) => current.has(id));
  return isAble ? placeCommand(list, true) : undefined;
}

/**
 * New weights make every cluster a former owner, which is asked about all ids. So all must answer: one that is down would block those
 * calls.
 */
function mayReweigh(list: FleetList, current: ReadonlyMap<number, Inspection>): boolean {
  return list.clusters.filter(isLinked).every(({ id }) => {
    const seen = current.get(id);
    return seen?.report.silentPartitions.length === 0 && seen.copyingClusters.length === 0;
  });
}

function placeCommand(list: FleetList, hasPlaces: boolean, clusters: readonly FleetEntry[] = []): AnyCommand {
  return fleetCommand('PLACE', { list: { ...list, hasPlaces, clusters }, listVersion: list.version });
}

/**
 * Whether the hashes of the ids that a former owner holds are worth storing. Known hashes are replaced only when half of them are gone,
 * because each change of the list is written in all partitions.
 */
function isNarrower(found: readonly number[], { formerSets, heldHashes }: FleetEntry): boolean {
  return formerSets.length > 0 || (heldHashes.length > 0 && found.length <= heldHashes.length / 2);
}
