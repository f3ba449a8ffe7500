/** The flags that change what a model does. In a fleet, that must not depend on the cluster in which an instance runs. */
import { entryOf, isLinked } from '../../../core/protocol/fleet-list.ts';
import { FLEET_MEMORY_LEVEL } from '../../../core/protocol/values/fleet.ts';
import type { InstanceLimitOptions } from '../../../core/protocol/values/partition.ts';
import { partition } from '../../../core/protocol/values/partition.ts';
import { isSameZone } from '../../cluster/clocks/clock-majority.ts';
import type { Fleet, Inspection, Settings } from '../service/cluster-link.ts';

const TIME_ZONE = '--time-zone';

export interface SharedOptions extends InstanceLimitOptions {
  readonly timeZone: string;
  readonly multiTenancy: string;
  readonly clock: string;
}

/** A default limit counts in full also where a small heap lowers it, because the machines of a fleet may differ. */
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

/** What is wrong with the settings of a member. */
export function memberSettingsProblem(own: Inspection, home: Inspection | undefined): string | undefined {
  const [zone, kept = ''] = [own.settings[TIME_ZONE], own.fleet?.keptZone];
  if (zone !== undefined && kept !== '' && !isSameZone(zone, kept))
    return `cluster ${own.report.clusterId} has ${TIME_ZONE} ${zone}, but keeps ${kept}, that of its fleet, until all clusters have the new one: restart its brokers with ${TIME_ZONE} ${kept}, or the others with ${zone}`;
  return home && settingsProblem(own, home);
}

/** The time zone that the own cluster is to keep from now on, because all clusters have it. Undefined: nothing changes. */
export function agreedZone({ list, keptZone: kept }: Fleet, ownId: number, seen: ReadonlyMap<number, Inspection>): string | undefined {
  const own = seen.get(ownId);
  const zone = own?.settings[TIME_ZONE];
  if (own === undefined || zone === undefined || own.report.level < FLEET_MEMORY_LEVEL) return undefined;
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
