/**
 * Limits how long one round of the event loop reads from connections. After a start, a thousand workers send their
 * first request in the same moment. Node reads all of them in one round, and heartbeats and timers would wait for that.
 */
import type { Duplex } from 'node:stream';
import type { Clock } from '../../platform/clock.ts';
import { Pieces, turn } from '../../platform/event-loop.ts';

/** Reads that pass before the time of a round is measured, because a measurement costs one more round of the event loop. */
export const UNMEASURED_READS = 16;
/** Waiting sockets that go on in one round: some milliseconds of work. */
const RESUMED_PER_ROUND = 32;

/** Reads from the sockets of one server. A socket that comes too late in a round is paused until a later one. */
export class ReadScheduler {
  readonly #pieces: Pieces;
  /** Reads since the last measured round has ended. */
  #reads = 0;
  /** How each socket that waits goes on. The first one has waited longest. */
  readonly #waiting: (() => void)[] = [];

  constructor(clock: Clock) {
    this.#pieces = new Pieces(clock);
  }

  /**
   * Gives all bytes of a socket to `receive`, in their order. A chunk is valid only during that call. Ends the socket
   * when the client has ended it.
   */
  read(socket: Duplex, receive: (chunk: Buffer) => void): void {
    let hasWaited = false;
    socket.on('data', (chunk: Buffer) => {
      const mayRead = this.#countRead() || hasWaited;
      hasWaited = !mayRead;
      if (mayRead) return receive(chunk);
      socket.pause().unshift(Buffer.from(chunk));
      this.#wait(() => socket.resume());
    });
    // Closing is scheduled too. Otherwise Node would close all sockets in one round when a machine with many workers stops.
    socket.allowHalfOpen = true;
    socket.once('end', () => this.#wait(() => socket.end()));
  }

  /** Returns whether this round has time for the read. */
  #countRead(): boolean {
    if (this.#reads++ < UNMEASURED_READS) return true;
    if (this.#reads > UNMEASURED_READS + 1) return !this.#pieces.isOver;
    this.#pieces.begin();
    setImmediate(() => {
      this.#reads = 0;
    });
    return true;
  }

  #wait(goOn: () => void): void {
    if (this.#waiting.push(goOn) === 1) void this.#resumeAll();
  }

  async #resumeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      await turn();
      for (const goOn of this.#waiting.splice(0, RESUMED_PER_ROUND)) goOn();
    }
  }
}
