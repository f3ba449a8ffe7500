/**
 * Returns to the queue the activated jobs that have certainly reached no worker, for example because the leader changed during their
 * delivery. That is certain when their gateway has registered anew, which ends its earlier deliveries, and has not listed them as held.
 * Their retries stay as they are. The jobs of a gateway that has died keep their leases.
 */
import { job } from '../../../core/protocol/values/job.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import type { LocalReplica } from './partition-proxies.ts';

/** Time for a new leader to process the activations that it has inherited, in milliseconds. */
export const CLAIM_MS = 1_000;
/** Jobs that are returned at once. Commands of clients are processed in between. */
const RETURNED_JOBS_MAX = 500;

export class UnclaimedJobs {
  readonly #replica: LocalReplica;
  readonly #timers: Timers;
  /** The checks under way, each by the keys of the jobs that were sent to members since it began. */
  readonly #checks = new Map<Set<number>, Cancel>();

  constructor(replica: LocalReplica, timers: Timers) {
    this.#replica = replica;
    this.#timers = timers;
  }

  /**
   * After {@link CLAIM_MS}, returns to the queue the gateway's jobs that are not in `heldJobs` and were not sent meanwhile. Only for a
   * leader.
   */
  check(gateway: number, heldJobs: () => readonly number[]): void {
    const claimed = new Set<number>();
    this.#checks.set(
      claimed,
      this.#timers.schedule(CLAIM_MS, () => void this.#returnOthers(gateway, claimed, heldJobs)),
    );
  }

  /** Must be called with jobs that are sent to other members, so that the checks under way do not return them to the queue. */
  claim(jobKeys: readonly number[]): void {
    for (const claimed of this.#checks.keys()) for (const key of jobKeys) claimed.add(key);
  }

  /** Must be called when this broker no longer leads. */
  end(): void {
    for (const cancel of this.#checks.values()) cancel();
    this.#checks.clear();
  }

  async #returnOthers(gateway: number, claimed: Set<number>, heldJobs: () => readonly number[]): Promise<void> {
    const leases = this.#replica.leases(gateway);
    // This leader may have activated some of them itself, and they are not with their workers yet.
    await this.#replica.activationsAnswered();
    if (!this.#checks.delete(claimed)) return;
    for (const key of heldJobs()) claimed.add(key);
    const others = [...leases].filter(([key]) => !claimed.has(key));
    for (let from = 0; from < others.length; from += RETURNED_JOBS_MAX)
      await Promise.all(others.slice(from, from + RETURNED_JOBS_MAX).map(([key, deadline]) => this.#return(key, deadline)));
  }

  #return(key: number, deadline: number): Promise<unknown> {
    const value = job.codec.complete({ deadline });
    return this.#replica.partition.submit({ valueType: 'JOB', intent: 'YIELD', key, value }, { exempt: true });
  }
}
