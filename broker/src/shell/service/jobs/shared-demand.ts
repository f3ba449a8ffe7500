/**
 * Distributes the demand of one worker over all sources. Polls, push streams and job streams use
 * it.
 */
import type { JobDemand } from '../../replica/partition.ts';
import type { JobSelection, JobSource, JobSources, LeasedJob, SourceSubscription } from './job-source.ts';

/** What a worker requests, from any source. */
export interface SharedSubscription extends JobSelection, Pick<SourceSubscription, 'refused'> {
  /**
   * Receives jobs of one source, oldest first, and never more than there are credits. Returns
   * false to give all of them back.
   */
  deliver(source: JobSource, jobs: readonly LeasedJob[], truncated: boolean): boolean;
}

/** The demand at one source. Undefined while nothing is requested there. */
interface SourceDemand {
  readonly source: JobSource;
  demand: JobDemand | undefined;
}

/**
 * Distributes credits over all sources. A credit is the right to send one job.
 *
 * Every source is offered all credits, so that the worker is busy as long as any source has
 * jobs. When two sources deliver at the same moment, the jobs above the credits are given back.
 * When the credits are used up, the offers to the other sources are withdrawn. With a single
 * source, none of this is necessary. Sources that are added are offered the credits, too.
 */
export class SharedDemand {
  readonly #subscription: SharedSubscription;
  readonly #sources: SourceDemand[];
  readonly #stopListening: () => void;
  #credits = 0;
  #paused = false;
  #closed = false;
  readonly #closing = new Set<Promise<void>>();

  constructor(sources: JobSources, subscription: SharedSubscription) {
    this.#subscription = subscription;
    this.#sources = sources.all.map((source) => ({ source, demand: undefined }));
    this.#stopListening = sources.onAdded((source) => {
      this.#sources.push({ source, demand: undefined });
      this.#offerAgain();
    });
  }

  /** Credits that are not used yet. */
  get open(): number {
    return this.#credits;
  }

  /** Adds credits for `count` more jobs. */
  request(count: number): void {
    if (this.#closed || count <= 0) return;
    this.#credits += count;
    if (!this.#paused) this.#offer();
  }

  /**
   * Removes up to `count` unused credits. Resolves with the number of removed credits, after all
   * deliveries have ended.
   */
  async takeBack(count: number): Promise<number> {
    await this.#withdraw();
    const taken = Math.min(count, this.#credits);
    this.#credits -= taken;
    if (!this.#paused && !this.#closed) this.#offer();
    return taken;
  }

  /** Withdraws the offers until {@link resume} is called. The credits stay. */
  pause(): void {
    if (this.#paused) return;
    this.#paused = true;
    void this.#withdraw();
  }

  /** Offers the credits again after {@link pause}. */
  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    if (!this.#closed) this.#offer();
  }

  /**
   * Resolves with true when the current offers found jobs, and with false when no source has
   * any.
   */
  async probed(): Promise<boolean> {
    const demands = this.#sources.flatMap(({ demand }) => (demand === undefined ? [] : [demand.firstDelivery()]));
    if (demands.length === 1) return demands[0] as Promise<boolean>;
    return (await Promise.all(demands)).includes(true);
  }

  /** Ends the demand. No job is delivered after it resolves. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#stopListening();
    await this.#withdraw();
    this.#credits = 0;
  }

  #offer(): void {
    if (this.#credits === 0) return;
    for (const share of this.#sources) {
      share.demand ??= this.#open(share.source);
      const missing = this.#credits - share.demand.openCredits;
      if (missing > 0) share.demand.request(missing);
    }
  }

  #open(source: JobSource): JobDemand {
    return source.openDemand({ ...this.#subscription, deliver: (jobs, truncated) => this.#deliver(source, jobs, truncated) });
  }

  #deliver(source: JobSource, jobs: readonly LeasedJob[], truncated: boolean): boolean {
    if (jobs.length > this.#credits) {
      // Another source has used the credits. The rest is offered again after this delivery.
      queueMicrotask(() => this.#offerAgain());
      return false;
    }
    this.#credits -= jobs.length;
    const taken = this.#subscription.deliver(source, jobs, truncated);
    if (this.#credits === 0 && this.#sources.length > 1) this.#withdrawOthers(source);
    return taken;
  }

  #offerAgain(): void {
    if (!this.#closed && !this.#paused) this.#offer();
  }

  #withdrawOthers(served: JobSource): void {
    for (const share of this.#sources) if (share.source !== served) this.#drop(share);
  }

  async #withdraw(): Promise<void> {
    for (const share of this.#sources) this.#drop(share);
    await Promise.all(this.#closing);
  }

  #drop(share: SourceDemand): void {
    const { demand } = share;
    if (demand === undefined) return;
    share.demand = undefined;
    const closing = demand.close().finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
  }
}
