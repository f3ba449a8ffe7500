/**
 * The leader's side of Raft: appends entries, sends each member what it lacks, counts what is durable, and advances the commit index.
 * Section numbers are those of Ongaro's Raft thesis.
 */

import { encodeConfigChange } from './config-change.ts';
import { type Changed, type ConfigChange, type Configuration, changeConfiguration, isJoint } from './configuration.ts';
import { lacksEntry, termToCompare } from './history.ts';
import type { RaftNode } from './node.ts';
import type { Progress } from './progress.ts';
import { quorumIndex, quorumVote } from './quorum.ts';
import { NO_TERM } from './term-runs.ts';
import type { Batch, Entry, Packet, Refusal } from './types.ts';

const NO_BYTES = new Uint8Array(0);

/**
 * Makes a candidate that has won the leader. Its first entry is empty: with it all entries of
 * earlier terms become committed (thesis 3.6.2).
 */
export function lead(node: RaftNode): void {
  node.becomeLeader();
  const index = node.log.lastIndex + 1;
  append(node, [{ first: index, last: index, term: node.term, kind: 'records', bytes: NO_BYTES }]);
  broadcastAppend(node);
}

/** Appends batches and sends them. */
export function propose(node: RaftNode, batches: readonly Batch[]): Refusal | null {
  const refusal = refusalOf(node);
  if (refusal) return refusal;
  let { lastIndex } = node.log;
  let bytes = 0;
  for (const batch of batches) {
    if (batch.first !== lastIndex + 1 || batch.last < batch.first) {
      return {
        kind: 'outOfOrder',
        reason: `Expected a batch from index ${lastIndex + 1} on, but it covers ${batch.first} to ${batch.last}`,
      };
    }
    lastIndex = batch.last;
    bytes += batch.bytes.length;
  }
  const { unappliedBytesMax } = node.settings;
  if (node.unappliedBytes > 0 && bytes > 0 && node.unappliedBytes + bytes > unappliedBytesMax) {
    const reason = `Expected at most ${unappliedBytesMax} bytes that are not applied, but there would be ${node.unappliedBytes + bytes}`;
    return { kind: 'full', reason };
  }
  const { term } = node;
  append(
    node,
    batches.map((batch): Entry => ({ first: batch.first, last: batch.last, term, kind: 'records', bytes: batch.bytes })),
  );
  broadcastAppend(node);
  return null;
}

/** Appends a change of the configuration. It is in force when the entry is applied. */
export function proposeChange(node: RaftNode, change: ConfigChange): Refusal | null {
  const refusal = refusalOf(node) ?? changeRefusalOf(node, change);
  if (refusal) return refusal;
  const index = node.log.lastIndex + 1;
  node.changeIndex = index;
  append(node, [{ first: index, last: index, term: node.term, kind: 'change', bytes: encodeConfigChange(change) }]);
  broadcastAppend(node);
  return null;
}

function refusalOf(node: RaftNode): Refusal | null {
  if (node.role !== 'leader' || !node.progressOf(node.id)) {
    return {
      kind: 'notLeader',
      reason: `Expected the leader, but node ${node.id} is not, or no longer a member; it knows ${node.leader || 'none'}`,
    };
  }
  if (node.transferTarget === 0) return null;
  return { kind: 'transferring', reason: `Expected a leader that stays, but it hands over to node ${node.transferTarget}` };
}

function changeRefusalOf(node: RaftNode, change: ConfigChange): Refusal | null {
  if (node.changeIndex > node.log.applied) {
    const reason = `Expected no other change under way, but one may be at index ${node.changeIndex}, and ${node.log.applied} is applied`;
    return { kind: 'changePending', reason };
  }
  const changed = changeConfiguration(node.configuration, change);
  // A committed change cannot be refused any more, so one that fails must not get into the log.
  return typeof changed === 'string' ? { kind: 'invalidChange', reason: `Expected a possible change, but: ${changed}` } : null;
}

/**
 * Appends to the leader's own log. The leader counts toward the quorum only once the entries are durable, so it sends itself a response
 * like any other member.
 */
function append(node: RaftNode, entries: readonly Entry[]): void {
  for (const { bytes } of entries) node.unappliedBytes += bytes.length;
  node.log.append(entries);
  const response = node.packet('appendResponse', node.id);
  response.index = node.log.lastIndex;
  node.responses.push(response);
}

/** Sends to all members what they lack, or at least the commit index. */
export function broadcastAppend(node: RaftNode): void {
  for (const member of node.members) if (member.id !== node.id) sendAppend(node, member, true);
}

/** Sends the next entries to a member. Returns whether a packet left. */
function sendAppend(node: RaftNode, member: Progress, evenIfEmpty: boolean): boolean {
  if (member.isBlocked) return false;
  const { log } = node;
  if (log.termAt(member.next - 1) === NO_TERM) return sendSnapshot(node, member);
  // With a full window only an empty packet may leave: it is answered, and so a window whose
  // packets were all lost opens again.
  const mayFill = member.state !== 'replicate' || !member.inflights.isFull;
  const entries = mayFill ? log.entries(member.next, log.lastIndex, node.settings.packetBytesMax) : [];
  // The storage is still reading. The answer to the next heartbeat leads here again.
  if (entries === null || (entries.length === 0 && !evenIfEmpty)) return false;
  // A probe may ask for an index inside an entry; entries are sent whole.
  if (entries[0] !== undefined) member.next = entries[0].first;
  const packet = node.packet('append', member.id);
  packet.index = member.next - 1;
  packet.logTerm = log.termAt(member.next - 1);
  packet.entries = entries;
  packet.commit = log.committed;
  node.packets.push(packet);
  let bytes = 0;
  for (const entry of entries) bytes += entry.bytes.length;
  member.sentEntries(entries.at(-1)?.last ?? 0, bytes);
  member.sentCommit = log.committed;
  return true;
}

function sendSnapshot(node: RaftNode, member: Progress): boolean {
  const snapshot = member.isActive ? node.log.snapshotToSend() : null;
  if (snapshot === null) return false;
  member.becomeSnapshot(snapshot.index);
  const packet = node.packet('snapshot', member.id);
  packet.snapshot = snapshot;
  node.packets.push(packet);
  return true;
}

/** Tells all members that the leader lives, and for how many ticks it may say nothing more. */
export function broadcastHeartbeat(node: RaftNode, silentTicks = 0): void {
  for (const member of node.members) {
    if (member.id === node.id) continue;
    const packet = node.packet('heartbeat', member.id);
    // A member must not commit what it may not have.
    packet.commit = Math.min(member.match, node.log.committed);
    packet.logTerm = termToCompare(node, packet.commit);
    packet.read = node.reads.newest;
    packet.hint = silentTicks;
    node.packets.push(packet);
    member.sentCommit = packet.commit;
  }
}

/** Takes a packet that only a leader understands. */
export function receiveAsLeader(node: RaftNode, packet: Packet): void {
  const member = node.progressOf(packet.from);
  if (!member) return;
  if (packet.kind === 'appendResponse') {
    if (!packet.rejected && lacksEntry(node, packet.index, packet.logTerm)) return rejectHistory(node, member);
    member.isActive = true;
    if (packet.rejected) receiveRejection(node, member, packet);
    else receiveAcknowledgement(node, member, packet.index);
  } else if (packet.kind === 'heartbeatResponse') {
    member.isActive = true;
    member.isPaused = false;
    if (member.match < node.log.lastIndex || member.state === 'probe') sendAppend(node, member, true);
    if (packet.read === 0) return;
    node.reads.acknowledge(packet.from, packet.read);
    node.allowedReads.push(...node.reads.takeConfirmed(node.configuration));
  }
}

/**
 * Tells a member that it has committed entries which this leader does not have, as can happen when disks are restored from old copies. The
 * member then stops. If the packet gets lost, the member's next answer leads here again.
 */
function rejectHistory(node: RaftNode, member: Progress): void {
  const packet = node.packet('heartbeat', member.id);
  packet.rejected = true;
  node.packets.push(packet);
}

function receiveRejection(node: RaftNode, member: Progress, { index, hint, logTerm }: Packet): void {
  // All of the follower's entries up to the hint have at most this term, so no entry of a higher
  // term can match: a whole term is skipped.
  const next = logTerm > 0 ? node.log.lastUpTo(hint, logTerm).index : hint;
  if (!member.rejected(index, next)) return;
  if (member.state === 'replicate') member.becomeProbe();
  sendAppend(node, member, true);
}

function receiveAcknowledgement(node: RaftNode, member: Progress, index: number): void {
  const { log } = node;
  const isNews = member.acknowledged(index);
  if (!isNews && !(member.match === index && member.state === 'probe')) return;
  if (member.state === 'probe') member.becomeReplicate();
  else if (member.state === 'replicate') member.inflights.freeUpTo(index);
  else if (member.match >= log.compacted) {
    // It has caught up by another way than this snapshot.
    member.becomeProbe();
    member.becomeReplicate();
  }
  const isOther = member.id !== node.id;
  // The commit of a configuration change is always announced at once, because a member that it removes gets no later packets.
  const isUrgent = node.settings.tellsCommitsAtOnce || node.changeIndex > log.committed;
  if (commitQuorum(node)) {
    if (isUrgent) broadcastAppend(node);
  } else if (isUrgent && isOther && member.canUseCommit(log.committed)) sendAppend(node, member, true);
  if (!isOther) return;
  while (sendAppend(node, member, false));
  if (member.id === node.transferTarget && member.match === log.lastIndex) sendTimeoutNow(node, member.id);
}

/**
 * Commits what a quorum has durably. Only entries of the own term are counted; those before come
 * with them (thesis 3.6.2).
 */
function commitQuorum(node: RaftNode): boolean {
  const index = quorumIndex(node.configuration, (id) => node.progressOf(id)?.match ?? 0);
  if (index <= node.log.committed || node.log.termAt(index) !== node.term) return false;
  node.log.commitTo(index);
  return true;
}

export function tickAsLeader(node: RaftNode): void {
  const { checkQuorum, electionTicks, heartbeatTicks } = node.settings;
  node.heartbeatElapsed++;
  node.electionElapsed++;
  if (node.electionElapsed >= electionTicks) {
    node.electionElapsed = 0;
    if (checkQuorum && !hasActiveQuorum(node)) return node.becomeFollower(node.term, 0);
    if (checkQuorum) for (const member of node.members) member.isActive = member.id === node.id;
    // The target did not take over in time. Here proposals are taken again.
    node.transferTarget = 0;
  }
  if (node.heartbeatElapsed >= heartbeatTicks) {
    node.heartbeatElapsed = 0;
    broadcastHeartbeat(node);
  }
  if (!node.settings.tellsCommitsAtOnce) tellCommits(node);
}

/** Tells the commit index to members that have not learned it with entries or a heartbeat. */
function tellCommits(node: RaftNode): void {
  const { committed } = node.log;
  for (const member of node.members) if (member.id !== node.id && member.canUseCommit(committed)) sendAppend(node, member, true);
}

function hasActiveQuorum(node: RaftNode): boolean {
  return quorumVote(node.configuration, (id) => node.progressOf(id)?.isActive === true) === 'won';
}

/** Hands leadership to a member as soon as it has the whole log (thesis 3.10). */
export function transferLeadership(node: RaftNode, target: number): void {
  const member = node.progressOf(target);
  if (!member || member.isLearner || node.transferTarget === target) return;
  node.transferTarget = 0;
  if (target === node.id) return;
  node.electionElapsed = 0;
  node.transferTarget = target;
  if (member.match === node.log.lastIndex) sendTimeoutNow(node, target);
  else sendAppend(node, member, true);
}

function sendTimeoutNow(node: RaftNode, target: number): void {
  node.packets.push(node.packet('timeoutNow', target));
}

/** Puts a changed configuration in force, on any node. */
export function switchConfiguration(node: RaftNode, { configuration, removed }: Changed): Configuration {
  node.setConfiguration(configuration, removed);
  if (node.role !== 'leader') return configuration;
  const own = node.progressOf(node.id);
  if (!own || own.isLearner) {
    if (node.settings.stepsDownOnRemoval) node.becomeFollower(node.term, 0);
    return configuration;
  }
  // The quorum may have become smaller, and new members wait for entries.
  if (commitQuorum(node)) broadcastAppend(node);
  else for (const member of node.members) if (member.id !== node.id) sendAppend(node, member, false);
  const { voters, outgoing } = configuration;
  if (![...voters, ...outgoing].includes(node.transferTarget)) node.transferTarget = 0;
  return configuration;
}

/** Ends a joint configuration that was to end by itself. */
export function leaveJointIfDue(node: RaftNode): void {
  const { configuration, log } = node;
  if (node.role !== 'leader' || !configuration.leavesByItself || !isJoint(configuration) || log.applied < node.changeIndex) return;
  proposeChange(node, { transition: 'auto', members: [] });
}

/** A member's connection broke: packets under way are lost, so the leader probes again where the logs agree. */
export function reportUnreachable(node: RaftNode, id: number): void {
  const member = node.progressOf(id);
  if (node.role === 'leader' && member?.state === 'replicate') member.becomeProbe();
}

/** The content of a snapshot has arrived at a member, or did not. */
export function reportSnapshot(node: RaftNode, id: number, isInstalled: boolean): void {
  const member = node.progressOf(id);
  if (node.role !== 'leader' || member?.state !== 'snapshot') return;
  if (!isInstalled) member.pendingSnapshot = 0;
  member.becomeProbe();
  // Sending resumes when the member answers the snapshot or the next heartbeat.
  member.isPaused = true;
}
