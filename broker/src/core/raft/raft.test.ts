/**
 * Tests single parts of the Raft core that the test files of etcd do not cover: entries with
 * several indexes, rejections, reads.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeConfigChange, encodeConfigChange } from './config-change.ts';
import { changeConfiguration, EMPTY_CONFIGURATION } from './configuration.ts';
import { Inflights } from './inflights.ts';
import { quorumIndex, quorumVote } from './quorum.ts';
import { Raft } from './raft.ts';
import { NO_TERM, TermRuns } from './term-runs.ts';
import type { Entry, Packet, RaftOptions } from './types.ts';

const bytesOf = (length: number): Uint8Array => new Uint8Array(length);
const configuration = { ...EMPTY_CONFIGURATION, voters: [1, 2, 3] };

/** A group whose disks are at once and whose packets all arrive. */
function createGroup(options: Partial<RaftOptions> = {}, voters: readonly number[] = configuration.voters) {
  const logs = new Map(voters.map((id) => [id, [] as Entry[]]));
  const packets: Packet[] = [];
  const rafts = voters.map((id) => {
    const log = logs.get(id) ?? [];
    const storage = {
      entries: (from: number, to: number) => log.filter((entry) => entry.last >= from && entry.first <= to),
      snapshot: () => null,
    };
    const restored = {
      hardState: { term: 1, vote: 0, commit: 1, commitTerm: 1 },
      configuration: { ...configuration, voters },
      applied: 1,
      compacted: 1,
    };
    const ticks = { electionTicks: 10, heartbeatTicks: 1 };
    return new Raft({ id, ...ticks, random: () => 0, storage, ...options }, { ...restored, lastIndex: 1, terms: [{ index: 1, term: 1 }] });
  });
  const read: number[] = [];
  function carryOut(raft: Raft): void {
    const { packets: out, write, committed, reads } = raft.ready();
    const log = logs.get(raft.node.id) ?? [];
    packets.push(...out);
    read.push(...reads.map(({ index }) => index));
    if (write) {
      const first = write.entries[0]?.first ?? Infinity;
      log.splice(0, log.length, ...log.filter(({ last }) => last < first), ...write.entries);
      raft.stored(write);
      packets.push(...write.responses.filter(({ to }) => to !== raft.node.id));
    }
    for (const entry of committed) if (entry.kind === 'change') raft.applyChange(entry);
    raft.applied(committed.at(-1)?.last ?? 0);
  }
  function settle(): void {
    while (packets.length > 0 || rafts.some((raft) => raft.hasReady)) {
      for (const raft of rafts) while (raft.hasReady) carryOut(raft);
      for (const packet of packets.splice(0)) rafts.find(({ node }) => node.id === packet.to)?.step(packet);
    }
  }
  return { rafts, logs, settle, packets, read };
}

describe('majorities', () => {
  it('commit what more than half have', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(100), { minLength: 1, maxLength: 9 }), (indexes) => {
        const voters = indexes.map((_, index) => index);
        const committed = quorumIndex({ voters, outgoing: [] }, (id) => indexes[id] ?? 0);
        const having = (index: number): number => indexes.filter((other) => other >= index).length;
        expect(having(committed) * 2).toBeGreaterThan(indexes.length);
        expect(having(committed + 1) * 2).toBeLessThanOrEqual(indexes.length);
      }),
    );
  });

  it('must agree in both groups of a joint configuration', () => {
    const voters = { voters: [1, 2, 3], outgoing: [3, 4, 5] };
    expect(quorumVote(voters, (id) => id <= 3)).toBe('lost');
    expect(quorumVote(voters, (id) => (id <= 3 ? true : undefined))).toBe('pending');
    expect(quorumVote(voters, (id) => id <= 4)).toBe('won');
  });
});

describe('terms of a log', () => {
  it('are those of a plain list, however it was written, cut and compacted', async () => {
    const step = fc.record({ back: fc.nat(5), count: fc.integer({ min: 1, max: 4 }), newTerm: fc.boolean(), compact: fc.nat(3) });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const runs = new TermRuns(0, 0, []);
        let list = [0];
        let begin = 0;
        let term = 1;
        for (const { back, count, newTerm, compact } of steps) {
          if (newTerm) term++;
          const first = Math.max(begin + 1, list.length - back);
          runs.append(first, first + count - 1, term);
          list = [...list.slice(0, first), ...Array.from({ length: count }, () => term)];
          const to = Math.min(begin + compact, list.length - 1);
          if (to > begin) runs.compact(to);
          begin = Math.max(begin, to);
        }
        expect(list.map((_, index) => runs.at(index))).toEqual(list.map((known, index) => (index < begin ? NO_TERM : known)));
        expect(runs.at(list.length)).toBe(NO_TERM);
        const last = list.length - 1;
        const wanted = list.findLastIndex((known, index) => index >= begin && known < term);
        expect(runs.lastUpTo(last, term - 1).index).toBe(wanted < 0 ? Math.max(0, begin - 1) : wanted);
      }),
    );
  });
});

describe('a leader that has long work ahead', () => {
  it('is not missed for the time that it has named, unless it speaks before', () => {
    const { rafts, settle } = createGroup();
    const [leader, ...others] = rafts;
    const standAfter = (ticks: number): boolean => {
      for (let tick = 0; tick < ticks; tick++) for (const raft of others) raft.tick();
      return others.some(({ node }) => node.role !== 'follower');
    };
    leader?.campaign();
    settle();
    leader?.announceSilence(100);
    settle();
    expect(standAfter(105)).toBe(false);
    expect(standAfter(10)).toBe(true);
  });

  it('is missed as usual after its next heartbeat', () => {
    const { rafts, settle } = createGroup();
    const [leader, follower] = rafts;
    leader?.campaign();
    settle();
    leader?.announceSilence(100);
    leader?.tick();
    settle();
    for (let tick = 0; tick < 10; tick++) follower?.tick();
    expect(follower?.node.role).toBe('preCandidate');
  });
});

describe('the window of a follower', () => {
  it('counts packets and bytes, over the end of its ring', () => {
    const window = new Inflights(7, 100);
    for (let index = 1; index <= 50; index++) {
      window.add(index, 20);
      expect(window.count).toBe(Math.min(index, 3));
      window.freeUpTo(index - 2);
    }
    window.add(51, 80);
    expect(window.isFull).toBe(true);
    window.freeUpTo(51);
    expect([window.count, window.isFull]).toEqual([0, false]);
  });
});

describe('changes of the configuration', () => {
  it('come back from their bytes, and others are refused', () => {
    const members = [
      { kind: 'addVoter', id: 2 ** 52 },
      { kind: 'remove', id: 1 },
    ] as const;
    expect(decodeConfigChange(encodeConfigChange({ transition: 'joint', members }))).toEqual({ transition: 'joint', members });
    expect(() => decodeConfigChange(bytesOf(3))).toThrow('Expected a configuration change of format 1');
  });

  it('are refused before they are in the log', () => {
    const { rafts, settle } = createGroup({}, [1]);
    const [raft] = rafts;
    raft?.campaign();
    settle();
    const removal = { transition: 'auto', members: [{ kind: 'remove', id: 1 }] } as const;
    expect(raft?.proposeChange(removal)).toMatchObject({ kind: 'invalidChange' });
    expect(changeConfiguration({ ...configuration, voters: [1] }, removal)).toBe('removed all voters');
  });
});

describe('entries that cover several indexes', () => {
  it('are replicated and committed whole, also to a follower that must be probed', () => {
    const { rafts, logs, settle } = createGroup();
    const [first, second, third] = rafts;
    first?.campaign();
    settle();
    // The second node takes over with a longer tail that the first one does not have.
    expect(first?.propose([{ first: 3, last: 10, bytes: bytesOf(8) }])).toBeNull();
    first?.ready();
    for (const raft of [second, third]) raft?.forgetLeader();
    second?.campaign();
    settle();
    expect(second?.node.role).toBe('leader');
    expect(
      second?.propose([
        { first: 4, last: 6, bytes: bytesOf(3) },
        { first: 7, last: 7, bytes: bytesOf(1) },
      ]),
    ).toBeNull();
    settle();
    expect(rafts.map(({ node }) => [node.log.lastIndex, node.log.applied])).toEqual([
      [7, 7],
      [7, 7],
      [7, 7],
    ]);
    const ends = (id: number): readonly number[] => (logs.get(id) ?? []).map(({ last }) => last);
    expect([ends(1), ends(2), ends(3)]).toEqual([
      [2, 3, 6, 7],
      [2, 3, 6, 7],
      [2, 3, 6, 7],
    ]);
  });
});

describe('a leader', () => {
  it('refuses with a reason and changes nothing', () => {
    const { rafts, settle } = createGroup({ unappliedBytesMax: 10 });
    const [leader, follower] = rafts;
    leader?.campaign();
    settle();
    const batch = (first: number, length = 1) => [{ first, last: first, bytes: bytesOf(length) }];
    expect(follower?.propose(batch(3))).toMatchObject({ kind: 'notLeader' });
    expect(leader?.propose(batch(4))).toMatchObject({ kind: 'outOfOrder' });
    expect(leader?.propose(batch(3, 8))).toBeNull();
    expect(leader?.propose(batch(4, 8))).toMatchObject({ kind: 'full' });
    settle();
    expect(leader?.propose(batch(4, 8))).toBeNull();
    leader?.transferLeadership(2);
    expect(leader?.propose(batch(5))).toMatchObject({ kind: 'transferring' });
    settle();
    expect([leader?.node.role, follower?.node.role]).toEqual(['follower', 'leader']);
  });

  it('answers a read when a quorum has confirmed it', () => {
    const { rafts, settle, packets, read } = createGroup();
    const [leader, follower] = rafts;
    leader?.campaign();
    expect(leader?.read(1)).toMatchObject({ kind: 'notLeader' });
    settle();
    expect(follower?.read(1)).toMatchObject({ kind: 'notLeader' });
    expect(leader?.read(1)).toBeNull();
    packets.push(...(leader?.ready().packets ?? []));
    expect(read).toEqual([]);
    settle();
    expect(read).toEqual([2]);
  });

  it('commits an entry of an earlier term only with one of its own (Raft paper, figure 8)', () => {
    const old: Entry = { first: 2, last: 2, term: 2, kind: 'records', bytes: bytesOf(1) };
    const storage = { entries: () => [old], snapshot: () => null };
    const terms = [
      { index: 1, term: 1 },
      { index: 2, term: 2 },
    ];
    const hardState = { term: 2, vote: 0, commit: 1, commitTerm: 1 };
    const options = { id: 1, electionTicks: 10, heartbeatTicks: 1, random: () => 0, storage };
    const raft = new Raft(options, { hardState, configuration, applied: 1, compacted: 1, lastIndex: 2, terms });
    const answer = (kind: Packet['kind'], index = 0): void => {
      while (raft.hasReady) {
        const { write } = raft.ready();
        if (write) raft.stored(write);
      }
      const unused = { logTerm: 0, entries: [], commit: 0, rejected: false, hint: 0, isTransfer: false, read: 0, snapshot: null };
      raft.step({ kind, from: 2, to: 1, term: 3, index, ...unused });
    };
    raft.campaign();
    answer('preVoteResponse');
    answer('voteResponse');
    expect(raft.node.role).toBe('leader');
    answer('appendResponse', 2);
    expect(raft.node.log.committed).toBe(1);
    answer('appendResponse', 3);
    expect(raft.node.log.committed).toBe(3);
  });

  it('steps down when it hears no quorum for the time of an election', () => {
    const { rafts, settle } = createGroup();
    const [leader] = rafts;
    leader?.campaign();
    settle();
    for (let tick = 0; tick < 20; tick++) leader?.tick();
    expect(leader?.node.role).toBe('follower');
  });
});
