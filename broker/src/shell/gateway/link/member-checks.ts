/**
 * Checks what answers at a cluster's addresses: whether it is the cluster that the fleet's list names, and whether it may join. Each
 * problem names its remedy. The *home* is the cluster that takes the fleet's deployments, and each restore begins a new *timeline*.
 */

import { entryOf, type FleetEntry, type FleetList } from '../../../core/protocol/fleet-list.ts';
import { partitionNumber, wireKey } from '../../../core/protocol/key.ts';
import { LEVELS } from '../../../core/protocol/levels.ts';
import { FORMER_TIMELINE, replacementOf } from '../fleet/remedies.ts';
import type { Inspection } from '../service/context/cluster-link.ts';
import { settingsProblem } from './shared-settings.ts';

/** So many conflicting definitions are named. */
const NAMED_MAX = 3;

type Place = Pick<FleetEntry, 'id' | 'addresses'>;

export function nameOf({ id, addresses }: Place): string {
  return `cluster ${id} at ${addresses[0]}`;
}

/** The fleet that a cluster belongs to. One that was removed belongs to none. */
export function fleetIdOf({ fleet, report }: Inspection): string | undefined {
  return fleet !== undefined && entryOf(fleet.list, report.clusterId) !== undefined ? fleet.list.fleetId : undefined;
}

/** Why what answers at the addresses of an entry is another cluster. */
export function identityProblem({ fleetId, homeId }: FleetList, entry: FleetEntry, seen: Inspection): string | undefined {
  const { clusterId, identity } = seen.report;
  const remedy = `or run ${replacementOf(entry.id, homeId)}`;
  if (clusterId !== entry.id)
    return `the address of ${nameOf(entry)} leads to cluster ${clusterId}: give the right one to 'millrace clusters add', ${remedy}`;
  if ((fleetIdOf(seen) ?? fleetId) !== fleetId) return otherFleetProblem(entry);
  if (entry.identity === '' || entry.identity === identity) return undefined;
  return `${nameOf(entry)} is not the cluster that has joined, for example because its data folder is new: start it with its data, ${remedy}`;
}

/** Why the fleet does not work with what answers at the addresses of an entry. */
export function memberProblem(list: FleetList, entry: FleetEntry, seen: Inspection): string | undefined {
  const problem = identityProblem(list, entry, seen) ?? oldLevelProblem(entry, seen);
  if (problem !== undefined || entry.identity === '' || Number(seen.report.timeline) === entry.timeline) return problem;
  if (Number(seen.report.timeline) < entry.timeline) return `${nameOf(entry)}: ${FORMER_TIMELINE}`;
  const remedy = entry.id === list.homeId ? "force-home ID' with the cluster that has the newest deployments" : `activate ${entry.id}'`;
  return `${nameOf(entry)} was restored from a backup, and has lost what came after it: to accept that, run 'millrace clusters ${remedy}`;
}

function oldLevelProblem(place: Place, { report: { level } }: Inspection): string | undefined {
  if (level >= LEVELS.min) return undefined;
  return `${nameOf(place)} is at feature level ${level}, and this release needs ${LEVELS.min}: upgrade that cluster, and run 'millrace admin finalize' there`;
}

export function otherFleetProblem(place: Place): string {
  return `${nameOf(place)} belongs to another fleet: drain and remove it there first, or start it with an empty data folder`;
}

/**
 * Why a cluster cannot join. Definitions have the same keys in all clusters, so it may only have definitions that the home has under the
 * same keys. Both inspections must have the definitions.
 */
export function joinProblem(place: Place, seen: Inspection, home: Inspection): string | undefined {
  const unlike = oldLevelProblem(place, seen) ?? settingsProblem(seen, home);
  if (unlike !== undefined) return unlike;
  // A former member's definitions came from this fleet, and the home deletes those that are left over.
  if (seen.fleet !== undefined && seen.fleet.list.fleetId === home.fleet?.list.fleetId) return undefined;
  if (fleetIdOf(seen) !== undefined) return otherFleetProblem(place);
  const known = new Set(home.definitions.map(({ key, name, checksum }) => `${key} ${checksum} ${name}`));
  const others = seen.definitions.filter(({ key, name, checksum }) => !known.has(`${key} ${checksum} ${name}`));
  if (others.length === 0) return undefined;
  const named = others.slice(0, NAMED_MAX).map(({ key, name }) => `${name} (key ${wireKey(partitionNumber(place.id, 1), key)})`);
  const more = others.length > NAMED_MAX ? ` and ${others.length - NAMED_MAX} more` : '';
  return (
    `${nameOf(place)} has deployments of its own, which cluster ${home.report.clusterId} lacks or numbers differently: ${named.join(', ')}${more}. ` +
    'Delete them there, start it with an empty data folder, or add it with --foreign to let its instances finish'
  );
}
