/** Serves copies of a partition's history (its SQLite database) to brokers that lack it. A child process reads each copy page by page. */
import { type ChildProcess, fork } from 'node:child_process';
import type { Problem } from '../../../../core/protocol/problem.ts';
import { threadFile } from '../../../platform/thread-file.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import { BUSY_HEADER, type CopyRequest, END_OF_COPY } from './copied-pages.ts';
import { databasePath } from './database-files.ts';

/** Copies that are read at the same time. Further brokers ask again. */
const COPIES_MAX = 2;
/** A copy also ends when nobody has asked for more of it for so long, in milliseconds. */
const IDLE_MS_MAX = 30_000;

const ENDED: Problem = { problem: 'the copy has ended: begin again' };

interface Copy {
  readonly reader: ChildProcess;
  /** Resolves when the process has ended, or could not start. */
  readonly ended: Promise<void>;
  /** The process gives one answer after the other. */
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
    if (copy === undefined) return Promise.resolve(page === 0 ? BUSY_HEADER : ENDED);
    copy.cancel();
    copy.cancel = this.#timers.schedule(IDLE_MS_MAX, () => this.#end(name));
    const answer = copy.answered.then(() => ask(copy.reader, page));
    copy.answered = answer;
    return answer;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const ended = [...this.#copies.values()].map((copy) => copy.ended);
    for (const name of [...this.#copies.keys()]) this.#end(name);
    await Promise.all(ended);
  }

  #begin(name: string, partitionId: number): Copy | undefined {
    if (this.#copies.size >= COPIES_MAX) return undefined;
    const reader = fork(threadFile(import.meta.url, 'copy-worker'), [databasePath(this.#folder, partitionId)], {
      execArgv: [],
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    // The event `close` follows, which answers the request.
    reader.on('error', () => undefined);
    const ended = new Promise<void>((resolve) => reader.once('close', () => resolve()));
    void ended.then(() => {
      if (this.#copies.get(name) === copy) this.#forget(name);
    });
    const copy: Copy = { reader, ended, answered: Promise.resolve(), cancel: () => undefined };
    this.#copies.set(name, copy);
    return copy;
  }

  #end(name: string): void {
    // Killing is safe: the process only reads, and its SQLite locks end with it.
    this.#copies.get(name)?.reader.kill('SIGKILL');
    this.#forget(name);
  }

  #forget(name: string): void {
    this.#copies.get(name)?.cancel();
    this.#copies.delete(name);
  }
}

function ask(reader: ChildProcess, page: number): Promise<Uint8Array | Problem> {
  return new Promise((resolve) => {
    const end = (answer: Uint8Array | Problem): void => {
      reader.off('message', end);
      reader.off('close', fail);
      resolve(answer);
    };
    const fail = (): void => end(ENDED);
    if (!reader.connected) return fail();
    reader.on('message', end);
    reader.on('close', fail);
    reader.send(page);
  });
}
