/**
 * Lists bugs that the simulator must find, each with the seed that finds it. `npm run simulate --
 * --planted` looks for the seeds again.
 */
import type { Raft } from '../../../broker/src/core/raft/raft.ts';
import { loadPlantedCore, type PlantedBug } from '../planted-core.ts';
import { type Outcome, runSeed } from './world.ts';

/** All planted faults of core/raft. */
export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'a vote ignores how complete the log of the candidate is',
    file: 'election.ts',
    from: 'mayVote && node.log.isUpToDate(logTerm, index)',
    to: 'mayVote',
    seed: 3,
  },
  {
    name: 'a node votes twice in a term',
    file: 'election.ts',
    from: '(node.vote === 0 && node.leader === 0)',
    to: 'node.leader === 0',
    seed: 3,
  },
  {
    name: 'one member less than a majority commits',
    file: 'quorum.ts',
    from: 'indexes[size - (Math.floor(size / 2) + 1)]',
    to: 'indexes[Math.min(size - 1, size - Math.floor(size / 2))]',
    seed: 2,
  },
  {
    name: 'half of the votes win',
    file: 'quorum.ts',
    from: 'group.length === 0 ? 0 : Math.floor(group.length / 2) + 1',
    to: 'Math.ceil(group.length / 2)',
    seed: 10,
  },
  {
    name: 'entries of older terms are committed by counting',
    file: 'replication.ts',
    from: ' || node.log.termAt(index) !== node.term) return false',
    to: ' || node.log.termAt(index) < 1) return false',
    seed: 24,
  },
  {
    name: 'a heartbeat commits what the member may not have',
    file: 'replication.ts',
    from: 'packet.commit = Math.min(member.match, node.log.committed)',
    to: 'packet.commit = Math.min(member.next - 1, node.log.committed)',
    seed: 2,
  },
  {
    name: 'entries are acknowledged before they are durable',
    file: 'following.ts',
    from: '    response.logTerm = place.term;\n  }\n  node.responses.push(response);',
    to: '    response.logTerm = place.term;\n  }\n  node.packets.push(response);',
    seed: 2,
  },
  {
    name: 'the leader counts itself before its own sync',
    file: 'replication.ts',
    from: '  node.responses.push(response);',
    to: '  const own = node.progressOf(node.id);\n  if (own) own.match = response.index;\n  node.responses.push(response);',
    seed: 1,
  },
  {
    name: 'a vote leaves before it is durable',
    file: 'election.ts',
    from: '  response.rejected = !isGranted;\n  node.responses.push(response);',
    to: '  response.rejected = !isGranted;\n  node.packets.push(response);',
    seed: 165,
  },
  {
    name: 'a vote is not stored when the term was stored before',
    file: 'raft.ts',
    from: 'return term !== this.node.term || vote !== this.node.vote || commit !== this.node.log.committed;',
    to: 'return term !== this.node.term || (vote !== vote && commit !== this.node.log.committed);',
    seed: 66,
  },
  {
    name: 'an old packet cuts off newer entries',
    file: 'raft-log.ts',
    from: 'const at = entries.findIndex(({ last, term }) => this.termAt(last) !== term);',
    to: 'const at = entries.findIndex(({ last }) => last > this.committed);',
    seed: 3,
  },
  {
    name: 'a joint configuration asks only the new voters',
    file: 'quorum.ts',
    from: 'return Math.min(majorityIndex(voters, indexOf), majorityIndex(outgoing, indexOf));',
    to: 'return majorityIndex(voters, indexOf);',
    seed: 8,
  },
  {
    name: 'several voters change at once without a joint configuration',
    file: 'configuration.ts',
    from: 'new Draft({ ...before, outgoing: before.voters })',
    to: 'new Draft(before)',
    seed: 4,
  },
  {
    name: 'a change is proposed while another one is under way',
    file: 'replication.ts',
    from: 'if (node.changeIndex > node.log.applied) {',
    to: 'if (node.changeIndex > node.log.lastIndex) {',
    seed: 4,
  },
  {
    name: 'a new leader forgets that a change may be under way',
    file: 'node.ts',
    from: 'this.changeIndex = this.log.lastIndex;',
    to: 'this.changeIndex = 0;',
    seed: 4,
  },
  {
    name: 'a snapshot cuts off acknowledged entries behind it',
    file: 'following.ts',
    from: 'if (log.termAt(snapshot.index) === snapshot.term) {',
    to: 'if (log.termAt(snapshot.index) === -2) {',
    seed: 19,
  },
  {
    name: 'learners count as voters',
    file: 'replication.ts',
    from: 'const index = quorumIndex(node.configuration, ',
    to: 'const index = quorumIndex({ voters: node.members.map(({ id }) => id), outgoing: [] }, ',
    seed: 6,
  },
  {
    name: 'a read is answered without asking a quorum',
    file: 'reads.ts',
    from: 'const confirmed = quorumIndex(voters, (id) => this.#acknowledged.get(id) ?? 0);',
    to: 'const confirmed = quorumIndex({ voters: voters.voters.slice(0, 0), outgoing: [] }, () => 0) && this.newest;',
    seed: 31,
  },
  {
    name: 'a candidate does not learn the commit index from answers',
    file: 'election.ts',
    from: 'node.log.termAt(commit) === logTerm) node.log.commitTo(commit)',
    to: 'node.log.termAt(commit) === -2) node.log.commitTo(commit)',
    seed: 94,
  },
  {
    name: 'a full window whose packets are lost never opens',
    file: 'replication.ts',
    from: '    member.isPaused = false;\n    if (member.match < node.log.lastIndex',
    to: '    if (member.match < node.log.lastIndex',
    seed: 4,
  },
  {
    name: 'after a lost snapshot a member waits for ever',
    file: 'replication.ts',
    from: 'if (!isInstalled) member.pendingSnapshot = 0;\n  member.becomeProbe();',
    to: 'if (!isInstalled) return;\n  member.becomeProbe();',
    seed: 85,
  },
  {
    name: 'a leader without a quorum stays, and a hand-over that fails never ends',
    file: 'replication.ts',
    from: 'node.electionElapsed = 0;\n    if (checkQuorum',
    to: 'node.electionElapsed = 0;\n    if (electionTicks > 0) return;\n    if (checkQuorum',
    seed: 11,
  },
  {
    name: 'a restart believes a commit index whose entries were lost',
    file: 'raft-log.ts',
    from: 'this.termAt(commit) === commitTerm ? Math.max(applied, commit) : applied',
    to: 'Math.max(applied, commitTerm > 0 ? Math.min(commit, lastIndex) : 0)',
    seed: 917,
  },
];

export async function runPlanted(bug: PlantedBug, seed: number): Promise<Outcome> {
  return runSeed(seed, (await loadPlantedCore<{ readonly Raft: typeof Raft }>('raft', bug)).Raft);
}
