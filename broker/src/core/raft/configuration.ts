/**
 * The members of a Raft group, and how they may change: one voter at a time, or any number through a joint configuration (Ongaro's Raft
 * thesis, section 4.3).
 */
import type { Voters } from './quorum.ts';

/**
 * Members of the group. All lists are in ascending order; a configuration never changes, it is
 * replaced.
 */
export interface Configuration extends Voters {
  /** Members that get entries and do not count. */
  readonly learners: readonly number[];
  /** Voters of the outgoing group that become learners when the joint configuration ends. */
  readonly nextLearners: readonly number[];
  /** The leader ends the joint configuration by itself. */
  readonly leavesByItself: boolean;
  /** Names the cluster of the group, in ASCII. It never changes once it is set. */
  readonly identity?: string;
}

/** A configuration without members: a node that waits until a leader adds it. */
export const EMPTY_CONFIGURATION: Configuration = { voters: [], outgoing: [], learners: [], nextLearners: [], leavesByItself: false };

/** One step of a change. `addVoter` also promotes a learner, `addLearner` also demotes a voter. */
export interface MemberChange {
  readonly kind: 'addVoter' | 'addLearner' | 'remove';
  readonly id: number;
}

/** A change of the configuration. */
export interface ConfigChange {
  /**
   * `auto`: directly when at most one voter changes, else through a joint configuration that ends by itself. `joint`: through a joint
   * configuration that ends by itself. `jointExplicit`: through a joint configuration that ends only when the caller proposes
   * {@link LEAVE_JOINT}.
   */
  readonly transition: 'auto' | 'joint' | 'jointExplicit';
  readonly members: readonly MemberChange[];
  /** If this is set, the change leaves the members alone, and only gives an identity to a group that has none. */
  readonly identity?: string;
}

/** The change that ends a joint configuration. */
export const LEAVE_JOINT: ConfigChange = { transition: 'auto', members: [] };

/** A configuration after a change. */
export interface Changed {
  readonly configuration: Configuration;
  /** Members that the change has removed, even if it has added them again. Their replication progress must be discarded. */
  readonly removed: ReadonlySet<number>;
}

/** Whether two groups must agree. */
export function isJoint(configuration: Voters): boolean {
  return configuration.outgoing.length > 0;
}

/** All members, in ascending order. */
export function membersOf({ voters, outgoing, learners }: Configuration): readonly number[] {
  return ascending(new Set([...voters, ...outgoing, ...learners]));
}

/** Applies a change; a string says why that cannot be. */
export function changeConfiguration(before: Configuration, change: ConfigChange): Changed | string {
  const identity = before.identity ?? change.identity;
  const changed = change.identity === undefined ? changeMembers(before, change) : { configuration: before, removed: new Set<number>() };
  if (typeof changed === 'string' || identity === undefined) return changed;
  return { ...changed, configuration: { ...changed.configuration, identity } };
}

function changeMembers(before: Configuration, change: ConfigChange): Changed | string {
  if (change.transition === 'auto' && change.members.length === 0) return leaveJoint(before);
  if (change.transition !== 'auto' || change.members.length > 1)
    return enterJoint(before, change.members, change.transition !== 'jointExplicit');
  return changeOne(before, change.members);
}

/** Changes at most one voter, without a joint configuration. */
export function changeOne(before: Configuration, members: readonly MemberChange[]): Changed | string {
  if (isJoint(before)) return "can't apply simple config change in joint config";
  const draft = new Draft(before);
  if (!draft.apply(members)) return 'removed all voters';
  const changed = draft.finish(false);
  const { voters } = changed.configuration;
  const differing = voters.filter((id) => !before.voters.includes(id)).length + before.voters.filter((id) => !voters.includes(id)).length;
  return differing > 1 ? 'more than one voter changed without entering joint config' : changed;
}

/**
 * Begins a joint configuration: from here on a majority of the voters before and one of those after
 * must agree.
 */
export function enterJoint(before: Configuration, members: readonly MemberChange[], leavesByItself: boolean): Changed | string {
  if (isJoint(before)) return 'config is already joint';
  if (before.voters.length === 0) return "can't make a zero-voter config joint";
  const draft = new Draft({ ...before, outgoing: before.voters });
  return draft.apply(members) ? draft.finish(leavesByItself) : 'removed all voters';
}

/** Ends a joint configuration. */
export function leaveJoint(before: Configuration): Changed | string {
  if (!isJoint(before)) return "can't leave a non-joint config";
  const learners = ascending(new Set([...before.learners, ...before.nextLearners]));
  const configuration = { voters: before.voters, outgoing: [], learners, nextLearners: [], leavesByItself: false };
  const stay = new Set(membersOf(configuration));
  return { configuration, removed: new Set(before.outgoing.filter((id) => !stay.has(id))) };
}

/** A configuration while it is being changed. */
class Draft {
  readonly #voters: Set<number>;
  readonly #outgoing: ReadonlySet<number>;
  readonly #learners: Set<number>;
  readonly #nextLearners: Set<number>;
  readonly #removed = new Set<number>();

  constructor({ voters, outgoing, learners, nextLearners }: Configuration) {
    this.#voters = new Set(voters);
    this.#outgoing = new Set(outgoing);
    this.#learners = new Set(learners);
    this.#nextLearners = new Set(nextLearners);
  }

  /** False when no voter would be left. */
  apply(members: readonly MemberChange[]): boolean {
    for (const { kind, id } of members) {
      if (id === 0) continue;
      if (kind === 'addVoter') this.#addVoter(id);
      else if (kind === 'addLearner') this.#addLearner(id);
      else this.#remove(id);
    }
    return this.#voters.size > 0;
  }

  finish(leavesByItself: boolean): Changed {
    const configuration = {
      voters: ascending(this.#voters),
      outgoing: ascending(this.#outgoing),
      learners: ascending(this.#learners),
      nextLearners: ascending(this.#nextLearners),
      leavesByItself,
    };
    return { configuration, removed: this.#removed };
  }

  #addVoter(id: number): void {
    this.#learners.delete(id);
    this.#nextLearners.delete(id);
    this.#voters.add(id);
  }

  #addLearner(id: number): void {
    this.#voters.delete(id);
    // A voter of the outgoing group counts until the joint configuration ends, so it cannot be a
    // learner before.
    if (this.#outgoing.has(id)) this.#nextLearners.add(id);
    else this.#learners.add(id);
  }

  #remove(id: number): void {
    this.#addVoter(id);
    this.#voters.delete(id);
    if (!this.#outgoing.has(id)) this.#removed.add(id);
  }
}

function ascending(ids: ReadonlySet<number>): readonly number[] {
  return [...ids].sort((left, right) => left - right);
}
