/**
 * Turns a stream of answers into an async iteration. The gateway is held back while the program
 * does not ask for more.
 */
import type { ClientReadableStream } from '@grpc/grpc-js';
import { MillraceError } from '../errors/errors.ts';
import type { OpenStream } from './transport.ts';

/**
 * Items one after another, or in the batches in which they arrived. They can be read once: a second
 * iteration ends at once.
 *
 * @example
 * const jobs = client.activateJobs({ type: 'ship', lease: '1m', max: 32 });
 * for await (const batch of jobs.batches()) console.log(batch.length);
 */
export interface Batches<T> extends AsyncIterable<T> {
  /** The items as they arrived together. Empty batches are left out. */
  batches(): AsyncGenerator<readonly T[], void, void>;
}

/**
 * Iterates over the items of a stream, which the first step opens. Leaving the loop cancels the
 * stream. The signal ends the loop without an error. Every other end than OK throws MillraceError.
 */
export function iterateStream<A, T>(
  open: () => Promise<OpenStream<ClientReadableStream<A>>>,
  itemsOf: (answer: A) => readonly T[],
  signal: AbortSignal | undefined,
): Batches<T> {
  let isOpened = false;
  async function* batches(): AsyncGenerator<readonly T[], void, void> {
    if (isOpened || signal?.aborted) return;
    isOpened = true;
    let source: OpenStream<ClientReadableStream<A>> | undefined;
    try {
      source = await open();
      for await (const answer of source.stream as AsyncIterable<A>) {
        const batch = itemsOf(answer);
        if (batch.length > 0) yield batch;
      }
    } catch (thrown) {
      if (signal?.aborted) return;
      throw MillraceError.from(thrown, source === undefined ? {} : { address: source.address });
    } finally {
      if (source !== undefined) {
        source.stream.cancel();
        source.release();
      }
    }
  }
  return {
    batches,
    async *[Symbol.asyncIterator]() {
      for await (const batch of batches()) yield* batch;
    },
  };
}
