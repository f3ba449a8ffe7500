/** The arithmetic of majorities: what is committed, and how a vote ends. */

/** End of a vote, or that it has none yet. */
export type VoteResult = 'won' | 'lost' | 'pending';

/** Voters of a configuration. While it is joint, a majority of both groups must agree. */
export interface Voters {
  readonly voters: readonly number[];
  /** The voters before the change; empty when the configuration is not joint. */
  readonly outgoing: readonly number[];
}

/** Highest index that a majority of a group has; infinite for a group without members. */
function majorityIndex(group: readonly number[], indexOf: (id: number) => number): number {
  const size = group.length;
  if (size === 0) return Infinity;
  if (size === 1) return indexOf(group[0] as number);
  const indexes = group.map(indexOf);
  // Groups have few members: insertion beats the general sort.
  for (let at = 1; at < size; at++) {
    const index = indexes[at] as number;
    let place = at;
    for (; place > 0 && (indexes[place - 1] as number) > index; place--) indexes[place] = indexes[place - 1] as number;
    indexes[place] = index;
  }
  return indexes[size - (Math.floor(size / 2) + 1)] as number;
}

/** Highest index that a quorum has. `indexOf` gives what a voter has, 0 when that is unknown. */
export function quorumIndex({ voters, outgoing }: Voters, indexOf: (id: number) => number): number {
  return Math.min(majorityIndex(voters, indexOf), majorityIndex(outgoing, indexOf));
}

function majorityVote(group: readonly number[], voteOf: (id: number) => boolean | undefined): VoteResult {
  const needed = group.length === 0 ? 0 : Math.floor(group.length / 2) + 1;
  let granted = 0;
  let missing = 0;
  for (const id of group) {
    const vote = voteOf(id);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  if (granted >= needed) return 'won';
  return granted + missing >= needed ? 'pending' : 'lost';
}

/** Result of a vote. `voteOf` gives undefined for those who have not answered. */
export function quorumVote({ voters, outgoing }: Voters, voteOf: (id: number) => boolean | undefined): VoteResult {
  const incoming = majorityVote(voters, voteOf);
  const before = majorityVote(outgoing, voteOf);
  if (incoming === before) return incoming;
  return incoming === 'lost' || before === 'lost' ? 'lost' : 'pending';
}
