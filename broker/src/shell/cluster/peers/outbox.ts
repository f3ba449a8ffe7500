/**
 * The send queues of one connection between members, with flow control. Each topic has a queue, and the queues take turns frame by frame,
 * so that a heartbeat never waits for a large payload.
 */
import { encodeFrameHeader, FRAME_HEADER_BYTES, type FrameKind } from './frame.ts';
import { TOPICS, type Topic } from './peers.ts';

/** Largest part of a payload in one frame, in bytes. */
const FRAME_PAYLOAD_BYTES_MAX = 64 * 1024;
/** Most bytes that were sent and that the other member has not received. */
const WINDOW_BYTES_MAX = 1024 * 1024;
/** A topic takes no more payloads while so many bytes wait in it, unless the sender names another limit. */
const QUEUE_BYTES_MAX = 4 * 1024 * 1024;
/** Topics that go first and need no room in the window. Their payloads are small. */
const URGENT: readonly Topic[] = ['heartbeat', 'membership'];
const URGENT_NUMBERS: readonly number[] = URGENT.map((topic) => TOPICS.indexOf(topic));

interface Waiting {
  readonly kind: FrameKind;
  readonly id: number;
  readonly payload: Uint8Array;
  sentBytes: number;
}

interface Queue {
  readonly topic: number;
  readonly waiting: Waiting[];
  bytes: number;
}

/** Sends a frame in two parts. Returns false when the connection takes none now. */
type SendFrame = (header: Uint8Array, payload: Uint8Array) => boolean;

export class Outbox {
  readonly #send: SendFrame;
  readonly #queues: ReadonlyMap<Topic, Queue> = new Map(TOPICS.map((topic, number) => [topic, { topic: number, waiting: [], bytes: 0 }]));
  readonly #urgent: readonly Queue[] = URGENT.map((topic) => this.#queueOf(topic));
  readonly #others: readonly Queue[] = [...this.#queues.values()].filter((queue) => !this.#urgent.includes(queue));
  /** Index of the queue whose turn it is, among those that are not urgent. */
  #turn = 0;
  /** Payloads in all queues. */
  #waitingCount = 0;
  #sentBytes = 0;
  #receivedBytes = 0;

  constructor(send: SendFrame) {
    this.#send = send;
  }

  /**
   * Sends a payload when its turn comes. Returns false when `bytesMax` wait already; the small ones
   * that end a request are always taken.
   */
  add(topic: Topic, kind: FrameKind, id: number, payload: Uint8Array, bytesMax = QUEUE_BYTES_MAX): boolean {
    const queue = this.#queueOf(topic);
    if (queue.bytes >= bytesMax && (kind === 'packet' || kind === 'request' || kind === 'answer')) return false;
    queue.waiting.push({ kind, id, payload, sentBytes: 0 });
    queue.bytes += payload.length;
    // Usually nothing else waits, so this queue gets the turn and `flush` need not search for it.
    if (this.#waitingCount++ === 0) this.#turn = Math.max(0, this.#others.indexOf(queue));
    this.flush();
    return true;
  }

  /** Withdraws a request. Returns false when a part of it was sent. */
  withdraw(topic: Topic, id: number): boolean {
    const queue = this.#queueOf(topic);
    const index = queue.waiting.findIndex((waiting) => waiting.kind === 'request' && waiting.id === id);
    const found = queue.waiting[index];
    if (found === undefined || (index === 0 && found.sentBytes > 0)) return false;
    queue.waiting.splice(index, 1);
    queue.bytes -= found.payload.length;
    this.#waitingCount--;
    return true;
  }

  /** The other member has received so many bytes in all. */
  acknowledge(receivedBytes: number): void {
    if (receivedBytes > this.#receivedBytes && receivedBytes <= this.#sentBytes) this.#receivedBytes = receivedBytes;
    this.flush();
  }

  /** Sends as much as the window and the connection take. */
  flush(): void {
    for (const queue of this.#urgent) while (queue.waiting.length > 0) if (!this.#sendNext(queue)) return;
    while (this.#waitingCount > 0 && this.#sentBytes - this.#receivedBytes < WINDOW_BYTES_MAX) {
      const queue = this.#others[this.#turn] as Queue;
      this.#turn = (this.#turn + 1) % this.#others.length;
      if (queue.waiting.length > 0 && !this.#sendNext(queue)) return;
    }
  }

  #queueOf(topic: Topic): Queue {
    const queue = this.#queues.get(topic);
    if (queue === undefined) throw new Error(`There is no topic '${topic}'`);
    return queue;
  }

  /** Sends the next frame of a queue. Returns false when the connection does not take it. */
  #sendNext(queue: Queue): boolean {
    const next = queue.waiting[0];
    if (next === undefined) return false;
    const { kind, id, payload, sentBytes } = next;
    const endBytes = Math.min(payload.length, sentBytes + FRAME_PAYLOAD_BYTES_MAX);
    const isLast = endBytes === payload.length;
    const header = encodeFrameHeader({ kind, topic: queue.topic, id, isLast });
    const payloadBytes = endBytes - sentBytes;
    if (!this.#send(header, payloadBytes === payload.length ? payload : payload.subarray(sentBytes, endBytes))) return false;
    if (!URGENT_NUMBERS.includes(queue.topic)) this.#sentBytes += FRAME_HEADER_BYTES + payloadBytes;
    queue.bytes -= payloadBytes;
    next.sentBytes = endBytes;
    if (isLast) {
      queue.waiting.shift();
      this.#waitingCount--;
    }
    return true;
  }
}

/** Counts the bytes that arrive, and says when the other member should learn of them. */
export class Receipt {
  #receivedBytes = 0;
  #reportedBytes = 0;

  /** Counts a frame. Returns true when a quarter of the window is to be reported. */
  count(topic: number, frameBytes: number): boolean {
    if (!URGENT_NUMBERS.includes(topic)) this.#receivedBytes += frameBytes;
    return this.#receivedBytes - this.#reportedBytes >= WINDOW_BYTES_MAX / 4;
  }

  /** Returns the bytes that were received in all. */
  report(): number {
    this.#reportedBytes = this.#receivedBytes;
    return this.#receivedBytes;
  }
}
