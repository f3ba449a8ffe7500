/** The thread that answers queries, seen from the broker. */
import { Worker } from 'node:worker_threads';
import { threadFile } from '../../../platform/thread-file.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { Answered, Asked, QuerySettings } from './thread-messages.ts';

/** Limit of queries that wait for an answer. Further ones are refused. */
const WAITING_MAX = 1_000;

const ended: Omit<Answered, 'id'> = {
  answers: { kind: 'unavailable', problem: 'the query thread has ended: try again' },
  completeSinceMs: undefined,
};
const closed: Omit<Answered, 'id'> = {
  answers: { kind: 'unavailable', problem: 'the broker stops: ask another one' },
  completeSinceMs: undefined,
};
const busy: Omit<Answered, 'id'> = {
  answers: { kind: 'unavailable', problem: `${WAITING_MAX} queries are waiting: try again later` },
  completeSinceMs: undefined,
};

/** Starts with the first query, and again after a fault. */
export class QueryThread {
  readonly #settings: QuerySettings;
  readonly #waiting = new Map<number, (answered: Omit<Answered, 'id'>) => void>();
  #worker: Worker | undefined;
  #lastId = 0;
  #isClosed = false;

  constructor(settings: QuerySettings) {
    this.#settings = settings;
  }

  ask(asked: Omit<Asked, 'id'>): Promise<Omit<Answered, 'id'>> {
    // Other brokers ask until the connections end. A new thread would keep the process alive.
    if (this.#isClosed) return Promise.resolve(closed);
    if (this.#waiting.size >= WAITING_MAX) return Promise.resolve(busy);
    const id = ++this.#lastId;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      this.#worker ??= this.#start();
      this.#worker.postMessage({ id, ...asked } satisfies Asked);
    });
  }

  /** The thread exits after it has answered the waiting queries, or is terminated after `waitMsMax`. */
  async close(timers: Timers, waitMsMax: number): Promise<void> {
    this.#isClosed = true;
    const worker = this.#worker;
    if (worker === undefined) return;
    worker.ref();
    worker.postMessage('close');
    const cancel = timers.schedule(waitMsMax, () => void worker.terminate());
    await new Promise((resolve) => worker.once('exit', resolve));
    cancel();
  }

  #start(): Worker {
    const worker = new Worker(threadFile(import.meta.url, 'query-worker'), { workerData: this.#settings, name: 'queries' });
    worker.unref();
    worker.on('message', ({ id, ...answered }: Answered) => {
      this.#waiting.get(id)?.(answered);
      this.#waiting.delete(id);
    });
    // The exit follows, which answers everybody.
    worker.on('error', () => undefined);
    worker.on('exit', () => {
      this.#worker = undefined;
      for (const resolve of this.#waiting.values()) resolve(ended);
      this.#waiting.clear();
    });
    return worker;
  }
}
