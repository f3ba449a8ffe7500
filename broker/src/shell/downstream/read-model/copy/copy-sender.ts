/** Gives the history of partitions to brokers that lack it. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { Problem } from '../../../../core/protocol/problem.ts';
import { threadFile } from '../../../platform/thread-file.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import { type CopyHeader, type CopyRequest, END_OF_COPY } from './copied-pages.ts';
import { databasePath } from './database-files.ts';

/** Copies that are read at the same time. Further brokers ask again. */
const COPIES_MAX = 2;
/** A copy also ends when nobody has asked for more of it for so long, in milliseconds. */
const IDLE_MS_MAX = 30_000;

const BUSY = Buffer.from(JSON.stringify({ position: 0, pageCount: 0, pageBytes: 0 } satisfies CopyHeader));

interface Copy {
  readonly worker: Worker;
  /** The thread gives one answer after the other. */
  answered: Promise<unknown>;
  cancel: Cancel;
}

export class CopySender {
  readonly #folder: string;
  readonly #timers: Timers;
  /** By the broker that gets it, and the partition. */
  readonly #copies = new Map<string, Copy>();
  #isClosed = false;

  constructor(folder: string, timers: Timers) {
    this.#folder = folder;
    this.#timers = timers;
  }

  /** Answers a request of another broker. */
  answer(broker: string, { partitionId, page }: CopyRequest): Promise<Uint8Array | Problem> {
    if (this.#isClosed) return Promise.resolve({ problem: 'the broker stops' });
    const name = `${broker} ${partitionId}`;
    if (page === 0 || page === END_OF_COPY) this.#end(name);
    if (page === END_OF_COPY) return Promise.resolve(new Uint8Array(0));
    const copy = this.#copies.get(name) ?? (page === 0 ? this.#begin(name, partitionId) : undefined);
    if (copy === undefined) return Promise.resolve(page === 0 ? BUSY : { problem: 'the copy has ended: begin again' });
    copy.cancel();
    copy.cancel = this.#timers.schedule(IDLE_MS_MAX, () => this.#end(name));
    const answer = copy.answered.then(() => ask(copy.worker, page));
    copy.answered = answer;
    return answer;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const ended = [...this.#copies.values()].map(({ worker }) => once(worker, 'exit'));
    for (const name of [...this.#copies.keys()]) this.#end(name);
    await Promise.all(ended);
  }

  #begin(name: string, partitionId: number): Copy | undefined {
    if (this.#copies.size >= COPIES_MAX) return undefined;
    const workerData = { path: databasePath(this.#folder, partitionId) };
    const worker = new Worker(threadFile(import.meta.url, 'copy-worker'), { workerData, name: 'history-copy' });
    worker.unref();
    // The exit follows, which answers the request.
    worker.on('error', () => undefined);
    worker.on('exit', () => {
      if (this.#copies.get(name) === copy) this.#forget(name);
    });
    const copy: Copy = { worker, answered: Promise.resolve(), cancel: () => undefined };
    this.#copies.set(name, copy);
    return copy;
  }

  #end(name: string): void {
    this.#copies.get(name)?.worker.postMessage('close');
    this.#forget(name);
  }

  #forget(name: string): void {
    this.#copies.get(name)?.cancel();
    this.#copies.delete(name);
  }
}

function ask(worker: Worker, page: number): Promise<Uint8Array | Problem> {
  return new Promise((resolve) => {
    const end = (answer: Uint8Array | Problem): void => {
      worker.off('message', end);
      worker.off('exit', fail);
      resolve(answer);
    };
    const fail = (): void => end({ problem: 'the copy has ended: begin again' });
    if (worker.threadId < 0) return fail();
    worker.on('message', end);
    worker.on('exit', fail);
    worker.postMessage(page);
  });
}
