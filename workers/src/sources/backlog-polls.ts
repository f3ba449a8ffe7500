/**
 * The polls beside Zeebe's job stream. They fetch jobs that were available before the stream was
 * open.
 */
import { createBackoff } from '../time/backoff.ts';
import { pause } from '../time/timing.ts';
import { pollOnce } from './poll-once.ts';
import { closeOn, type SourceContext } from './source.ts';

/** Jobs in one poll at most. */
const POLL_JOBS_MAX = 1_000;

/** Polls until nothing is left, then from time to time and when it is told to. */
export class BacklogPolls {
  readonly #context: SourceContext;
  readonly #finishing = new AbortController();
  /** Aborted to end the wait before the next poll. */
  #rest = new AbortController();
  /** Settled by the next poll that succeeds. */
  #polled = Promise.withResolvers<void>();
  /** Settled by the next poll that finds no job. */
  #emptied = Promise.withResolvers<void>();

  constructor(context: SourceContext) {
    this.#context = context;
  }

  /** Polls now. Resolves when a poll has succeeded, or at the end. */
  poll(): Promise<void> {
    this.#rest.abort();
    return this.#polled.promise;
  }

  /** Polls now. Resolves when no job is left, or at the end. */
  pollUntilEmpty(): Promise<void> {
    this.#rest.abort();
    return this.#emptied.promise;
  }

  /** Lets the poll that is under way end, and begins no other. */
  finish(): void {
    this.#finishing.abort();
  }

  /** Runs until it is finished or the source is stopped. */
  async run(): Promise<void> {
    const { timing, backlogPollMs } = this.#context;
    const stop = this.#finishing.signal;
    const forgetStop = closeOn(this.#context.stop, () => this.finish());
    const credits = this.#context.openCredits();
    const forget = closeOn(stop, () => {
      credits.close();
      this.#rest.abort();
    });
    const backoff = createBackoff(timing);
    try {
      while (!stop.aborted) {
        const requested = await credits.request(POLL_JOBS_MAX);
        if (requested === 0) break;
        this.#rest = new AbortController();
        const end = await pollOnce(this.#context, credits, requested, -1);
        if (end.failed) {
          if (!end.heldBack) await backoff.wait(stop);
          continue;
        }
        backoff.reset();
        const polled = this.#polled;
        this.#polled = Promise.withResolvers<void>();
        polled.resolve();
        if (end.jobs > 0) continue;
        this.#emptied.resolve();
        this.#emptied = Promise.withResolvers<void>();
        if (!stop.aborted) await pause(timing, backlogPollMs, this.#rest.signal);
      }
    } finally {
      this.#polled.resolve();
      this.#emptied.resolve();
      forgetStop();
      forget();
      credits.close();
    }
  }
}
