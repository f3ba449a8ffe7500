/**
 * Encodes changes of a Raft group's configuration for the log: one byte for the format, one for the transition, then nine bytes for each
 * member. A change that only sets the group's identity (the name of its cluster) has a format byte of its own, followed by the identity's
 * characters.
 */
import type { ConfigChange, MemberChange } from './configuration.ts';

const FORMAT = 1;
const IDENTITY_FORMAT = 2;
const HEADER_BYTES = 2;
/** One byte for the kind, eight for the id. */
const MEMBER_BYTES = 9;
const TRANSITIONS = ['auto', 'joint', 'jointExplicit'] as const;
const KINDS = ['addVoter', 'addLearner', 'remove'] as const;

/** The change as bytes. */
export function encodeConfigChange({ transition, members, identity }: ConfigChange): Uint8Array {
  if (identity !== undefined) return Uint8Array.of(IDENTITY_FORMAT, ...Array.from(identity, (letter) => letter.charCodeAt(0)));
  const bytes = new Uint8Array(HEADER_BYTES + members.length * MEMBER_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, FORMAT);
  view.setUint8(1, TRANSITIONS.indexOf(transition));
  members.forEach(({ kind, id }, index) => {
    const at = HEADER_BYTES + index * MEMBER_BYTES;
    view.setUint8(at, KINDS.indexOf(kind));
    view.setBigUint64(at + 1, BigInt(id), true);
  });
  return bytes;
}

/**
 * The change in these bytes. Throws when they are none: an entry that is committed and cannot be
 * read must stop the partition.
 */
export function decodeConfigChange(bytes: Uint8Array): ConfigChange {
  if (bytes[0] === IDENTITY_FORMAT) return { transition: 'auto', members: [], identity: String.fromCharCode(...bytes.subarray(1)) };
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const count = (bytes.length - HEADER_BYTES) / MEMBER_BYTES;
  const transition = bytes.length >= HEADER_BYTES && view.getUint8(0) === FORMAT ? TRANSITIONS[view.getUint8(1)] : undefined;
  if (transition === undefined || !Number.isInteger(count)) {
    throw new Error(`Expected a configuration change of format ${FORMAT}, but the entry has ${bytes.length} other bytes`);
  }
  const members: MemberChange[] = [];
  for (let at = HEADER_BYTES; at < bytes.length; at += MEMBER_BYTES) {
    const kind = KINDS[view.getUint8(at)];
    if (kind === undefined) throw new Error(`Expected a kind of member change below ${KINDS.length}, but it is ${view.getUint8(at)}`);
    members.push({ kind, id: Number(view.getBigUint64(at + 1, true)) });
  }
  return { transition, members };
}
