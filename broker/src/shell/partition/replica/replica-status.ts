/**
 * Builds the status of a replica that its broker reports to operators: role, health and log positions. The "pin" is the build that may
 * answer commands before their events are committed, which matters in a rolling upgrade.
 */
import type { State } from '../../../core/engine/state/state.ts';
import { membersOf } from '../../../core/raft/configuration.ts';
import type { Leader } from './leader/leader.ts';
import type { PartitionStatus } from './partition.ts';
import type { Pin } from './pin.ts';
import type { Consensus } from './raft/consensus.ts';
import type { ReplicaState } from './replica-state.ts';
import type { ReplicaContents } from './state/replica-contents.ts';

interface StatusSources {
  readonly contents: ReplicaContents;
  readonly state: ReplicaState<Leader>;
  readonly pin: Pin | undefined;
  readonly exportedPosition: number;
}

/** A replica that Raft has elected counts as a follower until it takes commands. */
export function replicaStatus(
  { id, consensus }: { readonly id: number; readonly consensus: Consensus },
  { contents, state, pin, exportedPosition }: StatusSources,
): PartitionStatus {
  const { role, term, committedPosition } = consensus;
  const { log, store, machine, damage } = contents;
  const loop = state.leader?.loop;
  const pinnedAt = loop === undefined ? machine.appliedPosition : committedPosition;
  const pinStatus = pin?.status(
    loop?.committedPin ?? machine.engine.state.partition.configuration.pin,
    pinnedAt,
    membersOf(consensus.members.configuration),
  );
  const { health, reason, bannedInstances, awaitedPartitions, isPaused } = contents.health.status(machine.engine.state, state.failure);
  return {
    id,
    role: role === 'leader' && (state.kind !== 'leading' || loop?.isOpen !== true) ? 'follower' : role,
    term,
    health: damage !== undefined && health === 'healthy' ? 'unhealthy' : health,
    reason: damage === undefined ? reason : withRemedy(damage, consensus),
    ...(damage !== undefined && !consensus.isAlone && { needsCopy: true }),
    bannedInstances,
    ...(awaitedPartitions && { awaitedPartitions }),
    ...(isPaused && { isPaused }),
    firstPosition: log.firstPosition,
    lastPosition: loop?.lastPosition ?? log.lastPosition,
    committedPosition,
    processedPosition: (loop ?? machine).donePosition(committedPosition),
    exportedPosition,
    snapshotPosition: store.durablePosition,
    level: machine.engine.state.partition.level,
    ...changedCountOf(machine.engine.state),
    ...(pinStatus && { pin: pinStatus }),
    inbox: { commands: loop?.inbox.commands ?? 0, bytes: loop?.inbox.bytes ?? 0 },
  };
}

/** The number of partitions after it was changed; undefined if it never was, or while a change is under way. */
function changedCountOf({ partition: { addition }, removal }: State): Pick<PartitionStatus, 'partitionCount'> | undefined {
  return addition?.isComplete === true && removal.open === undefined ? { partitionCount: addition.value.partitionCount } : undefined;
}

/** Adds to a description of damaged data what happens next, or what the operator must do. */
export function withRemedy(damage: string, { isAlone }: Pick<Consensus, 'isAlone'>): string {
  return isAlone
    ? `${damage}. No other broker has this partition: check the disk, and restore a backup with 'millrace restore'`
    : `${damage}. This replica gets a new copy as soon as the healthy ones are a majority. Check the disk`;
}
