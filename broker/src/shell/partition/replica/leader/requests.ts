/** The callers on this broker that wait for the answer to a command. */
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { TransientMap } from '../../../platform/transient-map.ts';
import type { Answer } from '../partition.ts';

type Resolve = (answer: Answer) => void;

const cancelled: Answer = { kind: 'unavailable', reason: 'the caller cancelled the request', written: 'unknown' };

/**
 * Waiting requests by number. Numbers begin at 1 and are valid only in this process. The inbox
 * limits the requests; callers that await the end of an instance remain until their signal aborts.
 */
export class Requests {
  readonly #waiting = new TransientMap<number, Resolve>();
  #lastId = 0;

  get size(): number {
    return this.#waiting.size;
  }

  /**
   * Adds a request and returns its number: the given one, or the next one of this process. When the
   * signal aborts, the request ends with `unavailable`.
   */
  add(resolve: Resolve, signal?: AbortSignal, requestId?: number): number {
    const id = requestId ?? ++this.#lastId;
    if (signal === undefined) this.#waiting.set(id, resolve);
    else this.#addCancellable(id, resolve, signal);
    return id;
  }

  /** Answers a request with a record. A number without a request is ignored. */
  answer(id: number, record: AnyRecord, position: number): void {
    this.settle(id, { kind: 'record', record, position });
  }

  settle(id: number, answer: Answer): void {
    const resolve = this.#waiting.get(id);
    if (resolve === undefined) return;
    this.#waiting.delete(id);
    resolve(answer);
  }

  /** Gives every request the same answer. */
  settleAll(answer: Answer): void {
    for (const [id] of this.#waiting.entries()) this.settle(id, answer);
  }

  #addCancellable(id: number, resolve: Resolve, signal: AbortSignal): void {
    const cancel = (): void => this.settle(id, cancelled);
    this.#waiting.set(id, (answer) => {
      // A signal can be used by many requests, so it must not keep them in memory.
      signal.removeEventListener('abort', cancel);
      resolve(answer);
    });
    // A signal that is already aborted fires no event.
    if (signal.aborted) cancel();
    else signal.addEventListener('abort', cancel, { once: true });
  }
}
