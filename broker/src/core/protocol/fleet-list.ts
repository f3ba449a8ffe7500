/**
 * Helpers for the list of the clusters of a fleet (several clusters behind one address), as the engine, brokers and proxies read it. A
 * *foreign* cluster speaks only Zeebe's protocol, and a *lost* one was given up by an operator. `fleet.proto` explains each member.
 */
import type { FieldValue } from './field.ts';
import type { clusterEntry, clusterList } from './values/fleet.ts';

export type FleetList = FieldValue<typeof clusterList>;
export type FleetEntry = FieldValue<typeof clusterEntry>;

/** Cluster ids are below this. */
export const CLUSTERS_MAX = 16;

/** Whether `list` replaces `known`, which must be of the same fleet. */
export function isNewerList(list: FleetList, known: FleetList | undefined): boolean {
  return known === undefined || (list.epoch - known.epoch || list.forcedBy - known.forcedBy || list.version - known.version) > 0;
}

export function entryOf(list: FleetList, clusterId: number): FleetEntry | undefined {
  return list.clusters.find(({ id }) => id === clusterId);
}

/**
 * The ids of the clusters among which routing keys (such as business ids and correlation keys) are divided, ascending. There is at least
 * one.
 */
export function ownersOf(list: FleetList): readonly number[] {
  return list.clusters.filter(({ state, isForeign }) => state === 'active' && !isForeign).map(({ id }) => id);
}

/** Whether the brokers of a cluster exchange commands with the other clusters. It has an `identity` once it has joined. */
export function isLinked({ state, isForeign, identity }: FleetEntry): boolean {
  return !isForeign && state !== 'lost' && identity !== '';
}

/** The version of the list since which two clusters are both members; 0 if they are not. */
export function pairingIn(list: FleetList, oneId: number, otherId: number): number {
  const [one, other] = [entryOf(list, oneId), entryOf(list, otherId)];
  if (one === undefined || other === undefined || one === other || !isLinked(one) || !isLinked(other)) return 0;
  return Math.max(one.joinedAt, other.joinedAt, 1);
}
