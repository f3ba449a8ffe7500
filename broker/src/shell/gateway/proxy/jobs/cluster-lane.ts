/** The offer of one kind of demand to one cluster, and what is known about the jobs that wait there. */

import { Backoff } from '../../../platform/backoff.ts';
import type { Random } from '../../../platform/random.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import type { JobSelection } from '../../service/jobs/job-source.ts';
import type { Refusal } from '../../service/refusal.ts';
import type { ClusterJobs, Offer, OfferListener, RelayedJob } from './cluster-jobs.ts';

/** Most unused credits of one offer. */
export const OFFER_CREDITS_MAX = 1_000;
/** How long a cluster that does not answer keeps credits from the others, ms. A slow one gets three times its usual time. */
export const ANSWER_TIMEOUT_MS = 250;
/** Nobody waits longer for the answer of a cluster, ms. */
export const ANSWER_TIMEOUT_MS_MAX = 1_000;
/** Pauses after an offer has failed. */
const RETRY_PAUSES = { firstMs: 100, maxMs: 2_000 };

/** What a lane needs of its demand. */
export interface LaneHost {
  readonly selection: JobSelection;
  readonly timers: Timers;
  readonly random: Random;
  nowMs(): number;
  arrived(lane: ClusterLane, jobs: readonly RelayedJob[]): void;
  changed(): void;
  /** Called once, until the cluster accepts an offer again. */
  refused(refusal: Refusal): void;
}

export class ClusterLane implements OfferListener {
  readonly cluster: ClusterJobs;
  readonly #host: LaneHost;
  #offer: Offer | undefined;
  /** Since when a question has had no response at all. */
  #askedAtMs: number | undefined;
  #responseMs = 0;
  #hasDelivered = false;
  readonly #backoff: Backoff;
  #cancelPause: Cancel | undefined;
  /** Credits that the cluster has not used. */
  credits = 0;
  /** Whether jobs probably wait. Such a lane gets credits of its own; the others share a standing offer. */
  hasBacklog = false;
  /** The last question of this offer, and the last one that was answered. 0: none. */
  lastQuestion = 0;
  lastAnswer = 0;
  /** Of two lanes with a backlog and as many credits, the one with the lower turn gets the next credit. */
  turn = 0;
  refusal: Refusal | undefined;

  constructor(cluster: ClusterJobs, host: LaneHost) {
    this.cluster = cluster;
    this.#host = host;
    this.#backoff = new Backoff(RETRY_PAUSES, host.random);
  }

  get isUsable(): boolean {
    return this.#cancelPause === undefined && this.cluster.isUp;
  }

  get isOpen(): boolean {
    return this.#offer !== undefined;
  }

  get timeoutMs(): number {
    return Math.min(Math.max(ANSWER_TIMEOUT_MS, 3 * this.#responseMs), ANSWER_TIMEOUT_MS_MAX);
  }

  /** How long the cluster has owed a response, ms. -1: it owes none. */
  silentMs(nowMs: number): number {
    return this.#askedAtMs === undefined ? -1 : nowMs - this.#askedAtMs;
  }

  grant(credits: number, question: number): void {
    this.#offer ??= this.cluster.open(this.#host.selection, this);
    this.credits += credits;
    if (question > 0) {
      this.lastQuestion = question;
      this.#askedAtMs ??= this.#host.nowMs();
    }
    this.#offer.grant(credits, question);
  }

  withdraw(): void {
    // Without this, a near cluster with a trickle of jobs could always be quicker than a far one with a backlog.
    if (this.#hasDelivered || this.#askedAtMs !== undefined) this.hasBacklog = true;
    this.#offer?.withdraw();
    this.#reset();
  }

  /** Its cluster is down, or has left the fleet. */
  close(): void {
    this.withdraw();
    this.hasBacklog = false;
    this.#cancelPause?.();
    this.#cancelPause = undefined;
  }

  jobs(jobs: readonly RelayedJob[]): void {
    this.credits -= jobs.length;
    this.#hasDelivered = true;
    if (this.credits <= 0) this.hasBacklog = true;
    this.#responded(this.credits <= 0);
    this.#host.arrived(this, jobs);
  }

  answered(question: number): void {
    this.lastAnswer = Math.max(this.lastAnswer, question);
    this.hasBacklog = this.credits <= 0;
    this.#responded(question === this.lastQuestion);
    this.#host.changed();
  }

  ended(refusal: Refusal | undefined): void {
    this.#reset();
    this.hasBacklog = false;
    if (refusal !== undefined && this.refusal === undefined) this.#host.refused(refusal);
    this.refusal = refusal;
    this.#cancelPause = this.#host.timers.schedule(this.#backoff.nextMs(), () => {
      this.#cancelPause = undefined;
      this.#host.changed();
    });
    this.#host.changed();
  }

  #responded(isComplete: boolean): void {
    this.refusal = undefined;
    this.#backoff.reset();
    if (this.#askedAtMs === undefined) return;
    const nowMs = this.#host.nowMs();
    this.#responseMs = (this.#responseMs + Math.min(nowMs - this.#askedAtMs, ANSWER_TIMEOUT_MS_MAX)) / 2;
    this.#askedAtMs = isComplete ? undefined : nowMs;
  }

  #reset(): void {
    this.#hasDelivered = false;
    this.#offer = undefined;
    this.#askedAtMs = undefined;
    this.credits = 0;
    this.lastQuestion = 0;
    this.lastAnswer = 0;
  }
}
