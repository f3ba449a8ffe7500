/**
 * Adapts one cluster to the credit pool of a proxy, for one kind of jobs. It keeps the *offer* through which the cluster gets credits, one
 * for each job that it may send. A numbered *query* asks the cluster to say when it has no more jobs. The answers also measure its response
 * time, so that a silent cluster's credits can go to the others.
 */

import type { JobDemand } from '../../../partition/replica/partition.ts';
import { Backoff } from '../../../platform/backoff.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { Random } from '../../../platform/random.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import type { GatewayMetrics } from '../../service/context/gateway-metrics.ts';
import type { JobSelection, JobTarget, Reach, SourceSubscription } from '../../service/context/job-source.ts';
import type { Refusal } from '../../service/requests/refusal.ts';
import type { ClusterJobs, Offer, OfferListener, RelayedJob } from './cluster-jobs.ts';

/** How long a cluster that does not answer keeps credits from the others, ms. A slow one gets three times its usual time. */
export const ANSWER_TIMEOUT_MS = 250;
/** Nobody waits longer for the answer of a cluster, ms. */
export const ANSWER_TIMEOUT_MS_MAX = 1_000;
/** How long an offer that nobody needs waits for its answer, which tells the backlog and the distance of its cluster, ms. */
const UNANSWERED_MS_MAX = 10_000;
/** Pauses after an offer has failed. */
const RETRY_PAUSES = { firstMs: 100, maxMs: 2_000 };

export interface DemandParts {
  readonly timers: Timers;
  readonly random: Random;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly metrics: Pick<GatewayMetrics, 'jobs'>;
  readonly log?: Logger | undefined;
}

export interface TargetHost extends DemandParts {
  readonly selection: JobSelection;
  nextQuery(): number;
  changed(): void;
  ended(target: ClusterTarget): void;
}

export class ClusterTarget implements JobTarget<RelayedJob>, JobDemand, Reach, OfferListener {
  readonly reach: Reach = this;
  readonly cluster: ClusterJobs;
  readonly #host: TargetHost;
  readonly #backoff: Backoff;
  #subscription: SourceSubscription<RelayedJob> | undefined;
  #offer: Offer | undefined;
  #unsent = { credits: 0, query: 0 };
  /** The open queries. One also ends, without an answer, when the cluster has used up the `credits` that it had at the query. */
  #queries: { readonly number: number; credits: number; readonly resolve: ((found: boolean) => void) | undefined }[] = [];
  /** Since when a response is owed: the time of the last response, or of the first query after it. */
  #silentSinceMs = 0;
  #responseMs = 0;
  #hasDelivered = false;
  #cancelPause: Cancel | undefined;
  openCredits = 0;
  /** The last query of this offer that was answered. 0: none. */
  lastAnswer = 0;
  refusal: Refusal | undefined;

  constructor(cluster: ClusterJobs, host: TargetHost) {
    this.cluster = cluster;
    this.#host = host;
    this.#backoff = new Backoff(RETRY_PAUSES, host.random);
  }

  get isUp(): boolean {
    return this.#cancelPause === undefined && this.cluster.isUp;
  }

  /** How long the cluster has owed a response, ms. */
  get silentMs(): number {
    return this.#queries.length === 0 ? 0 : this.#host.clock.monotonicMs() - this.#silentSinceMs;
  }

  get timeoutMs(): number {
    return Math.min(Math.max(ANSWER_TIMEOUT_MS, 3 * this.#responseMs), ANSWER_TIMEOUT_MS_MAX);
  }

  get isUsable(): boolean {
    return this.isUp && this.silentMs < this.timeoutMs;
  }

  get isAwaited(): boolean {
    return this.#queries.length > 0 && this.silentMs <= UNANSWERED_MS_MAX;
  }

  get mayHaveJobs(): boolean {
    return this.#hasDelivered || this.#queries.length > 0;
  }

  openDemand(subscription: SourceSubscription<RelayedJob>): JobDemand {
    this.#subscription = subscription;
    return this;
  }

  giveBack(jobs: readonly RelayedJob[]): Promise<void> {
    this.#host.metrics.jobs.givenBack += jobs.length;
    for (const job of jobs) job.giveBack();
    return Promise.resolve();
  }

  request(count: number): void {
    this.openCredits += count;
    this.#unsent.credits += count;
  }

  firstDelivery(): Promise<boolean> {
    return new Promise((resolve) => this.#ask(resolve));
  }

  /**
   * Sends the new credits together with a query, so that a polled cluster needs only one call. No query is added if one above `after` was
   * sent.
   */
  flush(after: number): void {
    if (this.openCredits > 0 && Math.max(this.lastAnswer, this.#queries.at(-1)?.number ?? 0) <= after && this.isUsable) this.#ask();
    const { credits, query } = this.#unsent;
    if (credits === 0 && query === 0) return;
    this.#unsent = { credits: 0, query: 0 };
    this.#offer ??= this.cluster.open(this.#host.selection, this);
    this.#offer.grant(credits, query);
  }

  setWaiting(isWaiting: boolean): void {
    this.#offer?.setWaiting?.(isWaiting);
  }

  close(): Promise<void> {
    this.#offer?.withdraw();
    this.#offer = undefined;
    for (const { resolve } of this.#queries.splice(0)) resolve?.(false);
    this.#hasDelivered = false;
    this.openCredits = 0;
    this.lastAnswer = 0;
    return Promise.resolve();
  }

  endPause(): void {
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    this.#host.changed();
  }

  jobs(jobs: readonly RelayedJob[]): void {
    this.openCredits -= jobs.length;
    this.#hasDelivered = true;
    for (const query of this.#queries) query.credits -= jobs.length;
    this.#responded();
    this.#subscription?.deliver(jobs, false);
  }

  answered(query: number): void {
    this.lastAnswer = Math.max(this.lastAnswer, query);
    this.#responded();
    this.#host.changed();
  }

  ended(refusal: Refusal | undefined): void {
    this.#host.ended(this);
    const { type, caller } = this.#host.selection;
    if (refusal !== undefined && this.refusal === undefined) this.#host.log?.warn({ type, caller: caller?.name }, refusal.problem);
    this.refusal = refusal;
    this.#cancelPause = this.#host.timers.schedule(this.#backoff.nextMs(), () => this.endPause());
  }

  #ask(resolve?: (found: boolean) => void): void {
    if (this.#queries.length === 0) this.#silentSinceMs = this.#host.clock.monotonicMs();
    this.#unsent.query = this.#host.nextQuery();
    this.#queries.push({ number: this.#unsent.query, credits: this.openCredits, resolve });
  }

  #responded(): void {
    this.refusal = undefined;
    this.#backoff.reset();
    if (this.#queries.length === 0) return;
    this.#responseMs = (this.#responseMs + Math.min(this.silentMs, ANSWER_TIMEOUT_MS_MAX)) / 2;
    this.#silentSinceMs = this.#host.clock.monotonicMs();
    this.#queries = this.#queries.filter(({ number, credits, resolve }) => {
      if (number > this.lastAnswer && credits > 0) return true;
      resolve?.(this.#hasDelivered);
      return false;
    });
  }
}
