/**
 * The state machine of a replica's life: it opens, follows, leads, hands over, steps down, installs a snapshot, fails and closes. The
 * "store" is the copy of the partition's data on disk. {@link transition} is the only way between states, and asserts the invariants
 * between Raft, the log and the store.
 */

/**
 * `Leader` is what processes commands. A replica that fails or closes while it leads keeps it, because it knows the
 * positions of the state and what callers must be told.
 */
export type ReplicaState<Leader> =
  | { readonly kind: 'opening' | 'following' | 'steppingDown' | 'installing'; readonly leader?: undefined; readonly failure?: undefined }
  | { readonly kind: 'leading' | 'handingOver'; readonly leader: Leader; readonly failure?: undefined }
  | { readonly kind: 'failed'; readonly leader: Leader | undefined; readonly failure: string }
  | { readonly kind: 'closing' | 'closed'; readonly leader: Leader | undefined; readonly failure: string | undefined };

export type ReplicaEvent<Leader> =
  | { readonly kind: 'follow' | 'handOver' | 'stepDown' | 'rolledBack' | 'install' | 'installed' | 'close' | 'closed' }
  | { readonly kind: 'lead'; readonly leader: Leader }
  | { readonly kind: 'fail'; readonly reason: string };

/** What Raft, the log, the store and the state say at the moment of a transition. */
export interface ReplicaFacts {
  readonly isElected: boolean;
  /** Whether an entry of the current term is committed, and the whole log is applied. */
  readonly hasAppliedOwnTerm: boolean;
  readonly committedPosition: number;
  /** The last command whose effects are in the state in memory. */
  readonly processedPosition: number;
  /** The same for the store. */
  readonly storedPosition: number;
  /** A restart needs the log after this position. */
  readonly durablePosition: number;
  readonly firstLogPosition: number;
}

type Kind = ReplicaState<unknown>['kind'];

/** For each event of a working replica: the states in which it may happen, and the one that follows. */
const MOVES = {
  follow: { from: ['opening'], to: 'following' },
  lead: { from: ['opening', 'following'], to: 'leading' },
  handOver: { from: ['leading'], to: 'handingOver' },
  stepDown: { from: ['leading', 'handingOver'], to: 'steppingDown' },
  rolledBack: { from: ['steppingDown'], to: 'following' },
  install: { from: ['following'], to: 'installing' },
  installed: { from: ['installing'], to: 'following' },
} as const satisfies Record<string, { readonly from: readonly Kind[]; readonly to: Kind }>;

/** Returns the state after an event. Throws if the event is not possible there, or would break an invariant. */
export function transition<Leader>(state: ReplicaState<Leader>, event: ReplicaEvent<Leader>, facts: ReplicaFacts): ReplicaState<Leader> {
  const { leader, failure } = state;
  const isEnding = state.kind === 'closing' || state.kind === 'closed';
  const check = (holds: boolean, invariant: string): void => {
    if (!holds)
      throw new Error(`Expected that ${invariant}, but "${event.kind}" happened in "${state.kind}" with ${JSON.stringify(facts)}`);
  };
  if (event.kind === 'fail') return { kind: isEnding ? state.kind : 'failed', leader, failure: failure ?? event.reason };
  if (event.kind === 'close') return isEnding ? state : { kind: 'closing', leader, failure };
  if (event.kind === 'closed') {
    check(isEnding, 'a replica is closing before it is closed');
    return { kind: 'closed', leader, failure };
  }
  if (state.kind === 'failed' || isEnding) {
    // Its Raft node may still lose the lead and take a snapshot, but nothing brings it back to work.
    check(event.kind !== 'lead' && event.kind !== 'handOver', 'a replica that has failed or closes processes nothing');
    return event.kind === 'stepDown' ? { ...state, leader: undefined } : state;
  }
  const { from, to } = MOVES[event.kind];
  check((from as readonly Kind[]).includes(state.kind), `this happens only in ${from.map((kind) => `"${kind}"`).join(' or ')}`);
  check(facts.firstLogPosition <= facts.durablePosition + 1, 'the log has everything behind the durable position of the store');
  if (event.kind === 'lead') {
    check(facts.isElected && facts.hasAppliedOwnTerm, 'a leader has applied an entry of its own term');
    check(facts.storedPosition <= facts.committedPosition, 'the log has all events of the stored state');
    return { kind: 'leading', leader: event.leader };
  }
  if (event.kind === 'stepDown')
    check(state.kind === 'handingOver' || !facts.isElected, 'an elected leader hands over before it steps down');
  if (event.kind === 'rolledBack') check(facts.processedPosition <= facts.committedPosition, 'a follower has only committed results');
  return to === 'handingOver' ? { kind: to, leader: leader as Leader } : { kind: to as Exclude<typeof to, 'leading'> };
}

/** Whether a replica in this state stands for election. `resigned`: it also gives up a lead that it has. */
export function standingOf({ kind, failure }: ReplicaState<unknown>): 'stands' | 'abstains' | 'resigned' {
  if (failure !== undefined) return 'resigned';
  return kind === 'steppingDown' ? 'abstains' : 'stands';
}
