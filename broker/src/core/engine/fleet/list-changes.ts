/**
 * The rules for changing one cluster's entry in the list of a fleet. Each returns the new entry, or why it cannot change. The home is the
 * one cluster of a fleet that takes deployments, fires timer start events and changes the list of clusters.
 *
 * The active clusters own the ids of jobs, instances and messages by hash. A cluster gets a new timeline when it is restored or its standby
 * is promoted. Raising `joinedAt` makes it join anew, upon which the clusters open their message subscriptions in each other again.
 */
import { type FleetEntry, type FleetList, ownersOf } from '../../protocol/fleet-list.ts';
import { type Rejection, rejection } from '../../protocol/record.ts';
import { formerOwnerOfAll } from '../../protocol/routing-key-owner.ts';

/** `asked` is the entry of the command, with the members that its intent needs. */
export type EntryChange = (entry: FleetEntry, asked: FleetEntry, list: FleetList) => FleetEntry | Rejection;

export const drained: EntryChange = (entry, _asked, list) => {
  if (entry.state === 'lost')
    return refused(entry, 'drain', `it was declared lost: remove it, or run 'millrace clusters activate ${entry.id}' first`);
  return refuseLastOwner(entry, 'drain', list) ?? { ...entry, state: 'draining' };
};

/** A cluster that may have missed something joins again. `asked.timeline`: the one that the cluster has now. */
export const activated: EntryChange = (entry, { timeline }, list) => {
  if (entry.isForeign) return { ...entry, state: 'active' };
  if (entry.identity === '') return { ...entry, state: 'joining' };
  if (entry.state !== 'lost' && timeline === entry.timeline) return entry.state === 'draining' ? { ...entry, state: 'active' } : entry;
  // The last owner is active at once, because some cluster must own the ids.
  const state = isLastOwner(entry, list) ? 'active' : 'joining';
  // A restored cluster may have ids that it no longer owns or that had ended. So it is asked about all ids until it has scanned its own.
  return { ...entry, ...(timeline !== entry.timeline && formerOwnerOfAll(entry.id)), state, timeline, joinedAt: list.version + 1 };
};

/**
 * The entry of a promoted standby, which has lost nothing since the timeline `completeSince`. If it lacks something that the others have
 * seen, it joins again, so that all clusters open their subscriptions anew.
 */
export function relocated(entry: FleetEntry, asked: FleetEntry, list: FleetList, completeSince: number): FleetEntry | Rejection {
  const { identity, timeline, addresses } = asked;
  if (identity !== entry.identity || timeline < entry.timeline) return refused(entry, 'relocate', 'another copy of it has taken its place');
  if (timeline === entry.timeline) return entry;
  if (entry.state !== 'lost' && completeSince <= entry.timeline) return { ...entry, timeline, addresses };
  const rejoined = { ...(activated(entry, asked, list) as FleetEntry), addresses };
  return entry.state === 'draining' ? { ...rejoined, state: 'draining' } : rejoined;
}

export const lost: EntryChange = (entry, _asked, list) =>
  refuseHome(entry, 'give up', list, "run 'millrace clusters force-home ID' with another cluster first") ??
  refuseLastOwner(entry, 'give up', list) ?? { ...entry, state: 'lost' };

export const promoted: EntryChange = (entry) => (entry.state === 'joining' ? { ...entry, state: 'active' } : entry);

/** Notes what a cluster reports about itself. Identity and timeline are taken only once. A higher `joinedAt` makes it join anew. */
export const updated: EntryChange = (entry, { identity, timeline, partitionCount, routedCount, joinedAt, hasArchive }, list) => {
  if (entry.identity === '') return { ...entry, identity, timeline, partitionCount, routedCount };
  if (entry.identity !== identity) return refused(entry, 'update', 'it has another identity');
  if (hasArchive && !entry.hasArchive) return { ...entry, hasArchive };
  return joinedAt > entry.joinedAt ? { ...entry, joinedAt: list.version + 1 } : { ...entry, partitionCount, routedCount };
};

/** Why a cluster cannot leave the list. The caller has already checked that the cluster has no work left. */
export function refuseRemoval(entry: FleetEntry, list: FleetList): Rejection | undefined {
  const hasJoined = entry.isForeign || entry.identity !== '';
  if (entry.state === 'active' || (entry.state === 'joining' && hasJoined))
    return refused(entry, 'remove', `it is ${entry.state}: run 'millrace clusters drain ${entry.id}' first`);
  return refuseHome(entry, 'remove', list, 'it hands over when an active cluster answers and has all deployments; try again then');
}

function refuseHome(entry: FleetEntry, verb: string, list: FleetList, remedy: string): Rejection | undefined {
  return entry.id === list.homeId ? refused(entry, verb, `it is the home of the fleet: ${remedy}`) : undefined;
}

function isLastOwner({ id }: FleetEntry, list: FleetList): boolean {
  return ownersOf(list).every((owner) => owner === id);
}

function refuseLastOwner(entry: FleetEntry, verb: string, list: FleetList): Rejection | undefined {
  if (!isLastOwner(entry, list)) return undefined;
  return refused(entry, verb, 'it is the last active cluster that is not foreign: add or activate another one first');
}

function refused({ id }: FleetEntry, verb: string, reason: string): Rejection {
  return rejection('INVALID_STATE', `Expected to ${verb} cluster ${id}, but ${reason}`);
}
