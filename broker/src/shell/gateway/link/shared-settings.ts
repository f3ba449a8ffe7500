/**
 * Compares, between the clusters of a fleet, the flags that change what a BPMN model does. An instance must behave the same in whichever
 * cluster it runs. A joining cluster must match the *home*, which takes the fleet's deployments.
 */
import { entryOf, isLinked } from '../../../core/protocol/fleet-list.ts';
import type { InstanceLimitOptions } from '../../../core/protocol/values/partition.ts';
import { partition } from '../../../core/protocol/values/partition.ts';
import { isSameZone } from '../../platform/time-zones.ts';
import type { Fleet, Inspection, Settings } from '../service/context/cluster-link.ts';

const TIME_ZONE = '--time-zone';

export interface SharedOptions extends InstanceLimitOptions {
  readonly timeZone: string;
  readonly multiTenancy: string;
  readonly clock: string;
}

/** An unset limit is reported with its default value, even where a small heap lowers it, because the machines of a fleet may differ. */
export function settingsOf(options: SharedOptions): Settings {
  const { instanceBytesMax, instanceElementsMax } = partition.codec.initial;
  return {
    [TIME_ZONE]: options.timeZone,
    '--multi-tenancy': options.multiTenancy,
    '--clock': options.clock,
    '--instance-variables-mib': String(options.instanceVariablesMib ?? instanceBytesMax / 2 ** 20),
    '--instance-elements-max': String(options.instanceElementsMax ?? instanceElementsMax),
  };
}

/** Why a cluster that is to join does not fit. A build that reports no settings passes. */
export function settingsProblem(seen: Inspection, home: Inspection): string | undefined {
  const wanted = { ...home.settings, ...(home.fleet?.keptZone && isMember(home) ? { [TIME_ZONE]: home.fleet.keptZone } : {}) };
  const [own, others] = differences(seen.settings, wanted);
  if (own === '') return undefined;
  const [id, homeId] = [seen.report.clusterId, home.report.clusterId];
  return `cluster ${id} has ${own}, and cluster ${homeId} has ${others}, so a model would behave differently in them: restart the brokers of cluster ${id} with ${others}`;
}

export interface SettingsProblem {
  readonly text: string;
  /** Makes proxies avoid the cluster. */
  readonly reason?: 'OTHER_SETTINGS';
}

/** What is wrong with the settings of a member. `seen`: the clusters that answer, by id. */
export function memberSettingsProblem(own: Inspection, seen: ReadonlyMap<number, Inspection>, homeId: number): SettingsProblem | undefined {
  const usual = usualMember([...seen.values()], homeId) ?? own;
  const text = settingsProblem(own, usual);
  if (text !== undefined && !actsAlike(own, usual)) return { text, reason: 'OTHER_SETTINGS' };
  const [zone, kept = ''] = [own.settings[TIME_ZONE], own.fleet?.keptZone];
  if (zone === undefined || kept === '' || isSameZone(zone, kept)) return text === undefined ? undefined : { text };
  return {
    text: `cluster ${own.report.clusterId} has ${TIME_ZONE} ${zone}, but keeps ${kept}, that of its fleet, until all clusters have the new one: restart its brokers with ${TIME_ZONE} ${kept}, or the others with ${zone}`,
  };
}

/** One of those with the most common settings. In a tie, the home counts first, and then the lowest id. */
function usualMember(members: readonly Inspection[], homeId: number): Inspection | undefined {
  const voters = members.filter(({ settings }) => Object.keys(settings).length > 0);
  const votes = (member: Inspection): number => voters.filter((other) => actsAlike(member, other)).length;
  const rank = ({ report: { clusterId } }: Inspection): number => (clusterId === homeId ? -1 : clusterId);
  return voters.toSorted((left, right) => votes(right) - votes(left) || rank(left) - rank(right))[0];
}

/** A member's own time zone has no effect, because it keeps that of its fleet. */
function actsAlike(one: Inspection, other: Inspection): boolean {
  return Object.entries(one.settings).every(([flag, value]) => flag === TIME_ZONE || value === (other.settings[flag] ?? value));
}

/** The time zone that the own cluster is to keep from now on, because all clusters have it. Undefined: nothing changes. */
export function agreedZone({ list, keptZone: kept }: Fleet, ownId: number, seen: ReadonlyMap<number, Inspection>): string | undefined {
  const own = seen.get(ownId);
  const zone = own?.settings[TIME_ZONE];
  if (own === undefined || zone === undefined) return undefined;
  if (kept !== '' && isSameZone(kept, zone)) return undefined;
  const zones = list.clusters.filter(isLinked).map(({ id }) => seen.get(id)?.settings[TIME_ZONE]);
  return zones.every((other) => other !== undefined && isSameZone(other, zone)) ? zone : undefined;
}

function isMember({ fleet, report }: Inspection): boolean {
  return fleet !== undefined && entryOf(fleet.list, report.clusterId) !== undefined;
}

/** The flags that differ, with the values of each side. */
function differences(one: Settings, other: Settings): readonly [string, string] {
  const flags = Object.entries(one).flatMap(([flag, value]) => {
    const wanted = other[flag] ?? value;
    return (flag === TIME_ZONE ? isSameZone(value, wanted) : value === wanted) ? [] : flag;
  });
  const textOf = (settings: Settings): string => flags.map((flag) => `${flag} ${settings[flag]}`).join(' ');
  return [textOf(one), textOf(other)];
}
