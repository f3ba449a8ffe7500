/** Changes the members of a partition's Raft group through its leader. */
import type { Problem } from '../../../../core/protocol/problem.ts';
import type { ConfigChange } from '../../../../core/raft/configuration.ts';
import type { Refusal } from '../../../../core/raft/types.ts';
import { type Timers, until } from '../../../platform/timers.ts';
import type { Consensus } from '../raft/consensus.ts';
import type { PartitionLoop } from './partition-loop.ts';

/** Longest wait for a change of the members to be committed, in milliseconds. */
const CHANGE_MS_MAX = 10_000;

interface GroupLeader {
  readonly consensus: Consensus;
  readonly loop: PartitionLoop;
  readonly timers: Timers;
  /** Whether `loop` is still that of the replica. */
  readonly isLeading: () => boolean;
}

/**
 * Adds, promotes or removes one replica, or records the identity of the cluster. Resolves when the change is in force, or with the reason
 * why it is not, or may not be. Several changes follow each other, so no joint configuration is needed (Raft thesis 4.1).
 */
export async function changeMembers(
  { consensus, loop, timers, isLeading }: GroupLeader,
  change: ConfigChange,
): Promise<Problem | undefined> {
  const before = consensus.members.index;
  const refusal = await new Promise<Refusal | null>((resolve) =>
    loop.appendBetween(() => {
      // The caller chose the change from the members that it saw. If they have changed since, the change may be wrong.
      const refused: Refusal | null =
        consensus.members.index === before
          ? consensus.proposeChange(change)
          : { kind: 'changePending', reason: 'the members have changed meanwhile: look at them, and repeat the change' };
      resolve(refused);
      return refused === null;
    }),
  );
  if (refusal !== null) return { problem: refusal.reason };
  const isChanged = (): boolean => consensus.members.index > before;
  await until(timers, () => isChanged() || !isLeading(), CHANGE_MS_MAX);
  return isChanged()
    ? undefined
    : { problem: 'the change was proposed, and it is not known whether it is in force: look at the members, and repeat it' };
}
