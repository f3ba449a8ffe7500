/**
 * Fetches jobs over Zeebe's push stream. That stream has no flow control by job count, so the worker stops reading while it has no credits
 * (free job slots). The stream only carries jobs that become available while it is open, so polls fetch the backlog.
 */

import type { GatewayError, PushStream, RawJob } from '../connection/gateway.ts';
import { wasOpenForLong } from '../connection/stream-age.ts';
import type { SourceCredits } from '../flow-control/credit-pool.ts';
import { type Backoff, createBackoff } from '../time/backoff.ts';
import type { Cancel } from '../time/timing.ts';
import { BacklogPolls } from './backlog-polls.ts';
import { cancelAfterGrace } from './cancel-grace.ts';
import { PushLag } from './push-lag.ts';
import { closeOn, type RunSource, type SourceContext, type SourceEnd } from './source.ts';

/** A stream that lived so long resets the backoff, in milliseconds. */
const STABLE_MS_MIN = 1_000;
/** Longest wait for a cancelled stream to hand over its buffered jobs, in milliseconds. */
const END_MS_MAX = 100;
/** The part of a lease that a job may wait unread. Its first renewal then still comes in time. */
const UNREAD_SHARE_MAX = 0.25;

/** Streams and polls until it is stopped, or until the broker says that it has no streams. */
export const runPush: RunSource = async (context) => {
  const backlog = new BacklogPolls(context);
  const polling = backlog.run();
  try {
    return await new PushSource(context, backlog).run();
  } finally {
    // Cancelling the poll would strand the jobs that the gateway has activated for it.
    backlog.finish();
    await polling;
  }
};

/** Keeps a stream open. */
class PushSource {
  readonly #context: SourceContext;
  readonly #backlog: BacklogPolls;
  readonly #backoff: Backoff;
  readonly #credits: SourceCredits;
  #stream: PushStream | undefined;
  /** Jobs that the stream may still bring. */
  #jobsExpected = 0;
  #lag: PushLag | undefined;
  /** The stream was cancelled because the worker could not keep up with it. */
  #hasLagged = false;
  /** Whether the broker issues lease tokens, as Millrace does and Zeebe does not. Assumed until a job arrives without one. */
  #isFenced = true;

  constructor(context: SourceContext, backlog: BacklogPolls) {
    this.#context = context;
    this.#backlog = backlog;
    this.#backoff = createBackoff(context.timing);
    this.#credits = context.openCredits((jobs) => this.#reclaim(jobs));
  }

  async run(): Promise<SourceEnd> {
    const { stop, timing, cluster, onMode } = this.#context;
    const forget = closeOn(stop, () => this.#credits.close());
    try {
      while (!stop.aborted) {
        const openedAtMs = timing.now();
        onMode('push', 'open');
        const error = await this.#runStream();
        if (error?.status === 'UNIMPLEMENTED') return 'unsupported';
        if (stop.aborted) break;
        if (this.#hasLagged) {
          await this.#backlog.pollUntilEmpty();
          continue;
        }
        this.#logEnd(error);
        onMode('push', 'lost');
        if (timing.now() - openedAtMs >= STABLE_MS_MIN) this.#backoff.reset();
        const isFault = error && !wasOpenForLong(openedAtMs, timing.now());
        if (isFault) cluster.health.failed(error.status, error.message, error.isUnreached);
        // An open stream says nothing until a job comes, so first a poll has to tell that the
        // broker answers again.
        const polled = this.#backlog.poll();
        await this.#backoff.wait(stop);
        await polled;
      }
      return 'stopped';
    } finally {
      forget();
      this.#credits.close();
    }
  }

  /** Opens a stream and requests credits until it ends. Resolves with the error that ended it. */
  async #runStream(): Promise<GatewayError | undefined> {
    const streaming = this.#openStream();
    // Jobs that became available while no stream was open have to be polled.
    void this.#backlog.poll();
    const life = { isOver: false };
    const requesting = this.#requestCredits(life);
    const error = await streaming;
    life.isOver = true;
    this.#credits.withdraw();
    await requesting;
    this.#credits.cancelRequested(this.#reclaim(this.#jobsExpected));
    return error;
  }

  #openStream(): Promise<GatewayError | undefined> {
    const { stop, timing, cluster, subscription } = this.#context;
    return new Promise((resolve) => {
      let cancelTimer: Cancel | undefined;
      const abort = () => {
        if (cancelTimer) return;
        this.#stream?.pause();
        cancelTimer = cancelAfterGrace(this.#context, () => {
          cancelTimer = timing.after(END_MS_MAX, () => end(undefined));
          this.#stream?.cancel();
        });
      };
      const end = (error: GatewayError | undefined) => {
        cancelTimer?.();
        stop.removeEventListener('abort', abort);
        this.#stream = undefined;
        this.#lag?.stop();
        this.#lag = undefined;
        resolve(error);
      };
      // Nobody renews the leases of unread jobs. With lease tokens, such jobs would be stale on arrival, and repeated lost leases raise an
      // incident. So a stream that lags is cancelled, and polls take over until the backlog is gone.
      this.#hasLagged = false;
      this.#lag = new PushLag(timing, subscription.leaseMs * UNREAD_SHARE_MAX, () => {
        this.#hasLagged = this.#isFenced;
        if (this.#hasLagged) abort();
      });
      this.#stream = cluster.gateway.openPush(subscription, { onJob: (job) => this.#onJob(job), onEnd: end });
      this.#reclaim(0);
      stop.addEventListener('abort', abort);
      if (stop.aborted) abort();
    });
  }

  #onJob(job: RawJob): void {
    this.#context.cluster.health.succeeded();
    this.#isFenced = job.leaseToken !== undefined;
    if (this.#context.stop.aborted) this.#credits.cancelRequested(this.#reclaim(this.#jobsExpected));
    if (this.#jobsExpected < 1) return this.#context.onSurplus(job);
    this.#reclaim(1);
    this.#credits.received(1);
    this.#context.onJob(job, this.#credits);
  }

  /** Requests credits while the stream is open: without a stream other sources need them more. */
  async #requestCredits(life: { readonly isOver: boolean }): Promise<void> {
    // Credits may be granted at the moment the stream ends, when it is too late to withdraw.
    while (!life.isOver) {
      const jobs = await this.#credits.request(this.#credits.jobType.max);
      if (jobs === 0) return;
      this.#jobsExpected += jobs;
      this.#lag?.resumed();
      this.#stream?.resume();
    }
  }

  /** Lowers the number of expected jobs by up to `jobs`, and pauses the stream when it reaches 0. Returns by how much it was lowered. */
  #reclaim(jobs: number): number {
    const reclaimed = Math.min(jobs, this.#jobsExpected);
    this.#jobsExpected -= reclaimed;
    if (this.#jobsExpected > 0) return reclaimed;
    this.#stream?.pause();
    this.#lag?.paused();
    return reclaimed;
  }

  #logEnd(error: GatewayError | undefined): void {
    const { log, cluster, subscription } = this.#context;
    const fields = { code: 'worker-stream-ended', cluster: cluster.id, type: subscription.type, status: error?.status ?? 'OK' };
    log.info('job stream ended', fields);
  }
}
