/** Numbers of HTTP/2: frames, flags, errors and settings (RFC 9113, sections 6 and 7). */

/** Sent by the client before its first frame. */
export const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1');
/** Bytes in front of the payload of each frame. */
export const HEAD_BYTES = 9;
/** Largest payload of a frame in both directions, bytes. It is the default of the protocol. */
export const PAYLOAD_BYTES_MAX = 16_384;
/** Windows that both sides have before the first WINDOW_UPDATE and SETTINGS frame, bytes. */
export const DEFAULT_WINDOW_BYTES = 65_535;
/** Largest window, bytes. */
export const WINDOW_BYTES_MAX = 2 ** 31 - 1;

export const FRAME = {
  data: 0,
  headers: 1,
  priority: 2,
  resetStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const FLAG = { ack: 1, endStream: 1, endHeaders: 4, padded: 8, priority: 32 } as const;

export const ERROR = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
} as const;

export const SETTING = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

/** The peer broke a rule, and the connection cannot go on: it ends with this error code. */
export class ConnectionFault extends Error {
  override readonly name = 'ConnectionFault';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}
