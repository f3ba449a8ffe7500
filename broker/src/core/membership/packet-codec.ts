/**
 * Encodes and decodes the packets of the membership (SWIM gossip) protocol. A packet never has more than {@link PACKET_BYTES_MAX} bytes.
 */
import { FieldReader, FieldWriter, isShortAscii, NUMBER_BYTES } from './fields.ts';
import type { MemberState, MemberStatus, Packet, PacketKind } from './types.ts';

/** Most bytes of a packet. It has room for the largest state of a member. */
export const PACKET_BYTES_MAX = 16_384;
/** Most bytes of the properties of a member: about 200 partitions. */
export const PROPERTIES_BYTES_MAX = 4096;
/**
 * Highest incarnation that is taken from others. It leaves room for milliseconds of a clock, and
 * for refutations above it.
 */
const INCARNATION_MAX = 2 ** 48;

const FORMAT = 1;
const KINDS: readonly PacketKind[] = ['ping', 'ack', 'pingRequest', 'pingRequestReceived', 'gossip', 'sync', 'syncPart'];
const STATUSES: readonly MemberStatus[] = ['alive', 'suspect', 'dead', 'left'];
/** Format, kind, sequence, number of updates and the lengths of five texts. */
const HEADER_BYTES = 1 + 1 + NUMBER_BYTES + 2 + 5;
/** Status, incarnation, and the lengths of three texts and the properties. */
const MEMBER_BYTES = 1 + NUMBER_BYTES + 3 + 2;

/** Bytes that the state of a member takes in a packet. */
export function sizeOfMember({ id, address, accuser, properties }: MemberState): number {
  return MEMBER_BYTES + id.length + address.length + accuser.length + properties.length;
}

/** Bytes of a packet, with its updates. */
export function sizeOfPacket({ from, address, target, origin, subject, updates }: Packet): number {
  const texts = from.length + address.length + target.length + origin.length + subject.length;
  return updates.reduce((sum, update) => sum + sizeOfMember(update), HEADER_BYTES + texts);
}

/** Why a state cannot be sent, or undefined. */
export function problemOfMember({ id, address, properties }: MemberState): string | undefined {
  if (id === '' || !isShortAscii(id)) return `Expected an id of 1 to 255 ASCII characters, but it is '${id}'`;
  if (address === '' || !isShortAscii(address)) return `Expected an address of 1 to 255 ASCII characters, but it is '${address}'`;
  if (properties.length <= PROPERTIES_BYTES_MAX) return undefined;
  return `Expected properties of at most ${PROPERTIES_BYTES_MAX} bytes, but they have ${properties.length}`;
}

export function encodePacket(packet: Packet): Uint8Array {
  const writer = new FieldWriter(sizeOfPacket(packet));
  writer.u8(FORMAT);
  writer.u8(KINDS.indexOf(packet.kind));
  writer.number(packet.sequence);
  for (const text of [packet.from, packet.address, packet.target, packet.origin, packet.subject]) writer.text(text);
  writer.u16(packet.updates.length);
  for (const { id, address, incarnation, status, accuser, properties } of packet.updates) {
    writer.text(id);
    writer.text(address);
    writer.number(incarnation);
    writer.u8(STATUSES.indexOf(status));
    writer.text(accuser);
    writer.blob(properties);
  }
  return writer.bytes;
}

/** The packet in these bytes, or why there is none. The bytes may be anything. */
export function decodePacket(bytes: Uint8Array): Packet | { readonly problem: string } {
  if (bytes.length > PACKET_BYTES_MAX)
    return { problem: `A packet of membership has at most ${PACKET_BYTES_MAX} bytes; this one has ${bytes.length}` };
  try {
    return readPacket(new FieldReader(bytes));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return { problem: `These ${bytes.length} bytes are no packet of membership: ${error.message}` };
  }
}

function readPacket(reader: FieldReader): Packet {
  const format = reader.u8();
  if (format !== FORMAT) throw new RangeError(`the format is ${format}, and this version reads ${FORMAT}`);
  const kind = reader.oneOf(KINDS);
  const sequence = reader.number();
  const [from, address, target, origin, subject] = [reader.text(), reader.text(), reader.text(), reader.text(), reader.text()];
  if (from === '' || address === '') throw new RangeError('the sender has no id or no address');
  const updates = Array.from({ length: reader.u16() }, () => readMember(reader));
  if (!reader.isDone) throw new RangeError('there are more bytes than it needs');
  return { kind, from, address, target, sequence, origin, subject, updates };
}

function readMember(reader: FieldReader): MemberState {
  const [id, address, incarnation] = [reader.text(), reader.text(), reader.number()];
  if (incarnation > INCARNATION_MAX) throw new RangeError(`the incarnation ${incarnation} is above ${INCARNATION_MAX}`);
  const state = { id, address, incarnation, status: reader.oneOf(STATUSES), accuser: reader.text(), properties: reader.blob() };
  const problem = problemOfMember(state);
  if (problem !== undefined) throw new RangeError(problem);
  return state;
}
