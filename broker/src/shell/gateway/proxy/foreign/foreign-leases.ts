/**
 * Leases of the jobs of a foreign cluster. The proxy takes each job with the lease that its worker has asked for. With a shorter one,
 * a crash of the proxy would give a running job to a second worker.
 */
import { ActivatedJob, GatewayService, type UpdateJobTimeoutRequest } from '@millrace/proto/gateway';
import type { Clock } from '../../../platform/clock.ts';
import type { Refusal } from '../../service/requests/refusal.ts';
import type { RelayedJob } from '../jobs/cluster-jobs.ts';
import type { ForeignGateway } from './foreign-gateway.ts';

export class ForeignLeases {
  readonly #gateway: ForeignGateway;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** Calls about jobs that are under way. A later change of a lease must not overtake an earlier one. */
  readonly #changing = new Map<bigint, Promise<unknown>>();
  /** Calls that give a job back, with its type. */
  readonly #returns = new Map<Promise<unknown>, string>();

  constructor(gateway: ForeignGateway, clock: Pick<Clock, 'monotonicMs'>) {
    this.#gateway = gateway;
    this.#clock = clock;
  }

  /** Takes a job that has just arrived with a lease of `leaseMs`. */
  relay(job: ActivatedJob, leaseMs: number): RelayedJob {
    const endMs = this.#clock.monotonicMs() + leaseMs;
    const isLost = (): boolean => this.#clock.monotonicMs() >= endMs;
    const { key: jobKey, type, retries, jobLeaseToken } = job;
    let isSettled = false;
    // The protocol has no other way to free a job at once. With its retries unchanged, no incident follows.
    const failure = { jobKey, jobLeaseToken, retries, errorMessage: 'given back by a proxy', retryBackOff: 0n, variables: '' };
    const giveBack = (): Promise<unknown> => {
      const call = this.#gateway.call(GatewayService.failJob, failure);
      this.#returns.set(call, type);
      return call.then(() => this.#returns.delete(call));
    };
    return {
      bytes: Buffer.from(ActivatedJob.encode(job).finish()),
      priority: 0,
      get isLost() {
        return isLost();
      },
      confirm: () => {
        isSettled = true;
      },
      giveBack: () => {
        // After the lease, another worker may have the job.
        if (!isSettled && !isLost()) void this.#inOrder(jobKey, giveBack);
        isSettled = true;
      },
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
