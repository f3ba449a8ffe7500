/** Limits of a connection. They protect the server from clients that are broken or hostile. */
import type { Clock } from '../../platform/clock.ts';
import { ConnectionFault, ERROR } from './frame-types.ts';
import { RateLimit } from './rate-limit.ts';

/** Most calls at the same time on one connection. A worker has one for each job type. */
export const STREAMS_MAX = 4096;
/** Bytes that a client may send on one stream, and on all together, before the server reads them. */
export const STREAM_WINDOW_BYTES = 1024 * 1024;
export const CONNECTION_WINDOW_BYTES = 16 * 1024 * 1024;
/** Largest header block as it is sent, bytes. */
export const HEADER_BLOCK_BYTES_MAX = 64 * 1024;
/** Most bytes that one connection may buffer. It applies separately to unsent responses and to incomplete requests. */
export const WAITING_BYTES_MAX = 64 * 1024 * 1024;
/** The same for all connections together, bytes. */
export const SERVER_WAITING_BYTES_MAX = 512 * 1024 * 1024;
/** Most connections. */
export const CONNECTIONS_MAX = 10_000;
/**
 * Most unsent bytes in a socket. Response data is held back far below this, so only answers to pings and the like can reach it, from a
 * client that does not read.
 */
export const UNSENT_BYTES_MAX = 16 * 1024 * 1024;
/** Most streams for which late frames are ignored, because the server has ended them first. */
export const ABANDONED_MAX = 4096;
/** Bytes that a client may still send when its call has ended. Then the stream is reset. */
export const LATE_BYTES_MAX = 16 * 1024 * 1024;
/** A client must send the preface, and the rest of a header block, within this time, ms. */
export const HEADERS_TIMEOUT_MS = 10_000;
/** A client must close a connection that has ended within this time, ms. */
export const CLOSE_TIMEOUT_MS = 5000;

/** Most frames in a second that carry nothing: pings, settings, priorities, empty data. */
const IDLE_FRAMES_MAX = 10_000;
const IDLE_FRAMES_PERIOD_MS = 1000;
/** Most calls that a client may give up, or end with a fault, within ten seconds. */
const RESETS_MAX = 10_000;
const RESETS_PERIOD_MS = 10_000;

/** Ends the connection of a client that sends too many frames without a use. */
export class FloodGuard {
  readonly #idleFrames: RateLimit;
  readonly #resets: RateLimit;

  constructor(clock: Clock) {
    this.#idleFrames = new RateLimit(IDLE_FRAMES_MAX, IDLE_FRAMES_PERIOD_MS, clock);
    this.#resets = new RateLimit(RESETS_MAX, RESETS_PERIOD_MS, clock);
  }

  countIdleFrame(): void {
    if (!this.#idleFrames.allows()) throw new ConnectionFault(ERROR.enhanceYourCalm, 'too many frames that carry nothing');
  }

  countReset(): void {
    if (!this.#resets.allows()) throw new ConnectionFault(ERROR.enhanceYourCalm, 'too many calls were given up');
  }
}
