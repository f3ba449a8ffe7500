/** What the home changes in the list by itself, from what the clusters report. */
import { type FleetEntry, type FleetList, isLinked, isNewerList, pairingIn } from '../../../core/protocol/fleet-list.ts';
import { isReweighing, placedEntries } from '../../../core/protocol/message-places.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { ARCHIVE_MARK_LEVEL } from '../../../core/protocol/values/fleet.ts';
import type { Fleet, Inspection } from '../service/context/cluster-link.ts';
import { changeCommand, fleetCommand } from './member-cluster.ts';

/** Returns the next change; undefined if none is due. `seen` has the clusters that answer and are what the list means. */
export function nextChange({ list, revision }: Fleet, seen: ReadonlyMap<number, Inspection>): AnyCommand | undefined {
  const answering = list.clusters.flatMap((entry) => {
    const inspection = entry.state === 'lost' ? undefined : seen.get(entry.id);
    return inspection?.fleet?.list.fleetId === list.fleetId ? { ...inspection, entry } : [];
  });
  for (const { entry, report, fleet } of answering) {
    const { identity, partitionCount, routedPartitionCount: routedCount } = report;
    // Both counts only grow, and a gateway may hear late of it.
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

/** `current`: the clusters that answer. They all have this list. */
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

/** After the change, every cluster is a former owner. One that is down would stop calls whose ids it does not even hold. */
function mayReweigh(list: FleetList, current: ReadonlyMap<number, Inspection>): boolean {
  return list.clusters.filter(isLinked).every(({ id }) => {
    const seen = current.get(id);
    return seen?.report.silentPartitions.length === 0 && seen.copyingClusters.length === 0;
  });
}

function placeCommand(list: FleetList, hasPlaces: boolean, clusters: readonly FleetEntry[] = []): AnyCommand {
  return fleetCommand('PLACE', { list: { ...list, hasPlaces, clusters }, listVersion: list.version });
}

/** Hashes are replaced only when half of them are gone, because each change of the list is written in all partitions. */
function isNarrower(found: readonly number[], { formerSets, heldHashes }: FleetEntry): boolean {
  return formerSets.length > 0 || (heldHashes.length > 0 && found.length <= heldHashes.length / 2);
}
