/** A connection to one member, after the handshake: packets, and requests with their answers. */
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { Connection } from '../../platform/network.ts';
import type { Timers } from '../../platform/timers.ts';
import { TransientMap } from '../../platform/transient-map.ts';
import { decodeFrame, type Frame, type FrameKind, plainFrame } from './frame.ts';
import type { Hello } from './hello.ts';
import { Outbox, Receipt } from './outbox.ts';
import { PAYLOAD_BYTES_MAX, type RequestOptions, type RequestProblem, TOPICS, type Topic, type WaitingCaller } from './peers.ts';

/** Most requests to one member that wait for an answer. */
export const REQUESTS_MAX = 10_000;
/**
 * An answer is dropped only while so many bytes of its topic wait. That is far more than requests may have: the work is
 * done, and a caller without the answer may ask for it a second time.
 */
const ANSWER_QUEUE_BYTES_MAX = 256 * 1024 * 1024;
/** Time between two calls of {@link Link.tick}, in milliseconds. */
export const TICK_MS = 250;
/** A member counts as silent when nothing has arrived for so many ticks: 0.75 to 1 s. */
const SILENT_TICKS_MIN = 4;
/** A connection ends when nothing has arrived for more than so many ticks: 5 s. */
const SILENT_TICKS_MAX = 20;
/**
 * After so many ticks (4 s) of silence, an unanswered request reports `isSilent` even if a long election time-out still counts the member
 * as live. The wait for a job's receipt may be shorter than that time-out, and depends on the flag.
 */
const STANDSTILL_TICKS = 16;
const EMPTY = new Uint8Array(0);

export type PacketHandler = (from: string, payload: Uint8Array) => void;
export type RequestHandler = (from: string, payload: Uint8Array, caller: WaitingCaller) => Promise<Uint8Array | Problem>;

/** The handlers of this member. All its connections share them. */
export interface Handlers {
  readonly packets: Map<Topic, PacketHandler>;
  readonly requests: Map<Topic, RequestHandler>;
}

interface OpenRequest {
  readonly topic: Topic;
  /** Ends the request if it was sent with `endsInSilence`. */
  readonly memberIsSilent: () => void;
  readonly end: (result: Uint8Array | RequestProblem) => void;
}

/**
 * The caller of a request that is being handled. Its abort signal is created on first use, because most requests are never cancelled and a
 * signal costs as much as the rest of a request.
 */
class Caller implements WaitingCaller {
  #controller: AbortController | undefined;
  hasGivenUp = false;

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.hasGivenUp) this.#controller.abort();
    return this.#controller.signal;
  }

  giveUp(): void {
    this.hasGivenUp = true;
    this.#controller?.abort();
  }
}

export class Link {
  readonly hello: Hello;
  readonly #connection: Connection;
  readonly #handlers: Handlers;
  readonly #timers: Timers;
  readonly #outbox: Outbox;
  readonly #receipt = new Receipt();
  /**
   * Frames of a payload that has not arrived completely, by topic. It is an array, because a `Map` would keep deleted frames from the
   * garbage collector for a while.
   */
  readonly #parts: (Uint8Array[] | undefined)[] = [];
  /** Requests of this member that wait for an answer. */
  readonly #open = new TransientMap<number, OpenRequest>();
  /** Requests of the other member that are being handled. */
  readonly #handled = new TransientMap<number, Caller>();
  readonly #silentTicksMin: number;
  readonly #silentTicksMax: number;
  #lastId = 0;
  #silentTicks = 0;
  /** Ticks for which the other member has announced that it may say nothing. */
  #announcedTicks = 0;

  constructor(hello: Hello, connection: Connection, handlers: Handlers, timers: Timers, timeoutFactor: number) {
    this.#silentTicksMin = Math.round(SILENT_TICKS_MIN * timeoutFactor);
    this.#silentTicksMax = Math.round(SILENT_TICKS_MAX * timeoutFactor);
    this.hello = hello;
    this.#connection = connection;
    this.#handlers = handlers;
    this.#timers = timers;
    this.#outbox = new Outbox((header, payload) => connection.send(header, payload));
  }

  /** Whether something has arrived lately, or the member has announced that it would say nothing. */
  get isLive(): boolean {
    return this.#silentTicks < this.#silentTicksMin + this.#announcedTicks;
  }

  /** Whether the member would not be live without an announced silence. */
  get isSilent(): boolean {
    return this.#silentTicks >= this.#silentTicksMin;
  }

  send(topic: Topic, payload: Uint8Array): boolean {
    return payload.length <= PAYLOAD_BYTES_MAX && this.#outbox.add(topic, 'packet', 0, payload);
  }

  request(topic: Topic, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array | RequestProblem> {
    const { timeoutMs, signal, endsInSilence } = options;
    const problem = this.#problemOfRequest(payload, options);
    if (problem !== undefined) return Promise.resolve({ kind: 'notSent', problem });
    if (this.#open.size >= REQUESTS_MAX) return Promise.resolve(busy(`${REQUESTS_MAX} requests to ${this.#name} wait for an answer`));
    this.#lastId = (this.#lastId + 1) >>> 0;
    const id = this.#lastId;
    return new Promise((resolve) => {
      const giveUp = (reason: string): void => {
        const isNotSent = this.#outbox.withdraw(topic, id);
        if (!isNotSent) this.#outbox.add(topic, 'cancel', id, EMPTY);
        end(this.#unanswered(isNotSent, reason));
      };
      const onAbort = (): void => giveUp('the caller has given up');
      const memberIsSilent = (): void => (endsInSilence ? giveUp(this.#silence) : undefined);
      const cancelTimer = this.#timers.schedule(timeoutMs, () => giveUp(`${this.#name} did not answer within ${timeoutMs} ms`));
      const end = (result: Uint8Array | RequestProblem): void => {
        cancelTimer();
        signal?.removeEventListener('abort', onAbort);
        this.#open.delete(id);
        resolve(result);
      };
      signal?.addEventListener('abort', onAbort);
      this.#open.set(id, { topic, memberIsSilent, end });
      if (!this.#outbox.add(topic, 'request', id, payload, options.queueBytesMax)) end(busy(`too many bytes wait for ${this.#name}`));
    });
  }

  /** Handles a message of the connection. Returns why the connection must end, or undefined. */
  receive(message: Uint8Array): string | undefined {
    this.#silentTicks = 0;
    const frame = decodeFrame(message);
    const topic = TOPICS[frame?.topic ?? -1];
    if (frame === undefined || topic === undefined) return 'a frame is not valid';
    if (frame.kind === 'received') {
      const [receivedBytes = 0, announcedTicks = 0] = Buffer.from(frame.payload).toString().split(' ').map(Number);
      this.#announcedTicks = announcedTicks;
      this.#outbox.acknowledge(receivedBytes);
      return undefined;
    }
    if (this.#receipt.count(frame.topic, message.length)) this.#report();
    const payload = this.#complete(frame);
    if (payload === 'tooLarge') return `a payload has more than ${PAYLOAD_BYTES_MAX} bytes`;
    if (payload !== undefined) this.#handle(frame, topic, payload);
    return undefined;
  }

  /**
   * Tells the other member that this one may send nothing for so long, because it begins long work. The next tick ends the announcement.
   */
  announceSilence(silentMs: number): void {
    this.#report(Math.ceil(silentMs / TICK_MS));
  }

  /**
   * Tells the other member that this one is there. Returns why the connection must end, or undefined. Silence is counted in ticks and not
   * in time, so that a pause of this process is not blamed on the other member.
   */
  tick(): string | undefined {
    if (++this.#silentTicks > this.#silentTicksMax) return `nothing arrived for ${(this.#silentTicksMax * TICK_MS) / 1000} s`;
    if (!this.isLive) for (const [, { memberIsSilent }] of this.#open.entries()) memberIsSilent();
    this.#report();
    this.#outbox.flush();
    return undefined;
  }

  /** The connection has ended, or ends now. */
  close(reason: string): void {
    this.#connection.close();
    for (const [id, { topic, end }] of this.#open.entries())
      end(this.#unanswered(this.#outbox.withdraw(topic, id), `the connection to ${this.#name} ended: ${reason}`));
    for (const [, caller] of this.#handled.entries()) caller.giveUp();
  }

  get #name(): string {
    return `member ${this.hello.member}`;
  }

  get #silence(): string {
    return `${this.#name} has said nothing for ${(this.#silentTicksMin * TICK_MS) / 1000} s`;
  }

  #unanswered(isNotSent: boolean, problem: string): RequestProblem {
    const isSilent = this.isSilent || this.#silentTicks >= STANDSTILL_TICKS;
    return isNotSent ? { kind: 'notSent', problem } : { kind: 'unknown', problem, ...(isSilent && { isSilent: true }) };
  }

  #problemOfRequest(payload: Uint8Array, { signal, endsInSilence }: RequestOptions): string | undefined {
    if (signal?.aborted === true) return 'the caller has given up';
    if (endsInSilence && !this.isLive) return this.#silence;
    return payload.length > PAYLOAD_BYTES_MAX
      ? `the request has ${payload.length} bytes, and the limit is ${PAYLOAD_BYTES_MAX}`
      : undefined;
  }

  #report(announcedTicks = 0): void {
    this.#connection.send(plainFrame('received', `${this.#receipt.report()} ${announcedTicks}`));
  }

  /** Returns the whole payload, or undefined while a part is missing. */
  #complete({ topic, isLast, payload }: Frame): Uint8Array | 'tooLarge' | undefined {
    const parts = this.#parts[topic];
    if (parts === undefined && isLast) return payload;
    const all = parts ?? [];
    all.push(payload);
    this.#parts[topic] = isLast ? undefined : all;
    if (!isLast) return all.reduce((sum, { length }) => sum + length, 0) > PAYLOAD_BYTES_MAX ? 'tooLarge' : undefined;
    return Buffer.concat(all);
  }

  #handle({ kind, id }: Frame, topic: Topic, payload: Uint8Array): void {
    const text = (): string => Buffer.from(payload).toString();
    switch (kind) {
      case 'packet':
        return this.#handlers.packets.get(topic)?.(this.hello.member, payload);
      case 'request':
        return void this.#answer(topic, id, payload);
      case 'answer':
        return this.#open.get(id)?.end(payload);
      case 'problem':
        return this.#open.get(id)?.end({ kind: 'refused', problem: text() });
      case 'lost':
        return this.#open.get(id)?.end({ kind: 'unknown', problem: text() });
      case 'cancel':
        return this.#handled.get(id)?.giveUp();
      default:
        // A frame of the handshake that came late says nothing new.
        return undefined;
    }
  }

  async #answer(topic: Topic, id: number, payload: Uint8Array): Promise<void> {
    const caller = new Caller();
    this.#handled.set(id, caller);
    const [kind, content] = await this.#reply(topic, payload, caller);
    this.#handled.delete(id);
    // After a cancellation, or the end of the connection, nobody waits for the answer.
    if (caller.hasGivenUp) return;
    if (!this.#outbox.add(topic, kind, id, content, ANSWER_QUEUE_BYTES_MAX))
      this.#outbox.add(topic, 'lost', id, Buffer.from('too many bytes wait for the caller'));
  }

  async #reply(topic: Topic, payload: Uint8Array, caller: Caller): Promise<[FrameKind, Uint8Array]> {
    const handler = this.#handlers.requests.get(topic);
    if (handler === undefined) return ['problem', Buffer.from(`this member does not answer requests about '${topic}'`)];
    try {
      const answer = await handler(this.hello.member, payload, caller);
      if (isProblem(answer)) return ['problem', Buffer.from(answer.problem)];
      if (answer.length <= PAYLOAD_BYTES_MAX) return ['answer', answer];
      return ['lost', Buffer.from(`the answer has ${answer.length} bytes, and the limit is ${PAYLOAD_BYTES_MAX}`)];
    } catch (error) {
      return ['lost', Buffer.from(`the request failed: ${String(error)}`)];
    }
  }
}

function busy(problem: string): RequestProblem {
  return { kind: 'notSent', problem, isBusy: true };
}
