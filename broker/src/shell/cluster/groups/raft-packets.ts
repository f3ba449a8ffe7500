/**
 * Carries the packets of Raft, and pieces of snapshots, between the replicas of this member and
 * those of the others.
 */
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { Entry, Packet, PacketKind, SnapshotState } from '../../../core/raft/types.ts';
import { nodeIdOf, replicaIdOf } from '../../partition/replica/raft/replica-id.ts';
import type { Peers } from '../peers/peers.ts';

/** Limit of the wait for a piece of a snapshot, in milliseconds. */
const SNAPSHOT_PIECE_TIMEOUT_MS = 10_000;

/** The replica of a partition on this member. */
export interface RaftReplica {
  readonly replicaId: number;
  receivePacket(packet: Packet): void;
  /** Answers the request of another replica for a piece of a snapshot. */
  snapshotPiece(replica: number, request: Uint8Array): Promise<Uint8Array | Problem>;
  /** The process of another replica has ended, so it does not lead any more. */
  replicaEnded(replica: number): void;
}

export class RaftPackets {
  readonly #peers: Peers;
  readonly #replicas = new Map<number, RaftReplica>();
  /** The newest replica of each broker, by partition and node id. */
  readonly #others = new Map<number, Map<number, number>>();

  constructor(peers: Peers) {
    this.#peers = peers;
    for (const topic of ['raft', 'heartbeat'] as const) {
      peers.onPacket(topic, (_from, payload) => {
        const { partition, packet } = decodeRaftPacket(payload);
        const replica = this.#replicas.get(partition);
        // A packet for a replica whose disk was lost must not reach the new replica on the same broker.
        if (replica === undefined || replica.replicaId !== packet.to) return;
        if (!this.#others.has(partition)) this.#others.set(partition, new Map());
        this.#others.get(partition)?.set(nodeIdOf(packet.from), packet.from);
        replica.receivePacket(packet);
      });
    }
    peers.onRequest('snapshot', async (from, payload) => {
      const partition = Buffer.from(payload.subarray(0, 2)).readUInt16LE();
      const piece = this.#replicas.get(partition)?.snapshotPiece(this.#replicaOf(partition, from), payload.subarray(2));
      return piece ?? { problem: `member ${peers.id} has no replica of partition ${partition}` };
    });
    peers.onConnection((member, { isRefused }) => {
      if (!isRefused || !/^\d+$/.test(member)) return;
      for (const [partition, replica] of this.#replicas) {
        replica.replicaEnded(this.#replicaOf(partition, member));
      }
    });
  }

  #replicaOf(partition: number, member: string): number {
    return this.#others.get(partition)?.get(Number(member)) ?? replicaIdOf(Number(member), 0);
  }

  /** Sends a packet to another replica of a partition. It may get lost. */
  send(partition: number, to: number, packet: Packet): void {
    this.#peers.send(String(nodeIdOf(to)), topicOf(packet.kind), encodeRaftPacket(partition, packet));
  }

  /** Asks another replica of a partition for a piece of a snapshot. */
  async askForSnapshot(partition: number, from: number, request: Uint8Array): Promise<Uint8Array | Problem> {
    const payload = Buffer.alloc(2 + request.length);
    payload.writeUInt16LE(partition);
    payload.set(request, 2);
    const answer = await this.#peers.request(String(nodeIdOf(from)), 'snapshot', payload, { timeoutMs: SNAPSHOT_PIECE_TIMEOUT_MS });
    return isProblem(answer) ? { problem: answer.problem } : answer;
  }

  /** Delivers packets for a partition from now on. Those that came before are lost. */
  attach(partition: number, replica: RaftReplica): void {
    this.#replicas.set(partition, replica);
  }

  /** Delivers no more packets for a partition. */
  detach(partition: number): void {
    this.#replicas.delete(partition);
  }
}

/**
 * Appends, their responses and snapshots share a topic, so that a response cannot overtake entries that its sender has sent since becoming
 * leader. All other packets take the urgent topic, where they never wait behind entries.
 */
function topicOf(kind: PacketKind): 'raft' | 'heartbeat' {
  return kind === 'append' || kind === 'appendResponse' || kind === 'snapshot' ? 'raft' : 'heartbeat';
}

/** The number of a kind is its index, so entries are only ever added at the end. */
const PACKET_KINDS: readonly PacketKind[] = [
  'preVote',
  'preVoteResponse',
  'vote',
  'voteResponse',
  'append',
  'appendResponse',
  'heartbeat',
  'heartbeatResponse',
  'snapshot',
  'timeoutNow',
];
const ENTRY_KINDS: readonly Entry['kind'][] = ['records', 'change'];
const REJECTED = 1;
const TRANSFER = 2;
/** Partition, kind, flags, two replicas, six numbers, the count of entries, the snapshot's length. */
const HEADER_BYTES = 2 + 1 + 1 + 2 * 4 + 6 * 8 + 4 + 4;
/** Two indexes, term, kind, length. */
const ENTRY_BYTES = 3 * 8 + 1 + 4;

export function encodeRaftPacket(partition: number, packet: Packet): Uint8Array {
  const { kind, from, to, entries, snapshot } = packet;
  const snapshotText = snapshot === null ? '' : JSON.stringify(snapshot);
  const entriesBytes = entries.reduce((sum, { bytes }) => sum + ENTRY_BYTES + bytes.length, 0);
  const buffer = Buffer.allocUnsafe(HEADER_BYTES + entriesBytes + Buffer.byteLength(snapshotText));
  let at = buffer.writeUInt16LE(partition, 0);
  at = buffer.writeUInt8(PACKET_KINDS.indexOf(kind), at);
  at = buffer.writeUInt8((packet.rejected ? REJECTED : 0) | (packet.isTransfer ? TRANSFER : 0), at);
  at = buffer.writeUInt32LE(to, buffer.writeUInt32LE(from, at));
  for (const value of [packet.term, packet.index, packet.logTerm, packet.commit, packet.hint, packet.read])
    at = buffer.writeDoubleLE(value, at);
  at = buffer.writeUInt32LE(entries.length, at);
  at = buffer.writeUInt32LE(buffer.length - HEADER_BYTES - entriesBytes, at);
  for (const { first, last, term, kind: entryKind, bytes } of entries) {
    for (const value of [first, last, term]) at = buffer.writeDoubleLE(value, at);
    at = buffer.writeUInt8(ENTRY_KINDS.indexOf(entryKind), at);
    at = buffer.writeUInt32LE(bytes.length, at);
    buffer.set(bytes, at);
    at += bytes.length;
  }
  buffer.write(snapshotText, at);
  return buffer;
}

/** Reads a packet. The bytes of its entries are not copied. Throws when it is not complete. */
export function decodeRaftPacket(payload: Uint8Array): { readonly partition: number; readonly packet: Packet } {
  const buffer = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  const kind = PACKET_KINDS[buffer.readUInt8(2)];
  if (kind === undefined) throw new RangeError(`Expected a packet of Raft, but its kind is ${buffer[2]}`);
  const flags = buffer.readUInt8(3);
  const number = (index: number): number => buffer.readDoubleLE(12 + index * 8);
  const snapshotBytes = buffer.readUInt32LE(HEADER_BYTES - 4);
  let at = HEADER_BYTES;
  const entries: Entry[] = [];
  for (let left = buffer.readUInt32LE(HEADER_BYTES - 8); left > 0; left--) {
    const [first, last, term] = [buffer.readDoubleLE(at), buffer.readDoubleLE(at + 8), buffer.readDoubleLE(at + 16)];
    const entryKind = ENTRY_KINDS[buffer.readUInt8(at + 24)] ?? 'records';
    const start = at + ENTRY_BYTES;
    at = start + buffer.readUInt32LE(at + 25);
    if (at > buffer.length) throw new RangeError(`Expected ${at} bytes, but the packet has ${buffer.length}`);
    entries.push({ first, last, term, kind: entryKind, bytes: buffer.subarray(start, at) });
  }
  const snapshot = snapshotBytes === 0 ? null : (JSON.parse(buffer.toString('utf8', at, at + snapshotBytes)) as SnapshotState);
  const packet: Packet = {
    kind,
    from: buffer.readUInt32LE(4),
    to: buffer.readUInt32LE(8),
    term: number(0),
    index: number(1),
    logTerm: number(2),
    entries,
    commit: number(3),
    rejected: (flags & REJECTED) !== 0,
    hint: number(4),
    isTransfer: (flags & TRANSFER) !== 0,
    read: number(5),
    snapshot,
  };
  return { partition: buffer.readUInt16LE(0), packet };
}
