/** Elections: who stands, who votes, who wins (thesis 3.4, 9.6). */
import { lacksEntry, termJump } from './history.ts';
import type { RaftNode } from './node.ts';
import { quorumVote } from './quorum.ts';
import { lead } from './replication.ts';
import type { Packet } from './types.ts';

/**
 * Why a node stands for election. A transfer asks for no pre-vote, and leases do not count against
 * it.
 */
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

/** A candidate must know the configuration that its committed entries demand. */
function hasUnappliedChange({ log, settings }: RaftNode): boolean {
  for (let next = log.applied + 1; next <= log.committed;) {
    const entries = log.entries(next, log.committed, settings.packetBytesMax);
    // What cannot be read now may hold one.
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
  // Restored nodes would use a term again, and equal terms would no longer mean equal entries. A new group has none.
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
 * An answer to a request for a vote, with the commit index. A candidate may need it to know the
 * configuration: when the leader that removed a member dies before it tells of the commit, the
 * others may need a vote of that member, whose log may be longer and which may not stand for
 * election itself. They would ask for ever. etcd has no such member in its answers.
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
  // Where the logs agree, what is committed there is committed here.
  if (commit > node.log.committed && node.log.termAt(commit) === logTerm) node.log.commitTo(commit);
  if (node.role !== 'preCandidate' && node.role !== 'candidate') return;
  if (kind !== (node.role === 'preCandidate' ? 'preVoteResponse' : 'voteResponse')) return;
  // A log from another life of the group can look newer, and lack what the voter has committed.
  const isGranted = !rejected && !lacksEntry(node, commit, logTerm);
  if (!node.votes.has(from)) node.votes.set(from, isGranted);
  if (isGranted && hint > 0) node.hasForgetfulVoter = true;
  const result = quorumVote(node.configuration, (id) => node.votes.get(id));
  // With the commit index an answer may have told that this node is no voter any more.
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
