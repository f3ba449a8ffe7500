/**
 * Distributes the demand of one worker for one job type over all sources of jobs (the partitions of a broker, or the fleet of a proxy).
 * Polls, push streams and job streams use it.
 */
import type { JobDemand } from '../../../partition/replica/partition.ts';
import type { JobOrder, JobSelection, JobSource, JobSources, JobTarget, LeasedJob, SourceSubscription } from '../context/job-source.ts';

/** What a worker requests, from any source. */
export interface SharedSubscription<Source = JobSource> extends JobSelection, Pick<SourceSubscription, 'refused' | 'isImmediate'> {
  /**
   * Receives jobs of one source, oldest first, and never more than there are credits. Returns
   * false to give all of them back.
   */
  deliver(source: Source, jobs: readonly LeasedJob[], truncated: boolean): boolean;
}

/** The demand at one source. Undefined while nothing is requested there. */
interface SourceDemand {
  readonly source: JobSource;
  demand: JobDemand | undefined;
}

/**
 * Distributes credits over all sources. A credit is the right to send one job.
 *
 * While more jobs are known to wait than there are credits, these go only to the sources of the next jobs.
 * Otherwise every source is offered all credits, so that the worker is busy as long as any source has
 * jobs. When two sources deliver at the same moment, the jobs above the credits are given back.
 * When the credits are used up, the offers to the other sources are withdrawn. With a single
 * source, none of this is necessary. Sources that are added are offered the credits, too.
 */
export class SharedDemand {
  readonly #subscription: SharedSubscription;
  readonly #sources: SourceDemand[];
  readonly #stopListening: () => void;
  #order: JobOrder | undefined;
  /** Pending while all credits are at the sources that have the next jobs in order. Further credits wait for its end. */
  #claiming: Promise<void> | undefined;
  #deliveries = 0;
  #credits = 0;
  #paused = false;
  #closed = false;
  readonly #closing = new Set<Promise<void>>();

  constructor(sources: JobSources, subscription: SharedSubscription) {
    this.#subscription = subscription;
    this.#sources = sources.all.map((source) => ({ source, demand: undefined }));
    this.#order = sources.orderOf?.(subscription);
    this.#stopListening = sources.onAdded((source) => {
      this.#order ??= sources.orderOf?.(subscription);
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
    for (const before = this.#deliveries; this.#claiming !== undefined;) {
      await this.#claiming;
      if (this.#deliveries > before) return true;
    }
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
    if (this.#credits === 0 || this.#claiming !== undefined) return;
    if (this.#order?.next !== undefined && this.#askForNext(this.#order)) return;
    for (const share of this.#sources) this.#offerAt(share, this.#credits);
  }

  #offerAt(share: SourceDemand, credits: number): JobDemand {
    const demand = share.demand ?? this.#open(share.source);
    share.demand = demand;
    if (credits > demand.openCredits) demand.request(credits - demand.openCredits);
    return demand;
  }

  /** Spends all credits on the next jobs. Returns false if too few are known for that. */
  #askForNext(order: JobOrder): boolean {
    const claims = new Map<JobTarget, number>();
    for (let left = this.#credits; left > 0; left--) {
      const source = order.next;
      if (source === undefined) return false;
      order.claim(source);
      claims.set(source, (claims.get(source) ?? 0) + 1);
    }
    const asked = this.#sources.flatMap((share) => {
      const count = claims.get(share.source) ?? 0;
      // A larger open offer is withdrawn, because its jobs would use up the credits that are meant for the next jobs in order.
      if (count < (share.demand?.openCredits ?? 0)) this.#drop(share);
      return count === 0 ? [] : [{ source: share.source, demand: this.#offerAt(share, count) }];
    });
    // The queues are read again after the requests, so that the answers leave out the jobs just asked for.
    order.look();
    this.#claiming = Promise.all(asked.map(({ source, demand }) => order.awaitClaim(source, demand))).then(() => {
      this.#claiming = undefined;
      this.#offerAgain();
    });
    return true;
  }

  #open(source: JobSource): JobDemand {
    return source.openDemand({ ...this.#subscription, deliver: (jobs, truncated) => this.#deliver(source, jobs, truncated) });
  }

  #deliver(source: JobSource, jobs: readonly LeasedJob[], truncated: boolean): boolean {
    if (jobs.length > this.#credits) {
      this.#order?.look();
      // Another source has used the credits. The rest is offered again after this delivery.
      queueMicrotask(() => this.#offerAgain());
      return false;
    }
    this.#credits -= jobs.length;
    this.#deliveries++;
    const taken = this.#subscription.deliver(source, jobs, truncated);
    if (this.#credits === 0 && this.#sources.length > 1) this.#withdrawOthers(source);
    if (this.#credits === 0) this.#order?.look();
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
