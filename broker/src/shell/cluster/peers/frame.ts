/** Frames: what members send each other on a connection, as bytes. */

/**
 * Kinds of frames. The number of a kind is its index here, so entries are only ever added at the
 * end. The first four, `proof` and `otherLog` belong to the handshake.
 */
const KINDS = [
  'hello',
  'accepted',
  'surplus',
  'refused',
  /** Flow control and keep-alive: the bytes received so far, and the number of ticks for which the sender may now stay silent. */
  'received',
  'packet',
  'request',
  'answer',
  /** The handler refused the request. */
  'problem',
  /** There is no answer, and the request may have taken effect. */
  'lost',
  /** The caller has given up. */
  'cancel',
  /** Proves that the sender knows the secret of the cluster (`secret-proof.ts`). */
  'proof',
  /** A refusal because the logs differ: the id of the sender, a line break, and the reason. */
  'otherLog',
] as const;
export type FrameKind = (typeof KINDS)[number];

/** One frame. A payload that is too long for one frame continues in the next frames of its topic. */
export interface Frame {
  readonly kind: FrameKind;
  /** Index of the topic; 0 for frames that have none. */
  readonly topic: number;
  /** Number of the request; 0 for frames that have none. */
  readonly id: number;
  readonly isLast: boolean;
  readonly payload: Uint8Array;
}

/** Kind, topic, number of the request. */
export const FRAME_HEADER_BYTES = 6;
/** Set in the first byte when the payload goes on. */
const MORE_FOLLOWS = 0x80;

/** Encodes what stands before the payload of a frame. */
export function encodeFrameHeader({ kind, topic, id, isLast }: Omit<Frame, 'payload'>): Uint8Array {
  const bytes = Buffer.allocUnsafe(FRAME_HEADER_BYTES);
  bytes[0] = KINDS.indexOf(kind) | (isLast ? 0 : MORE_FOLLOWS);
  bytes[1] = topic;
  bytes.writeUInt32LE(id, 2);
  return bytes;
}

/** Returns the frame in these bytes, or undefined if they are none. The bytes may be anything. */
export function decodeFrame(bytes: Uint8Array): Frame | undefined {
  const first = bytes[0] ?? 0;
  const kind = KINDS[first & ~MORE_FOLLOWS];
  if (kind === undefined || bytes.length < FRAME_HEADER_BYTES) return undefined;
  const id = ((bytes[2] ?? 0) | ((bytes[3] ?? 0) << 8) | ((bytes[4] ?? 0) << 16) | ((bytes[5] ?? 0) << 24)) >>> 0;
  return { kind, topic: bytes[1] ?? 0, id, isLast: (first & MORE_FOLLOWS) === 0, payload: bytes.subarray(FRAME_HEADER_BYTES) };
}

/** Encodes a frame that has neither a topic nor a request. */
export function plainFrame(kind: FrameKind, text = ''): Uint8Array {
  return Buffer.concat([encodeFrameHeader({ kind, topic: 0, id: 0, isLast: true }), Buffer.from(text)]);
}
