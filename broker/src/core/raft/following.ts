/**
 * The follower's side of Raft: handles the leader's entries, heartbeats and snapshots. Acknowledgements go into `node.responses`, which are
 * sent only once the data is durable.
 */
import { isForgetfulHalf, mismatchOfHeartbeat, mismatchOfSnapshot, termToCompare } from './history.ts';
import type { RaftNode } from './node.ts';
import type { Packet, SnapshotState } from './types.ts';

/** Notes who leads the term: a candidate steps down, and a follower resets its election timer. */
export function follow(node: RaftNode, leader: number): void {
  node.lastLeader = leader;
  if (node.role !== 'follower') return node.becomeFollower(node.term, leader);
  node.electionElapsed = 0;
  node.leader = leader;
}

/** Appends the entries of a leader, or tells where the logs may agree. */
export function receiveAppend(node: RaftNode, { from, index, logTerm, entries, commit }: Packet): void {
  const { log } = node;
  const response = node.packet('appendResponse', from);
  if (index < log.committed) {
    // An old packet. What is committed is the same everywhere, and the leader checks that.
    response.index = log.committed;
    response.logTerm = termToCompare(node, log.committed);
  } else if (log.termAt(index) === logTerm) {
    const missing = log.missingOf(entries);
    if (missing.length > 0) log.append(missing);
    const last = entries.at(-1)?.last ?? index;
    // Behind the last entry of the packet the log may still hold what another leader wrote.
    log.commitTo(Math.min(commit, last));
    response.index = last;
  } else {
    const place = log.lastUpTo(Math.min(index, log.lastIndex), logTerm);
    response.index = index;
    response.rejected = true;
    response.hint = place.index;
    response.logTerm = place.term;
  }
  node.responses.push(response);
}

/** Takes the commit index and answers. */
export function receiveHeartbeat(node: RaftNode, packet: Packet): void {
  const { from, commit, read, hint } = packet;
  // This node has lost acknowledged entries, and is one of only two voters. Normally it would stop and be replaced, but no replica can be
  // added without it. The other voter has all committed entries, so this node just stays silent: the leader then steps down, and the next
  // leader sends the entries again.
  if (isForgetfulHalf(node, packet)) return;
  node.mismatch = mismatchOfHeartbeat(node, packet);
  if (node.mismatch !== '') return;
  node.log.commitTo(commit);
  node.electionElapsed = -hint;
  const response = node.packet('heartbeatResponse', from);
  response.read = read;
  node.packets.push(response);
}

/** Takes a snapshot, unless the log has what it holds. */
export function receiveSnapshot(node: RaftNode, from: number, snapshot: SnapshotState): void {
  node.mismatch = mismatchOfSnapshot(node, snapshot);
  if (node.mismatch !== '') return;
  const isRestored = restore(node, snapshot);
  const response = node.packet('appendResponse', from);
  response.index = isRestored ? node.log.lastIndex : node.log.committed;
  response.logTerm = termToCompare(node, response.index);
  node.responses.push(response);
}

function restore(node: RaftNode, snapshot: SnapshotState): boolean {
  const { log } = node;
  if (snapshot.index <= log.committed) return false;
  if (log.termAt(snapshot.index) === snapshot.term) {
    log.commitTo(snapshot.index);
    return false;
  }
  node.restore(snapshot);
  return true;
}
