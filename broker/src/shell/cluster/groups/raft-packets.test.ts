/** Packets of Raft come back as they were, and go to the replica that they are for. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Packet } from '../../../core/raft/types.ts';
import type { RequestHandler } from '../peers/link.ts';
import type { Peers, Topic } from '../peers/peers.ts';
import { decodeRaftPacket, encodeRaftPacket, RaftPackets } from './raft-packets.ts';

const index = fc.nat(2 ** 53 - 1);
const ids = fc.array(fc.integer({ min: 1, max: 64 }), { maxLength: 5 });
const packets: fc.Arbitrary<Packet> = fc.record({
  kind: fc.constantFrom('preVote', 'vote', 'append', 'appendResponse', 'heartbeat', 'heartbeatResponse', 'snapshot', 'timeoutNow'),
  from: fc.nat(64),
  to: fc.nat(64),
  term: index,
  index,
  logTerm: index,
  entries: fc.array(
    fc.record({
      first: index,
      last: index,
      term: index,
      kind: fc.constantFrom('records', 'change'),
      bytes: fc.uint8Array({ maxLength: 50 }).map((bytes) => Buffer.from(bytes)),
    }),
    { maxLength: 4 },
  ),
  commit: index,
  rejected: fc.boolean(),
  hint: index,
  isTransfer: fc.boolean(),
  read: index,
  snapshot: fc.option(
    fc.record({
      index,
      term: index,
      configuration: fc.record({ voters: ids, outgoing: ids, learners: ids, nextLearners: ids, leavesByItself: fc.boolean() }),
    }),
  ),
});

describe('a packet of Raft', () => {
  it('comes back as it was, and is refused when the end is missing', async () => {
    await fc.assert(
      fc.property(packets, fc.integer({ min: 1, max: 63 }), (packet, partition) => {
        const bytes = encodeRaftPacket(partition, packet);
        expect(decodeRaftPacket(bytes)).toEqual({ partition, packet });
        expect(() => decodeRaftPacket(bytes.subarray(0, -1))).toThrow(/range|bounds|Expected|JSON/i);
      }),
    );
  });

  it('goes to the replica that it is for, and the end of a member is reported', async () => {
    const handlers = new Map<Topic, (from: string, payload: Uint8Array) => void>();
    let connectionChanged: Parameters<Peers['onConnection']>[0] = () => undefined;
    let requestHandler: RequestHandler = async () => ({ problem: 'there is no handler' });
    const sent: string[] = [];
    const peers: Peers = {
      id: '0',
      isIsolated: false,
      send: (to, topic, payload) => {
        sent.push(`${topic} to ${to}`);
        handlers.get(topic)?.('0', payload);
        return true;
      },
      onPacket: (topic, handler) => void handlers.set(topic, handler),
      request: async (to, topic, payload) => {
        const answer = await requestHandler('0', payload, new AbortController());
        sent.push(`${topic} to ${to}`);
        return isProblem(answer) ? { ...answer, kind: 'refused' } : answer;
      },
      onRequest: (_topic, handler) => (requestHandler = handler),
      onConnection: (listener) => {
        connectionChanged = listener;
        return () => undefined;
      },
    };
    const raft = new RaftPackets(peers);
    const seen: string[] = [];
    for (const partition of [1, 2]) {
      raft.attach(partition, {
        replicaId: 1,
        snapshotPiece: async (replica, request) => Buffer.from(`${partition} for ${replica}: ${Buffer.from(request).toString()}`),
        receivePacket: ({ kind }) => seen.push(`${partition} ${kind}`),
        replicaEnded: (replica) => seen.push(`${partition} without ${replica}`),
      });
    }
    for (const packet of await fc.sample(packets, { numRuns: 1 }))
      for (const kind of ['append', 'heartbeat'] as const) raft.send(2, 3, { ...packet, kind, from: 3, to: 1 });
    for (const packet of await fc.sample(packets, { numRuns: 1 })) raft.send(1, 3, { ...packet, kind: 'append', from: 3, to: 257 });
    connectionChanged('2', { isOpen: false, isRefused: false });
    connectionChanged('gateway-7', { isOpen: false, isRefused: true });
    connectionChanged('2', { isOpen: false, isRefused: true });
    expect(Buffer.from((await raft.askForSnapshot(2, 3, Buffer.from('piece'))) as Uint8Array).toString()).toBe('2 for 1: piece');
    expect(await raft.askForSnapshot(7, 3, Buffer.from('piece'))).toEqual({ problem: 'member 0 has no replica of partition 7' });
    expect(sent).toEqual(['raft to 2', 'heartbeat to 2', 'raft to 2', 'snapshot to 2', 'snapshot to 2']);
    expect(seen).toEqual(['2 append', '2 heartbeat', '1 without 3', '2 without 3']);
  });
});
