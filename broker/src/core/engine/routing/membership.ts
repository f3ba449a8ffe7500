/**
 * What processors need to know about this cluster's role in its fleet. The home is the one cluster of a fleet that takes deployments, fires
 * timer start events and changes the list of clusters. A forced home has taken that role after the former one was lost. A timeline is one
 * unbroken history of a cluster; each restore or promotion of a standby begins a new one.
 */
import { entryOf, type FleetList } from '../../protocol/fleet-list.ts';
import { noCreates, notHome, restoredHome } from '../../protocol/fleet-refusals.ts';
import { PARTITIONS_PER_CLUSTER } from '../../protocol/key.ts';
import type { Rejection } from '../../protocol/record.ts';
import type { EngineConfig, Processing } from '../processing/processing.ts';
import type { State } from '../state/state.ts';

/** What a forced home adds to the versions of definitions and to the list's version and era, to stay clear of numbers it has not seen. */
export const FORCED_SKIP = 1_000;

/** More keys than a partition uses in days. */
const KEY_DISTANCE = 2 ** 36;

export function clusterIdOf({ partition }: EngineConfig): number {
  return Math.floor(partition / PARTITIONS_PER_CLUSTER);
}

/** Whether this cluster decides deployments and fires timer start events. One that is in no fleet does. */
export function isHome(p: Processing): boolean {
  const { list } = p.state.fleet;
  return list === undefined || list.homeId === clusterIdOf(p.config);
}

/** Why this cluster takes no new process instance from a client. Undefined if it does. */
export function refuseCreate(p: Processing): Rejection | undefined {
  const { value } = p.state.fleet;
  if (value === undefined) return undefined;
  const clusterId = clusterIdOf(p.config);
  const state = entryOf(value.list, clusterId)?.state;
  if (state === undefined) return noCreates(clusterId, 'was removed from its fleet');
  if (state !== 'active') return noCreates(clusterId, state === 'lost' ? 'was declared lost' : `is ${state}`);
  if (p.state.fleet.isRestored) return noCreates(clusterId, "was restored from a backup, and waits for 'millrace clusters activate'");
  return value.isBehind ? noCreates(clusterId, 'lacks deployments of its fleet') : undefined;
}

/** On the deployment partition: why it cannot decide about definitions or the list. Undefined if it can. */
export function refuseDecision(p: Processing): Rejection | undefined {
  const { list } = p.state.fleet;
  if (list === undefined) return undefined;
  const clusterId = clusterIdOf(p.config);
  if (list.homeId !== clusterId) return notHome(clusterId, list);
  return entryOf(list, clusterId)?.timeline === timelineOf(p.state) ? undefined : restoredHome(clusterId);
}

/** The timeline of a cluster, from the state of its deployment partition. */
export function timelineOf(state: State): number {
  return state.timeline.lastRestore?.position ?? 0;
}

/**
 * On the deployment partition, before it adopts a list: keeps this cluster's keys apart from those of the site that it has replaced. A
 * member's keys continue above each revision of the definitions that it gets. While a list still names this cluster's former timeline, the
 * old site may get revisions up to `highest`, so this one continues far above that.
 */
export function partKeys(p: Processing, next: FleetList, highest: number): void {
  const timeline = timelineOf(p.state);
  const namesFormer = (list: FleetList | undefined): boolean =>
    ((list && entryOf(list, clusterIdOf(p.config))?.timeline) ?? timeline) < timeline;
  if (highest > p.state.partition.lastKey && (namesFormer(p.state.fleet.list) || namesFormer(next)))
    p.state.partition.useKey(highest + KEY_DISTANCE + (timeline % KEY_DISTANCE));
}

/**
 * How many numbers the next version of a definition leaves out. A home that was replaced by force may have given out numbers that this one
 * has never seen, and so may a single cluster in the period that a restore has lost. `latest`: the latest version, if there is one.
 */
export function skippedVersions(p: Processing, latest: { readonly value: { readonly deploymentKey: number } } | undefined): number {
  const { value } = p.state.fleet;
  if (value === undefined) {
    const { count = 0, lastKey = 0 } = p.state.timeline.losses ?? {};
    return latest === undefined || latest.value.deploymentKey > lastKey ? 0 : FORCED_SKIP * count;
  }
  if (latest !== undefined && latest.value.deploymentKey > value.succession.firstKey) return 0;
  return FORCED_SKIP * (value.list.epoch - 1);
}
