/** Packets and properties as bytes: they come back as they were, and other bytes are refused. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodePacket, encodePacket, PACKET_BYTES_MAX, sizeOfPacket } from './packet-codec.ts';
import { decodeProperties, encodeProperties, findLeader, type MemberProperties, type PartitionRole } from './properties.ts';
import type { Packet } from './types.ts';

const text = fc.string({ unit: 'grapheme-ascii', maxLength: 255 });
const name = fc.string({ unit: 'grapheme-ascii', minLength: 1, maxLength: 255 });
const properties = fc.uint8Array({ maxLength: 100 });
const update = fc.record({
  id: name,
  address: name,
  incarnation: fc.nat(2 ** 48),
  status: fc.constantFrom('alive', 'suspect', 'dead', 'left'),
  accuser: text,
  properties,
});
const anyPacket: fc.Arbitrary<Packet> = fc.record({
  kind: fc.constantFrom('ping', 'ack', 'pingRequest', 'pingRequestReceived', 'gossip', 'sync', 'syncPart'),
  from: name,
  address: name,
  target: text,
  sequence: fc.nat(2 ** 32 - 1),
  origin: text,
  subject: text,
  updates: fc.array(update, { maxLength: 5 }),
});

const PROPERTIES: MemberProperties = {
  kind: 'broker',
  version: '1.2.3',
  gatewayAddress: 'host:26500',
  protocolMin: 1,
  protocolMax: 2,
  disk: 'commandsStopped',
  partitions: [{ partition: 1, role: 'leader', term: 2 ** 40, health: 'healthy', lagRecords: 12 }],
  partitionCount: 3,
  routedCount: 2,
  location: { zone: 'eu-west-1a', leaderRank: 'witness' },
};

describe('a packet', () => {
  it('comes back as it was, and has the size that was foreseen', async () => {
    await fc.assert(
      fc.property(anyPacket, (packet) => {
        const bytes = encodePacket(packet);
        expect(bytes.length).toBe(sizeOfPacket(packet));
        expect(decodePacket(bytes)).toEqual(packet);
      }),
    );
  });

  it('is refused with a reason when the bytes are cut, longer or others', async () => {
    const isRefused = (bytes: Uint8Array): boolean => 'problem' in decodePacket(bytes);
    await fc.assert(
      fc.property(anyPacket, fc.nat(), (packet, cut) => {
        const bytes = encodePacket(packet);
        expect(isRefused(bytes.subarray(0, cut % bytes.length))).toBe(true);
        expect(isRefused(Uint8Array.of(...bytes, 0))).toBe(true);
      }),
    );
    expect(decodePacket(Uint8Array.of(9, 0))).toEqual({
      problem: 'These 2 bytes are no packet of membership: the format is 9, and this version reads 1',
    });
    expect(decodePacket(new Uint8Array(PACKET_BYTES_MAX + 1))).toHaveProperty('problem');
  });

  it('never makes the reader throw', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => typeof decodePacket(Uint8Array.of(1, ...bytes)) === 'object'),
    );
  });
});

describe('the properties of a member', () => {
  it('come back as they were, also from a later version with more fields', () => {
    const bytes = encodeProperties(PROPERTIES);
    expect(decodeProperties(bytes)).toEqual(PROPERTIES);
    expect(decodeProperties(Uint8Array.of(...bytes, 1, 2, 3))).toEqual(PROPERTIES);
    expect(decodeProperties(bytes.subarray(1))).toHaveProperty('problem');
    const removing = { ...PROPERTIES, removal: { revision: 2, stayingCount: 1, lastKey: 2 ** 40 } };
    expect(decodeProperties(Uint8Array.of(...encodeProperties(removing), 1, 2, 3))).toEqual(removing);
  });

  it('name the leader with the highest term', () => {
    const as = (role: PartitionRole, term: number): MemberProperties => {
      return { ...PROPERTIES, partitions: [{ partition: 1, role, term, health: 'healthy', lagRecords: 0 }] };
    };
    const members = new Map([
      ['old', as('leader', 3)],
      ['new', as('leader', 4)],
      ['older', as('leader', 2)],
      ['follower', as('follower', 5)],
    ]);
    expect(findLeader(members, 1)).toBe('new');
    expect(findLeader(members, 2)).toBeUndefined();
  });
});
