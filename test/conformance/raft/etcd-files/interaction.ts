/**
 * Runs etcd's interaction files: each directive changes a group of nodes and prints what happened.
 */
import type { RaftOptions } from '../../../../broker/src/core/raft/types.ts';
import { parseMembers } from './arithmetic.ts';
import { describeEntry, describeProgress, ROLE_NAMES } from './describe.ts';
import type { Directive } from './directives.ts';
import { ELECTION_TICKS, Group, HEARTBEAT_TICKS, type Member } from './group.ts';

const TRANSITIONS: Readonly<Record<string, 'auto' | 'joint' | 'jointExplicit'>> = {
  auto: 'auto',
  implicit: 'joint',
  explicit: 'jointExplicit',
};

const indented = (lines: readonly string[]): string[] => lines.flatMap((line) => line.split('\n')).map((line) => `  ${line}`);

type Run = (group: Group, directive: Directive, members: readonly Member[]) => string | readonly string[];

/** Runs a step on each named node; with more than one, each has a headline. */
function onEach(members: readonly Member[], headline: string, run: (member: Member) => string | readonly string[]): readonly string[] {
  return members.flatMap((member) => {
    const lines = [run(member)].flat();
    return members.length === 1 ? lines : [`> ${member.id} ${headline}`, ...indented(lines)];
  });
}

const runs: Readonly<Record<string, Run>> = {
  'add-nodes': (group, { words, values }) => {
    const ids = (name: string): readonly number[] => (values.get(name) ?? []).map(Number);
    const flag = (name: string): boolean => values.get(name)?.[0] === 'true';
    const options: Partial<RaftOptions> = {
      preVote: flag('prevote'),
      checkQuorum: flag('checkquorum'),
      stepsDownOnRemoval: flag('step-down-on-removal'),
      ...(values.has('inflight') ? { inflightPacketsMax: Number(values.get('inflight')?.[0]) } : {}),
      ...(values.has('max-committed-size-per-ready') ? { applyingBytesMax: Number(values.get('max-committed-size-per-ready')?.[0]) } : {}),
    };
    const configuration = { voters: ids('voters'), learners: ids('learners') };
    for (let count = Number(words[0]); count > 0; count--)
      group.add(options, flag('async-storage-writes'), ids('index')[0] ?? 0, configuration);
    return '';
  },
  campaign: (_group, _directive, [member]) => (member?.raft.campaign(), ''),
  compact: (_group, { words }, [member]) => {
    if (!member) return '';
    const index = Number(words[1]);
    member.compacted = index;
    member.log = member.log.filter(({ last }) => last > index);
    member.raft.compacted(index);
    return member.log.map(describeEntry);
  },
  'deliver-msgs': (group, { words, values }) => {
    const name = values.get('type')?.[0];
    const delivered = words.flatMap((id) => group.deliver(Number(id), name));
    const dropped = (values.get('drop') ?? []).flatMap((id) => group.deliver(Number(id), name, true));
    return delivered.length + dropped.length === 0 ? 'no messages' : [...delivered, ...dropped];
  },
  'process-ready': (group, _directive, members) => onEach(members, 'handling Ready', (member) => group.processReady(member)),
  'process-append-thread': (group, _directive, members) =>
    onEach(members, 'processing append thread', (member) => group.work(member.appendWork) ?? 'no append work to perform'),
  'process-apply-thread': (group, _directive, members) =>
    onEach(members, 'processing apply thread', (member) => group.work(member.applyWork) ?? 'no apply work to perform'),
  'log-level': () => '',
  'raft-log': (_group, _directive, [member]) => {
    if (!member || member.log.length > 0) return (member?.log ?? []).map(describeEntry);
    return `log is empty: first index=${member.compacted + 1}, last index=${member.lastIndex}`;
  },
  'raft-state': (group) =>
    group.members.map(({ id, raft: { node } }) => {
      const { voters, outgoing } = node.configuration;
      const voter = voters.includes(id) || outgoing.includes(id) ? '(Voter)' : '(Non-Voter)';
      return `${id}: ${ROLE_NAMES[node.role]} ${voter} Term:${node.term} Lead:${node.leader}`;
    }),
  'set-randomized-election-timeout': (_group, { values }, [member]) => {
    if (member) member.raft.node.electionTimeout = Number(values.get('timeout')?.[0]);
    return '';
  },
  stabilize: (group, _directive, members) => stabilize(group, members.length > 0 ? members : group.members),
  status: (_group, _directive, [member]) => (member?.raft.node.role === 'leader' ? describeProgress(member.raft.node.members) : ''),
  'tick-election': (_group, _directive, [member]) => tick(member, ELECTION_TICKS),
  'tick-heartbeat': (_group, _directive, [member]) => tick(member, HEARTBEAT_TICKS),
  'transfer-leadership': (group, { values }) => {
    group.member(Number(values.get('from')?.[0])).raft.transferLeadership(Number(values.get('to')?.[0]));
    return '';
  },
  'forget-leader': (_group, _directive, [member]) => (member?.raft.forgetLeader(), ''),
  'send-snapshot': (group, _directive, [from, to]) => (from && to ? group.sendSnapshot(from, to.id) : ''),
  propose: (group, { words }) => group.propose(group.member(Number(words[0])), words[1] ?? ''),
  'propose-conf-change': (group, { input, values }, [member]) => {
    const transition = TRANSITIONS[values.get('transition')?.[0] ?? 'auto'] ?? 'auto';
    return member ? group.propose(member, { transition, members: parseMembers(input) }) : '';
  },
  'report-unreachable': (_group, _directive, [reporter, lost]) => (reporter?.raft.reportUnreachable(lost?.id ?? 0), ''),
};

function tick(member: Member | undefined, count: number): string {
  for (let done = 0; done < count; done++) member?.raft.tick();
  return '';
}

/** Goes round until nothing is left to do. */
function stabilize(group: Group, members: readonly Member[]): readonly string[] {
  const lines: string[] = [];
  for (let before = -1; before < lines.length;) {
    before = lines.length;
    for (const member of members) {
      if (member.hasReady) lines.push(`> ${member.id} handling Ready`, ...indented([group.processReady(member)]));
    }
    for (const { id } of members) {
      if (group.hasParcelsFor(id)) lines.push(`> ${id} receiving messages`, ...indented(group.deliver(id)));
    }
    for (const [name, queueOf] of [
      ['append', (member: Member) => member.appendWork],
      ['apply', (member: Member) => member.applyWork],
    ] as const) {
      for (const member of members) {
        if (queueOf(member).length > 0) lines.push(`> ${member.id} processing ${name} thread`);
        for (let done = group.work(queueOf(member)); done; done = group.work(queueOf(member))) lines.push(...indented(done));
      }
    }
  }
  return lines;
}

/** A runner for one file. With the log level `none` the files expect no output but refusals. */
export function createInteractionRunner(): (directive: Directive) => string {
  const group = new Group();
  let isQuiet = false;
  return (directive) => {
    const { command, words, values } = directive;
    if (command === 'log-level') isQuiet = words[0] === 'none';
    const members = words.filter((word) => /^\d+$/.test(word) && group.members[Number(word) - 1]).map((word) => group.member(Number(word)));
    const run = runs[command];
    if (!run) return `unknown command ${command}`;
    const output = [run(group, directive, command === 'propose' || command === 'compact' ? members.slice(0, 1) : members)]
      .flat()
      .join('\n');
    const isRefusal = output === 'raft proposal dropped';
    return (isQuiet || values.get('log-level')?.[0] === 'none') && !isRefusal ? '' : output;
  };
}
