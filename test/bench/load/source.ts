/** Creates process instances, many with one call. The requests are made once, so they cost next to nothing. */
import { setTimeout as wait } from 'node:timers/promises';
import { CreateProcessInstanceRequest } from '@millrace/proto/gateway';
import { CreateProcessInstancesRequest, CreateProcessInstancesResponse } from '@millrace/proto/v1/commands';
import type { BareConnection } from './bare-grpc.ts';
import { Histogram } from './histogram.ts';
import { atText, nowMs, payloadAt, payloadStart, setAt } from './payload.ts';
import type { WorkerThread } from './worker-thread.ts';

/** Instances in one call. */
const BATCH = 50;
/** Time between two calls of an open loop, in milliseconds: the least that a timer can wait. It is a part of each duration. */
const TICK_MS = 1;
/** Between the times of two instances, in milliseconds. It makes them unique. */
const STEP_MS = 0.001;
const RESOURCE_EXHAUSTED = 8;
const UNIMPLEMENTED = 12;
const PATH = '/millrace.v1.Commands/CreateProcessInstances';

/** How an open loop asks. */
export interface OpenLoopOptions {
  /** Each call waits until it has as many instances as a call of the closed loop. Default: it has those that are due. */
  readonly hasFullCalls?: boolean;
  /** Makes a call. Default: {@link Source.create}. */
  readonly ask?: (count: number, atMs: number) => Promise<unknown>;
}

export class Source {
  accepted = 0;
  refused = 0;
  /** Time until the answer of each call with an accepted instance. */
  readonly waits = new Histogram();
  readonly #connection: BareConnection;
  readonly #item: Buffer;
  readonly #jobs: number;
  readonly #created: ((at: string) => void) | undefined;
  /** The longest request so far. Each call uses its beginning, because the connection copies it. */
  #items: Buffer = Buffer.alloc(0);
  #lastAtMs = 0;

  /**
   * `jobs`: number of the jobs of each instance. `created` gets the text of the variable `at` of each new
   * instance.
   */
  constructor(connection: BareConnection, bpmnProcessId = 'service-task', jobs = 1, created?: (at: string) => void) {
    this.#connection = connection;
    this.#created = created;
    this.#jobs = jobs;
    const instance = CreateProcessInstanceRequest.fromPartial({ bpmnProcessId, version: -1, variables: payloadAt(0) });
    this.#item = Buffer.from(
      CreateProcessInstancesRequest.encode(CreateProcessInstancesRequest.fromPartial({ items: [{ instance }] })).finish(),
    );
  }

  /**
   * Asks for instances at once. `atMs`: when they should have been asked for; each gets a time of its own,
   * some microseconds later. Resolves with the number of those that were refused.
   */
  create(count = BATCH, atMs = nowMs()): Promise<number> {
    const request = this.#request(count);
    this.#lastAtMs = Math.max(atMs, this.#lastAtMs);
    const start = payloadStart(this.#item);
    const texts = Array.from({ length: count }, () => atText((this.#lastAtMs += STEP_MS)));
    for (const [item, text] of texts.entries()) setAt(request, item * this.#item.length + start, text);
    return new Promise((resolve) =>
      this.#connection.unary(PATH, request, (code, answer) => {
        const codes =
          code === 0 ? CreateProcessInstancesResponse.decode(answer).results.map((result) => result.code) : Array<number>(count).fill(code);
        const refused = codes.filter((one) => one === RESOURCE_EXHAUSTED).length;
        const accepted = codes.filter((one) => one === 0).length;
        if (refused + accepted < count)
          throw new Error(`Expected instances that are created or refused, but got the codes ${[...new Set(codes)].join(', ')}`);
        this.accepted += accepted;
        this.refused += refused;
        if (accepted > 0) this.waits.add(nowMs() - atMs);
        for (const [item, text] of texts.entries()) if (codes[item] === 0) this.#created?.(text);
        resolve(refused);
      }),
    );
  }

  /** Sends such a request to a method that is not there. The gateway refuses it unread, as it does with a full inbox. */
  callInVain(count: number): Promise<void> {
    const request = this.#request(count);
    return new Promise((resolve) =>
      this.#connection.unary(`${PATH}InVain`, request, (code) => {
        if (code !== UNIMPLEMENTED) throw new Error(`Expected that a method is not there, but got the code ${code}`);
        resolve();
      }),
    );
  }

  /** Keeps so many instances open until `goesOn` says false. */
  async closedLoop(worker: WorkerThread, inFlight: number, goesOn: () => boolean): Promise<void> {
    let unanswered = 0;
    const create = async (count: number): Promise<void> => {
      unanswered += count;
      await this.create(count);
      unanswered -= count;
    };
    while (goesOn() || unanswered > 0) {
      const free = inFlight - unanswered - (this.accepted - worker.completed / this.#jobs);
      if (free <= 0 || !goesOn()) await wait(1);
      else void create(Math.min(BATCH, Math.ceil(free)));
    }
  }

  /** Asks for so many instances a second, whatever the broker says. Resolves when all are answered. */
  async openLoop(perSecond: number, seconds: number, options: OpenLoopOptions = {}): Promise<void> {
    const { hasFullCalls = false, ask = (count, atMs) => this.create(count, atMs) } = options;
    const least = hasFullCalls ? BATCH : 1;
    const total = Math.ceil(perSecond * seconds);
    const startMs = nowMs();
    const dueMs = (instances: number): number => startMs + (instances / perSecond) * 1000;
    let unanswered = 0;
    for (let asked = 0; asked < total; await wait(Math.max(TICK_MS, dueMs(asked + least - 1) - nowMs()))) {
      const due = Math.min(total, Math.ceil(((nowMs() - startMs) / 1000) * perSecond));
      while (due - asked >= least || (due === total && asked < total)) {
        const count = Math.min(BATCH, due - asked);
        unanswered++;
        void ask(count, dueMs(asked)).then(() => unanswered--);
        asked += count;
      }
    }
    while (unanswered > 0) await wait(TICK_MS);
  }

  #request(count: number): Buffer {
    const bytes = count * this.#item.length;
    // The items of a list follow one another in the encoding, so copies of one are a list.
    if (bytes > this.#items.length) this.#items = Buffer.alloc(bytes, this.#item);
    return this.#items.subarray(0, bytes);
  }
}
