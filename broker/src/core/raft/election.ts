/** Raft elections: campaigning, pre-votes, voting and counting. Section numbers are those of Ongaro's Raft thesis (3.4, 9.6). */
import { lacksEntry, termJump } from './history.ts';
import type { RaftNode } from './node.ts';
import { quorumVote } from './quorum.ts';
import { lead } from './replication.ts';
import type { Packet } from './types.ts';

/** Why a node stands for election. A transfer of leadership skips the pre-vote, and voters grant it even while they have a live leader. */
export type CampaignReason = 'timeout' | 'transfer';

/** Stands for election, if this node may. */
export function campaign(node: RaftNode, reason: CampaignReason): void {
  if (node.role === 'leader' || !mayStand(node)) return;
  if (node.settings.preVote && reason === 'timeout') askForPreVotes(node);
  else askForVotes(node, reason);
}

/** Whether this node is a voter, by the newest configuration that it can know. */
function mayStand(node: RaftNode): boolean {
  return node.isPromotable && !hasUnappliedChange(node);
}

/** Whether a committed configuration change may still be unapplied. Such a node must not campaign, because it does not know the voters. */
function hasUnappliedChange({ log, settings }: RaftNode): boolean {
  for (let next = log.applied + 1; next <= log.committed;) {
    const entries = log.entries(next, log.committed, settings.packetBytesMax);
    // Entries that cannot be read yet may contain a change.
    if (entries === null || entries.some(({ kind }) => kind === 'change')) return true;
    next = (entries.at(-1)?.last ?? log.committed) + 1;
  }
  return false;
}

function askForPreVotes(node: RaftNode): void {
  node.becomePreCandidate();
  ask(node, 'preVote', node.term + 1, false);
}

function askForVotes(node: RaftNode, reason: CampaignReason): void {
  // A node whose disk was restored from an old copy could reuse a term, and equal terms would no longer mean equal entries. So the term
  // jumps by a random distance if that is possible. A new group has no earlier terms to reuse.
  const mayRepeatTerm = (node.mayHaveForgotten || node.hasForgetfulVoter) && node.members.length > 1 && node.log.lastIndex > 1;
  node.becomeCandidate(mayRepeatTerm ? termJump(node.settings.random) : 1);
  ask(node, 'vote', node.term, reason === 'transfer');
}

function ask(node: RaftNode, kind: 'preVote' | 'vote', term: number, isTransfer: boolean): void {
  const { voters, outgoing } = node.configuration;
  for (const { id } of node.members) {
    if (!voters.includes(id) && !outgoing.includes(id)) continue;
    const packet = node.packet(id === node.id ? responseTo(kind) : kind, id);
    packet.term = term;
    // The own vote counts when it is durable, so it goes the same way as the others.
    if (id === node.id) {
      node.responses.push(packet);
      continue;
    }
    packet.index = node.log.lastIndex;
    packet.logTerm = node.log.lastTerm;
    packet.isTransfer = isTransfer;
    node.packets.push(packet);
  }
}

function responseTo(kind: 'preVote' | 'vote'): 'preVoteResponse' | 'voteResponse' {
  return kind === 'vote' ? 'voteResponse' : 'preVoteResponse';
}

/**
 * Whether a request for a vote is ignored, because this node hears a leader: the lease of the
 * leader (thesis 4.2.3).
 */
export function isInLease(node: RaftNode): boolean {
  const { checkQuorum, electionTicks } = node.settings;
  return checkQuorum && node.leader !== 0 && node.electionElapsed < electionTicks;
}

/** Answers a request for a vote or a pre-vote. */
export function receiveVoteRequest(node: RaftNode, kind: 'preVote' | 'vote', packet: Packet): void {
  const { from, term, logTerm, index } = packet;
  const mayVote = node.vote === from || (node.vote === 0 && node.leader === 0) || (kind === 'preVote' && term > node.term);
  const isGranted = mayVote && node.log.isUpToDate(logTerm, index);
  const response = voteResponse(node, kind, from);
  // A pre-vote is granted for the term that is asked for: the candidate does not know this node's.
  response.term = isGranted ? term : node.term;
  response.rejected = !isGranted;
  node.responses.push(response);
  if (!isGranted || kind === 'preVote') return;
  node.electionElapsed = 0;
  node.vote = from;
}

/**
 * Makes the answer to a vote request. Unlike in etcd, it carries the commit index, which a candidate may need to learn the current
 * configuration. Suppose that a leader removes a member, and dies before it announces the commit. The others then still need that member's
 * vote. The member refuses it if its log is longer, and may not stand for election itself, so nobody would ever win.
 */
export function voteResponse(node: RaftNode, kind: 'preVote' | 'vote', to: number): ReturnType<RaftNode['packet']> {
  const response = node.packet(responseTo(kind), to);
  if (kind === 'preVote' && node.mayHaveForgotten) response.hint = 1;
  response.commit = node.log.committed;
  response.logTerm = node.log.termAt(node.log.committed);
  return response;
}

/** Counts an answer. */
export function receiveVote(node: RaftNode, { kind, from, rejected, commit, logTerm, hint }: Packet): void {
  // If this log has the voter's last committed entry, that entry is committed here, too.
  if (commit > node.log.committed && node.log.termAt(commit) === logTerm) node.log.commitTo(commit);
  if (node.role !== 'preCandidate' && node.role !== 'candidate') return;
  if (kind !== (node.role === 'preCandidate' ? 'preVoteResponse' : 'voteResponse')) return;
  // After disks were restored from old copies, this log can look newer and still lack what the voter has committed. That vote must not
  // count.
  const isGranted = !rejected && !lacksEntry(node, commit, logTerm);
  if (!node.votes.has(from)) node.votes.set(from, isGranted);
  if (isGranted && hint > 0) node.hasForgetfulVoter = true;
  const result = quorumVote(node.configuration, (id) => node.votes.get(id));
  // The commit index in an answer may have revealed a configuration change, so a winner checks again that it may stand.
  if (result === 'lost' || (result === 'won' && !mayStand(node))) node.becomeFollower(node.term, 0);
  else if (result === 'won' && node.role === 'preCandidate') askForVotes(node, 'timeout');
  else if (result === 'won') lead(node);
}

/** One tick of a node that does not lead. */
export function tickAsFollower(node: RaftNode): void {
  node.electionElapsed++;
  if (!node.isPromotable || node.electionElapsed < node.electionTimeout) return;
  node.electionElapsed = 0;
  campaign(node, 'timeout');
}
