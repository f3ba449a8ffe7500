/**
 * Leases of the jobs of a foreign cluster, one that speaks only Zeebe's protocol. That protocol has no confirmation of a delivery. So the
 * proxy takes a job with a short lease, and extends it when the job has reached a worker: a proxy that dies strands its jobs only for the
 * short lease.
 */
import { ActivatedJob, GatewayService, type UpdateJobTimeoutRequest } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type Status, status } from '../../../../core/protocol/status.ts';
import type { Clock } from '../../../platform/clock.ts';
import { sleep, type Timers } from '../../../platform/timers.ts';
import type { Refusal } from '../../service/requests/refusal.ts';
import type { RelayedJob } from '../jobs/cluster-jobs.ts';
import type { ForeignGateway } from './foreign-gateway.ts';

/** Lease of a job until it has reached a worker, ms. A job stream waits as long for an acknowledgement. */
export const SHORT_LEASE_MS = 10_000;
/** Pause before an extension is tried again, ms. */
const RETRY_MS = 500;
const TRANSIENT: readonly Status[] = [status.UNAVAILABLE, status.RESOURCE_EXHAUSTED, status.DEADLINE_EXCEEDED];

export class ForeignLeases {
  readonly #gateway: ForeignGateway;
  readonly #timers: Timers;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** Calls about jobs that are under way. A later change of a lease must not overtake an earlier one. */
  readonly #changing = new Map<bigint, Promise<unknown>>();
  /** Calls that give a job back, with its type. */
  readonly #returns = new Map<Promise<unknown>, string>();

  constructor(gateway: ForeignGateway, timers: Timers, clock: Pick<Clock, 'monotonicMs'>) {
    this.#gateway = gateway;
    this.#timers = timers;
    this.#clock = clock;
  }

  /** The lease that a poll asks for, if the worker wants `wantedMs`. */
  firstMs(wantedMs: number): number {
    return this.#gateway.extendsLeases ? Math.min(wantedMs, SHORT_LEASE_MS) : wantedMs;
  }

  /** Takes a job that has just come with a lease of `firstMs`. Its worker sees the deadline that it asked for. */
  relay(job: ActivatedJob, firstMs: number, wantedMs: number): RelayedJob {
    const startMs = this.#clock.monotonicMs();
    const heldMs = (): number => this.#clock.monotonicMs() - startMs;
    const { key: jobKey, type, retries, jobLeaseToken } = job;
    let isSettled = false;
    const settle = (change: () => Promise<unknown>): void => {
      // After the lease, another worker may have the job.
      if (!isSettled && heldMs() < firstMs) void this.#inOrder(jobKey, change);
      isSettled = true;
    };
    const extend = async (): Promise<void> => {
      while (wantedMs > firstMs && heldMs() < firstMs) {
        const timeout = BigInt(Math.ceil(wantedMs - heldMs()));
        const result = await this.#gateway.call(GatewayService.updateJobTimeout, { jobKey, timeout, jobLeaseToken });
        if (!isProblem<Refusal>(result) || !TRANSIENT.includes(result.code)) return;
        await sleep(this.#timers, RETRY_MS);
      }
    };
    // The protocol has no other way to free a job at once. With its retries unchanged, no incident follows.
    const failure = { jobKey, jobLeaseToken, retries, errorMessage: 'given back by a proxy', retryBackOff: 0n, variables: '' };
    const giveBack = (): Promise<unknown> => {
      const call = this.#gateway.call(GatewayService.failJob, failure);
      this.#returns.set(call, type);
      return call.then(() => this.#returns.delete(call));
    };
    const deadline = BigInt.asIntN(64, job.deadline + BigInt(wantedMs - firstMs));
    return {
      bytes: Buffer.from(ActivatedJob.encode({ ...job, deadline }).finish()),
      priority: 0,
      get isLost() {
        return heldMs() >= firstMs;
      },
      confirm: () => settle(extend),
      giveBack: () => settle(giveBack),
    };
  }

  /** Sets the lease for a worker, counted from now. */
  update(request: UpdateJobTimeoutRequest): Promise<object | Refusal> {
    return this.#inOrder(request.jobKey, () => this.#gateway.call(GatewayService.updateJobTimeout, request));
  }

  /** The open calls that give jobs of this type back. A poll that overtook them would miss those jobs. */
  returnsOf(type: string): Promise<unknown>[] {
    return [...this.#returns].flatMap(([call, returned]) => (returned === type ? [call] : []));
  }

  /** Resolves when the changes that are under way have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#changing.values());
  }

  #inOrder<Result>(jobKey: bigint, change: () => Promise<Result>): Promise<Result> {
    const done = this.#changing.get(jobKey)?.then(change) ?? change();
    this.#changing.set(jobKey, done);
    void done.then(() => this.#changing.get(jobKey) === done && this.#changing.delete(jobKey));
    return done;
  }
}
