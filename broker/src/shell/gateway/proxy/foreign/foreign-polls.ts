/**
 * Gets jobs from a foreign cluster, one that speaks only Zeebe's protocol, by polling `ActivateJobs`. All workers that ask for the same
 * jobs share one *offer*: their summed credits, served by one long poll. A *query* asks whether any jobs wait right now, for a worker that
 * does not want to wait.
 */
import type { ActivatedJob } from '@millrace/proto/gateway';
import { type Status, status } from '../../../../core/protocol/status.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import type { CallFailure } from '../../fleet/channel.ts';
import type { JobSelection } from '../../service/context/job-source.ts';
import { operations } from '../../service/operations/operations.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import type { ProxiedCluster } from '../clusters.ts';
import { type ClusterJobs, type Offer, type OfferListener, requestOf } from '../jobs/cluster-jobs.ts';
import { refusalOfCaller } from './foreign-commands.ts';
import type { ForeignGateway } from './foreign-gateway.ts';
import type { ForeignLeases } from './foreign-leases.ts';

/** How long a poll waits for jobs, and how much longer the proxy waits for its end, ms. */
export const FOREIGN_POLL_MS = 30_000;
const ANSWER_MS = 15_000;
/** Pause after a long poll without jobs, ms. A gateway whose long polling is switched off answers at once. */
const EMPTY_PAUSE_MS = 250;
/** Longest wait for the last extensions when the proxy stops, ms. */
const CLOSE_MS_MAX = 1_000;
/** Longest wait of a query for jobs that are being given back, ms. */
const RETURNS_MS_MAX = 500;
const REFUSALS: readonly Status[] = [status.INVALID_ARGUMENT, status.PERMISSION_DENIED, status.UNAUTHENTICATED];

export interface PollParts {
  readonly cluster: Pick<ProxiedCluster, 'health'>;
  readonly gateway: ForeignGateway;
  readonly leases: ForeignLeases;
  readonly timers: Timers;
}

export class ForeignPolls implements ClusterJobs {
  readonly #parts: PollParts;

  constructor(parts: PollParts) {
    this.#parts = parts;
  }

  get isUp(): boolean {
    return this.#parts.cluster.health === 'up';
  }

  open(selection: JobSelection, listener: OfferListener): Offer {
    const { gateway, timers } = this.#parts;
    const refusal = refusalOfCaller(selection.caller, operations.activateJobs, gateway.id);
    if (refusal === undefined) return new PollOffer(selection, listener, this.#parts);
    return { grant: () => undefined, withdraw: timers.schedule(0, () => listener.ended(refusal)) };
  }

  close(): Promise<void> {
    const { leases, timers } = this.#parts;
    return new Promise((resolve) => {
      const cancel = timers.schedule(CLOSE_MS_MAX, resolve);
      void leases.settled().finally(cancel).then(resolve);
    });
  }
}

/**
 * A query is answered by a poll that does not wait. The long poll stays open meanwhile, because a job may be on its way in it.
 * The answer would miss that job, so a long poll begins only for a worker that waits.
 */
class PollOffer implements Offer {
  readonly #selection: JobSelection;
  readonly #listener: OfferListener;
  readonly #parts: PollParts;
  #credits = 0;
  /** The latest query, until it is answered. */
  #query = 0;
  #cancelShort: Cancel | undefined;
  /** Also cancels the pause after it. */
  #cancelLong: Cancel | undefined;
  #isWaiting = true;
  #isEnded = false;

  constructor(selection: JobSelection, listener: OfferListener, parts: PollParts) {
    this.#selection = selection;
    this.#listener = listener;
    this.#parts = parts;
  }

  grant(credits: number, query: number): void {
    this.#credits += credits;
    this.#query = Math.max(this.#query, query);
    this.#poll();
  }

  setWaiting(isWaiting: boolean): void {
    this.#isWaiting = isWaiting;
    this.#poll();
  }

  withdraw(): void {
    this.#isEnded = true;
    this.#cancelShort?.();
    this.#cancelLong?.();
  }

  #poll(): void {
    if (this.#isEnded || this.#credits === 0 || this.#cancelShort !== undefined) return;
    if (this.#query > 0) return this.#askAfterReturns(this.#query);
    if (!this.#isWaiting) return;
    const goOn = (): void => {
      this.#cancelLong = undefined;
      this.#poll();
    };
    this.#cancelLong ??= this.#activate(FOREIGN_POLL_MS, (jobs) => {
      if (jobs > 0) goOn();
      else this.#cancelLong = this.#parts.timers.schedule(EMPTY_PAUSE_MS, goOn);
    });
  }

  #askAfterReturns(query: number): void {
    const { leases, timers } = this.#parts;
    const returns = leases.returnsOf(this.#selection.type);
    if (returns.length === 0) return this.#ask(query);
    const ask = (): void => {
      if (this.#isEnded || this.#cancelShort !== cancel) return;
      cancel();
      this.#cancelShort = undefined;
      if (this.#credits > 0) this.#ask(query);
    };
    const cancel = timers.schedule(RETURNS_MS_MAX, ask);
    this.#cancelShort = cancel;
    void Promise.all(returns).then(ask);
  }

  #ask(query: number): void {
    const wanted = this.#credits;
    this.#cancelShort = this.#activate(-1, (jobs) => {
      this.#cancelShort = undefined;
      if (jobs < wanted && this.#query === query) this.#query = 0;
      if (jobs < wanted && this.#credits > 0) this.#listener.answered(query);
      this.#poll();
    });
  }

  #activate(waitMs: number, done: (jobs: number) => void): Cancel {
    const { gateway, leases } = this.#parts;
    const request = { ...requestOf(this.#selection), maxJobsToActivate: this.#credits, requestTimeout: BigInt(waitMs) };
    let count = 0;
    const received = (jobs: readonly ActivatedJob[]): void => {
      count += jobs.length;
      const relayed = jobs.map((job) => leases.relay(job, this.#selection.timeoutMs));
      for (const spare of relayed.splice(this.#credits)) spare.giveBack();
      this.#credits -= relayed.length;
      if (relayed.length > 0) this.#listener.jobs(relayed);
    };
    return gateway.poll(request, waitMs + ANSWER_MS, received, (failure) => {
      if (failure === undefined) return done(count);
      this.withdraw();
      this.#listener.ended(this.#refusal(failure));
    });
  }

  #refusal({ code, problem, isAnswer }: CallFailure): Refusal | undefined {
    return isAnswer && REFUSALS.includes(code) ? refuse(code, `cluster ${this.#parts.gateway.id} sends no jobs: ${problem}`) : undefined;
  }
}
