/** Plays random HTTP/2 traffic, valid or broken, on one connection of the gateway's transport. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { ByteBudget } from '../../../broker/src/shell/api/wire/byte-budget.ts';
import type { Method } from '../../../broker/src/shell/api/wire/call-stream.ts';
import type { DuplexCall, ServerStreamingCall, UnaryCall, UnaryHandler } from '../../../broker/src/shell/api/wire/calls.ts';
import { Connection } from '../../../broker/src/shell/api/wire/connection.ts';
import { Deadlines } from '../../../broker/src/shell/api/wire/deadlines.ts';
import { FLAG, FRAME, PREFACE, SETTING } from '../../../broker/src/shell/api/wire/frame-types.ts';
import { HeaderEncoder } from '../../../broker/src/shell/api/wire/header-encoder.ts';
import { ReadScheduler } from '../../../broker/src/shell/api/wire/read-scheduler.ts';
import { frame, message, u32 } from '../../../broker/src/shell/api/wire/testing/raw-client.ts';
import { type Clock, systemClock } from '../../../broker/src/shell/platform/clock.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import type { Timers } from '../../../broker/src/shell/platform/timers.ts';
import { chance, pick, weighted } from './choice.ts';
import { FramePeer, PeerSocket } from './frame-peer.ts';

const BUDGET_BYTES = 64 * 1024 * 1024;
const PING = frame(FRAME.ping, 0, 0, Buffer.alloc(8));
/** Time that the server has to finish everything, milliseconds. Other programs may use the machine. */
const FINISH_MS_MAX = 20_000;
const asIs = (bytes: Buffer): Buffer => bytes;
/** Time does not pass, so nothing expires. */
const timers: Timers = { schedule: () => () => undefined };

/** Each round of the event loop seems long by this clock, so sockets are paused as often as possible. */
function fastClock(): Clock {
  let nowMs = 0;
  return { nowMs: () => nowMs, monotonicMs: () => (nowMs += 1000) };
}

/** One seed: a connection, its calls, and what is expected of them. */
class Play {
  readonly faults: string[] = [];
  readonly #random: Random;
  readonly #isBroken: boolean;
  readonly #peer = new FramePeer();
  readonly #socket: PeerSocket;
  readonly #encoder = new HeaderEncoder();
  readonly #budget = new ByteBudget(BUDGET_BYTES);
  /** Expected body of each call that was not given up. */
  readonly #expected = new Map<number, Buffer>();
  #lastStream = -1;
  /** Calls of streaming methods that have begun and not ended. */
  #openCalls = 0;

  constructor(seed: number, isBroken: boolean) {
    this.#random = createSeededRandom(seed);
    this.#isBroken = isBroken;
    this.#socket = new PeerSocket(this.#random, (bytes) => this.#peer.receive(bytes));
    const ignore = (): void => undefined;
    const log = { info: ignore, warn: ignore, error: (facts: object) => this.faults.push(`internal error: ${JSON.stringify(facts)}`) };
    const budgets = { requestBudget: this.#budget, responseBudget: this.#budget };
    // The connection uses only what a socket has in common with every stream.
    const socket = this.#socket as unknown as ConstructorParameters<typeof Connection>[0];
    new Connection(socket, {
      methods: this.#methods(),
      clock: systemClock,
      timers,
      deadlines: new Deadlines(systemClock, timers),
      reads: new ReadScheduler(fastClock()),
      ...budgets,
      log,
    });
  }

  async run(steps: number): Promise<void> {
    this.#send([PREFACE, this.#peer.settings(SETTING.enablePush, 0)]);
    for (let step = 0; step < steps && !this.#socket.destroyed; step++) {
      this.#send(this.#step());
      if (chance(this.#random, 0.5)) await nextTurn();
    }
    await this.#finish();
  }

  #methods(): ReadonlyMap<string, Method> {
    const method = (hasManyRequests: boolean, hasManyResponses: boolean, handle: unknown): Method => {
      return {
        hasManyRequests,
        hasManyResponses,
        deserialize: asIs,
        serialize: (bytes) => bytes as Buffer,
        handle: handle as Method['handle'],
      };
    };
    return new Map([
      [
        '/unary',
        method(false, false, (call: UnaryCall<Buffer>, respond: Parameters<UnaryHandler<Buffer, Buffer>>[1]) =>
          this.#soon(() => respond(null, call.request)),
        ),
      ],
      ['/watch', method(false, true, (call: ServerStreamingCall<Buffer, Buffer>) => this.#watch(call))],
      ['/duplex', method(true, true, (call: DuplexCall<Buffer, Buffer>) => this.#duplex(call))],
    ]);
  }

  /** Runs something now or in a later turn. */
  #soon(run: () => void): void {
    if (chance(this.#random, 0.5)) run();
    else setImmediate(run);
  }

  #count(call: DuplexCall<Buffer, Buffer>): void {
    this.#openCalls++;
    call.on('cancelled', () => this.#openCalls--);
  }

  #watch(call: ServerStreamingCall<Buffer, Buffer>): void {
    this.#count(call as unknown as DuplexCall<Buffer, Buffer>);
    let left = 3;
    const more = (): void => {
      while (left-- > 0) if (!call.write(call.request)) return void call.once('drain', more);
      call.end();
    };
    this.#soon(more);
  }

  #duplex(call: DuplexCall<Buffer, Buffer>): void {
    this.#count(call);
    call.on('data', (request: Buffer) => {
      call.write(request);
      if (!chance(this.#random, 0.3)) return;
      call.pause();
      setImmediate(() => call.resume());
    });
    call.on('end', () => call.end());
  }

  /** Sends frames in pieces of any size; broken traffic has some wrong bytes. */
  #send(frames: readonly Buffer[]): void {
    const bytes = Buffer.concat(frames);
    if (this.#isBroken && chance(this.#random, 0.1)) bytes[this.#random.integer(bytes.length)] = this.#random.integer(256);
    const step = pick(this.#random, [1, 7, 100, 5000, bytes.length]);
    const size = Math.max(step, Math.ceil(bytes.length / 500));
    for (let at = 0; at < bytes.length && !this.#socket.destroyed; at += size)
      this.#socket.push(Buffer.from(bytes.subarray(at, at + size)));
  }

  #step(): readonly Buffer[] {
    const random = this.#random;
    const open = [...this.#expected.keys()];
    return weighted<() => readonly Buffer[]>(random, [
      [6, () => this.#call()],
      [3, () => [this.#peer.grant(0, 1 + random.integer(100_000))]],
      [3, () => (open.length === 0 ? [PING] : [this.#peer.grant(pick(random, open), 1 + random.integer(50_000))])],
      [1, () => [this.#peer.settings(SETTING.initialWindowSize, random.integer(80_000))]],
      [1, () => [this.#resizeTable(pick(random, [0, 100, 4096, 9000]))]],
      [1, () => [PING]],
      [1, () => (open.length === 0 ? [PING] : [this.#cancel(pick(random, open))])],
      [this.#isBroken ? 2 : 0, () => [this.#anyFrame()]],
    ])();
  }

  /** The server may use a table of this size for its headers. Ours is as large as ever. */
  #resizeTable(bytes: number): Buffer {
    if (chance(this.#random, 0.3)) this.#encoder.resizeTable(pick(this.#random, [0, 200, 4096]));
    return this.#peer.settings(SETTING.headerTableSize, bytes);
  }

  #cancel(stream: number): Buffer {
    this.#expected.delete(stream);
    // Frames that the server has sent before it knows are no fault.
    this.#peer.stream(stream).windowBytes = Number.MAX_SAFE_INTEGER;
    return frame(FRAME.resetStream, 0, stream, u32(8));
  }

  #anyFrame(): Buffer {
    const { integer, bytes } = this.#random;
    return frame(integer(12), integer(256), integer(this.#lastStream + 6), bytes(pick(this.#random, [0, 4, 5, 6, 8, 100])));
  }

  /** A whole call: headers in one piece or several, and a body in frames of any size. */
  #call(): readonly Buffer[] {
    const random = this.#random;
    this.#lastStream += 2;
    const id = this.#lastStream;
    const path = pick(random, ['/unary', '/watch', '/duplex']);
    const parts = Array.from({ length: path === '/duplex' ? 1 + random.integer(5) : 1 }, () =>
      Buffer.alloc(pick(random, [0, 1, 100, 5000, 50_000]), random.integer(256)),
    );
    const copies = path === '/watch' ? 3 : 1;
    this.#expected.set(id, Buffer.concat(Array.from({ length: copies }, () => parts.map((part) => message(part))).flat()));
    this.#peer.stream(id);
    const body = Buffer.concat(parts.map((part) => (chance(random, 0.2) ? message(gzipSync(part), 1) : message(part))));
    return [...this.#headers(id, path), ...this.#body(id, body)];
  }

  #headers(id: number, path: string): readonly Buffer[] {
    const fields = { ':method': 'POST', ':scheme': 'http', ':path': path, 'content-type': 'application/grpc', 'grpc-encoding': 'gzip' };
    const other = { name: `x-${this.#random.integer(5)}`, value: 'v'.repeat(this.#random.integer(300)) };
    const list = [...Object.entries(fields).map(([name, value]) => ({ name, value })), other];
    const block = this.#encoder.encode(list.map((field) => ({ ...field, isRepeated: chance(this.#random, 0.5) })));
    const cut = chance(this.#random, 0.3) ? this.#random.integer(block.length) : block.length;
    if (cut === block.length) return [frame(FRAME.headers, FLAG.endHeaders, id, block)];
    return [frame(FRAME.headers, 0, id, block.subarray(0, cut)), frame(FRAME.continuation, FLAG.endHeaders, id, block.subarray(cut))];
  }

  #body(id: number, body: Buffer): readonly Buffer[] {
    const frames: Buffer[] = [];
    for (let at = 0; at < body.length;) {
      const part = body.subarray(at, at + pick(this.#random, [1000, 9000, 16_000]));
      at += part.length;
      const padding = chance(this.#random, 0.2) ? this.#random.integer(200) : 0;
      const flags = (at === body.length ? FLAG.endStream : 0) | (padding > 0 ? FLAG.padded : 0);
      frames.push(frame(FRAME.data, flags, id, padding > 0 ? Buffer.concat([Buffer.from([padding]), part, Buffer.alloc(padding)]) : part));
    }
    return frames;
  }

  /** Reads all that is left, closes the connection and looks at what remains. */
  async #finish(): Promise<void> {
    if (!this.#isBroken) {
      this.#send([this.#peer.settings(SETTING.initialWindowSize, 10_000_000), this.#peer.grant(0, 1_000_000_000), PING]);
      const isDone = (): boolean => this.#peer.pongs > 0 && [...this.#expected.keys()].every((id) => this.#peer.stream(id).hasEnded);
      await until(isDone);
      if (this.#peer.goAwayCode !== undefined) this.faults.push(`valid traffic ended with the error ${this.#peer.goAwayCode}`);
      if (this.#peer.pongs === 0) this.faults.push('a ping was not answered');
      for (const [id, body] of this.#expected) this.#check(id, body);
      this.faults.push(...this.#peer.faults);
    }
    this.#socket.destroy();
    await until(() => this.#openCalls === 0 && this.#isBudgetFree());
    if (this.#openCalls !== 0) this.faults.push(`${this.#openCalls} calls were not told that they have ended`);
    if (!this.#isBudgetFree()) this.faults.push('memory is counted that is not in use');
  }

  #check(id: number, body: Buffer): void {
    const { headers, body: found, hasEnded, resetCode } = this.#peer.stream(id);
    if (!hasEnded || resetCode !== undefined)
      this.faults.push(`stream ${id} has no answer: ${Buffer.concat(found).length} of ${body.length} bytes, reset with ${resetCode}`);
    else if (headers['grpc-status'] !== '0') this.faults.push(`stream ${id} ended with ${JSON.stringify(headers)}`);
    else if (!Buffer.concat(found).equals(body)) this.faults.push(`stream ${id} has a wrong answer`);
  }

  #isBudgetFree(): boolean {
    if (!this.#budget.take(BUDGET_BYTES)) return false;
    this.#budget.give(BUDGET_BYTES);
    return true;
  }
}

async function until(isDone: () => boolean): Promise<void> {
  const endMs = performance.now() + FINISH_MS_MAX;
  while (!isDone() && performance.now() < endMs) await nextTurn();
}

/** Plays a seed and returns what went wrong. */
export async function playFrames(seed: number, isBroken: boolean, steps: number): Promise<readonly string[]> {
  const play = new Play(seed, isBroken);
  await play.run(steps);
  return play.faults;
}
