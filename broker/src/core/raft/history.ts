/**
 * Detects Raft nodes whose disk has gone back in time. Raft assumes that this never happens, but VM snapshots, clones and restored copies
 * break that: a node forgets what it has acknowledged, or has committed entries that its group never did. None of these checks fires in a
 * group with healthy disks.
 *
 * The checks rely on equal terms meaning equal entries. So a candidate that may have been restored raises its term by a large random
 * distance (a *jump*), and not by one. README.md has the details.
 */
import type { RaftNode } from './node.ts';
import { NO_TERM } from './term-runs.ts';
import type { Packet, SnapshotState } from './types.ts';

/** The smallest jump. It is meant to exceed the number of elections that can lie between two copies of a cluster's data. */
const TERM_JUMP_MIN = 1_000;
/** Two jumps from the same term end in the same one with a chance of one in so many. */
const TERM_JUMP_CHOICES = 1_000_000;

/** Returns a distance to a term that the group is unlikely to have used before its disks went back. */
export function termJump(random: (below: number) => number): number {
  return TERM_JUMP_MIN + random(TERM_JUMP_CHOICES);
}

/** Whether the group may have been restored between two terms. */
export function hasJumped(earlierTerm: number, laterTerm: number): boolean {
  return laterTerm - earlierTerm >= TERM_JUMP_MIN;
}

/** Whether a heartbeat shows that this node has lost entries, and is one of two voters. */
export function isForgetfulHalf({ id, log, configuration, settings }: RaftNode, { commit }: Packet): boolean {
  return settings.checksHistory && commit > log.lastIndex && configuration.voters.length === 2 && configuration.voters.includes(id);
}

/** The term at an index, for another node to compare; 0 when nothing is to be compared. */
export function termToCompare({ log, settings }: RaftNode, index: number): number {
  return settings.checksHistory ? Math.max(0, log.termAt(index)) : 0;
}

/** Whether this log lacks an entry that another node has. Nothing is known of entries that are compacted. */
export function lacksEntry({ log, settings }: RaftNode, index: number, term: number): boolean {
  if (!settings.checksHistory) return false;
  if (index > log.lastIndex) return true;
  const own = log.termAt(index);
  // Terms only grow along a log.
  return term > 0 && (own === NO_TERM ? term > log.termAt(log.compacted) : own !== term);
}

/** Returns why this follower does not fit the leader that has sent a heartbeat; empty if it does. */
export function mismatchOfHeartbeat(node: RaftNode, { commit, logTerm, rejected }: Packet): string {
  const { committed, lastIndex } = node.log;
  if (rejected) return `it has committed entries up to position ${committed} that its leader does not have`;
  if (!lacksEntry(node, commit, logTerm)) return '';
  return commit > lastIndex
    ? `it has acknowledged position ${commit}, but its log ends at ${lastIndex}`
    : `it has another entry at position ${commit} than its leader`;
}

/** Returns why this follower's log contradicts a snapshot that would replace it; empty if it does not. */
export function mismatchOfSnapshot({ log, settings }: RaftNode, { index, term }: SnapshotState): string {
  const isNewer = settings.checksHistory && index > log.committed && log.termAt(log.committed) > term;
  return isNewer ? `it has committed entries up to position ${log.committed} of a term that its leader had not reached at ${index}` : '';
}
