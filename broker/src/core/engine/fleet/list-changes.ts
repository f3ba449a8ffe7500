/** The rules by which the home changes one cluster of the list. Each returns the entry afterwards, or why it cannot. */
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
  // Somebody must own the ids.
  const state = isLastOwner(entry, list) ? 'active' : 'joining';
  // Its cut may lie before a change of the owners or the end of an id, so the cluster is asked about all ids until it has looked at its own.
  return { ...entry, ...(timeline !== entry.timeline && formerOwnerOfAll(entry.id)), state, timeline, joinedAt: list.version + 1 };
};

/**
 * The entry of a promoted standby, which has lost nothing since the timeline `completeSince`. If it lacks something that the
 * others have seen, it gets a new pairing, so that all open their subscriptions anew.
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

/** Notes what a cluster says of itself. Identity and timeline are taken once. A higher `joinedAt` renews its pairings. */
export const updated: EntryChange = (entry, { identity, timeline, partitionCount, routedCount, joinedAt, hasArchive }, list) => {
  if (entry.identity === '') return { ...entry, identity, timeline, partitionCount, routedCount };
  if (entry.identity !== identity) return refused(entry, 'update', 'it has another identity');
  if (hasArchive && !entry.hasArchive) return { ...entry, hasArchive };
  return joinedAt > entry.joinedAt ? { ...entry, joinedAt: list.version + 1 } : { ...entry, partitionCount, routedCount };
};

/** Why a cluster cannot leave the list. Whoever asks has seen that it has nothing left. */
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
