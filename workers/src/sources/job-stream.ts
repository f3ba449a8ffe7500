/**
 * Fetches the jobs of one type over Millrace's bidirectional job stream. The worker grants the broker credits, one for each job that it can
 * take, and the broker never sends more. A subscription has credits of its own, or joins the stream's pool, whose credits several job types
 * share.
 */

import type { GatewayError, JobStreamSubscription, RawJob, StreamCredits } from '../connection/gateway.ts';
import type { ChannelSubscription, JobStreamChannel, JobStreamListener } from '../connection/job-stream-channel.ts';
import { type Backoff, createBackoff } from '../time/backoff.ts';
import { CreditWindow } from './credit-window.ts';
import { closeOn, type SourceContext, type SourceEnd, type SourceMode } from './source.ts';

/**
 * Subscribes on the cluster's channel until it is stopped, or until the broker says that it has no
 * such stream.
 */
export function runJobStream(context: SourceContext, mode: SourceMode = 'job-stream'): Promise<SourceEnd> {
  return new JobStreamSource(context, mode).run();
}

/** The channel for a mode. `poll` and `push` use a job session, which carries the job stream's protocol over separate calls. */
export function channelOf({ cluster }: SourceContext, mode: SourceMode): JobStreamChannel {
  return mode === 'job-stream' ? cluster.jobStream : cluster.session;
}

class JobStreamSource implements JobStreamListener {
  readonly #context: SourceContext;
  readonly #mode: SourceMode;
  readonly #subscription: ChannelSubscription;
  readonly #backoff: Backoff;
  readonly #ended: Promise<SourceEnd>;
  #end: (how: SourceEnd) => void = () => {};
  /** The credits of the subscription. In a pool they only express the limits of the job type. */
  #own: CreditWindow;
  /** The pool of the present stream, if the subscription has joined it. */
  #pool: { readonly broker: StreamCredits; readonly window: CreditWindow } | undefined;
  #isClosed = false;

  constructor(context: SourceContext, mode: SourceMode) {
    this.#mode = mode;
    this.#context = context;
    this.#backoff = createBackoff(context.timing);
    this.#ended = new Promise((resolve) => {
      this.#end = resolve;
    });
    this.#own = new CreditWindow(context.openCredits);
    const { subscription, pooling } = context;
    this.#subscription = channelOf(context, mode).subscribe(pooling ? { ...subscription, pool: pooling.membership } : subscription, this);
  }

  async run(): Promise<SourceEnd> {
    const { stop } = this.#context;
    // Jobs may be on their way. Until the broker has confirmed the end they arrive against credits,
    // and are given back like all others.
    const forget = closeOn(stop, () => void this.#close().then(() => this.#end('stopped')));
    this.#context.onMode(this.#mode, 'opening');
    try {
      return await this.#ended;
    } finally {
      forget();
      await this.#close();
      this.#loseCredits();
    }
  }

  onReady(subscription: JobStreamSubscription): void {
    const { pooling, onMode } = this.#context;
    if (subscription.pool && pooling) {
      const window = pooling.pools.join(subscription.pool);
      this.#pool = { broker: subscription.pool, window };
      this.#own.close();
      this.#own = new CreditWindow((reclaim) => pooling.openCredits(reclaim, window.credits));
    }
    if (this.#usesOwnCredits) this.#own.open(subscription);
    this.#backoff.reset();
    onMode(this.#mode, 'open');
  }

  onJobs(jobs: readonly RawJob[]): void {
    if (this.#mode !== 'job-stream') this.#context.onPoll(jobs.length, false);
    const own = this.#own;
    const pool = this.#pool?.window;
    const { weight } = own.credits.jobType;
    let expected = this.#usesOwnCredits ? Math.min(jobs.length, own.sent) : jobs.length;
    if (pool) expected = pool.spend(jobs.length, expected, weight);
    if (this.#usesOwnCredits) own.receive(expected);
    else own.credits.hold(expected);
    for (const [index, job] of jobs.entries()) {
      if (index < expected) this.#context.onJob(job, own.credits);
      else this.#context.onSurplus(job);
    }
  }

  onLost(): void {
    this.#context.onMode(this.#mode, 'lost');
    const wasPooled = this.#pool !== undefined;
    this.#loseCredits();
    if (!wasPooled) return;
    // The next stream may go to a broker without pools.
    this.#own.close();
    this.#own = new CreditWindow(this.#context.openCredits);
  }

  onRefused(error: GatewayError): void {
    const { cluster, log, onMode, stop, subscription } = this.#context;
    log.warn('subscription refused', {
      code: 'worker-subscription-refused',
      cluster: cluster.id,
      type: subscription.type,
      status: error.status,
      error: error.message,
    });
    onMode(this.#mode, 'refused');
    void this.#backoff.wait(stop).then(() => {
      if (!this.#isClosed) this.#subscription.retry();
    });
  }

  onUnsupported(cause?: GatewayError): void {
    const { cluster, log, subscription } = this.#context;
    if (this.#mode !== 'job-stream' && cause && cause.status !== 'UNIMPLEMENTED') {
      const fields = {
        code: 'worker-stream-ended',
        cluster: cluster.id,
        type: subscription.type,
        status: cause.status,
        error: cause.message,
      };
      log.warn("job sessions fail, so the worker uses Zeebe's calls", fields);
    }
    this.#end('unsupported');
  }

  get #usesOwnCredits(): boolean {
    return this.#pool === undefined || this.#context.pooling?.membership.limited === true;
  }

  #loseCredits(): void {
    this.#own.lose();
    if (this.#pool) this.#context.pooling?.pools.leave(this.#pool.broker);
    this.#pool = undefined;
  }

  #close(): Promise<void> {
    this.#isClosed = true;
    this.#own.close();
    return this.#subscription.close();
  }
}
