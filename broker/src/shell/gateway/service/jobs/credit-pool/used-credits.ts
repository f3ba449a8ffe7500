/**
 * Tracks how many of a worker's credits (slots) the running jobs of each job type use. The worker returns credits without saying which job
 * has freed them, so this follows the jobs from delivery to outcome.
 */
import { CREDITS_MAX } from '../../context/job-source.ts';

/** A job type. */
interface User {
  readonly membership: { readonly weight: number };
  held: number;
  endedAtMs?: number;
}

export class UsedCredits {
  total = 0;
  /** The time of the pool's last pass. Reading the clock for each job would cost too much. */
  nowMs = 0;
  /** By job key, the oldest first. Each has used a credit that has not returned, which limits their number. */
  readonly #jobs = new Map<bigint, User>();
  /** Credits that the worker has for no running job. */
  #unused = 0;

  sent(jobKey: bigint, user: User): void {
    this.forget(jobKey);
    this.#jobs.set(jobKey, user);
    user.held += user.membership.weight;
    this.total += user.membership.weight;
  }

  /** A job that is not known was forgotten by {@link returned}, or came on an earlier stream. Its credit will come all the same. */
  ended(jobKey: bigint): void {
    const user = this.#jobs.get(jobKey);
    this.takenBack(user?.membership.weight ?? 1);
    if (user === undefined) return;
    this.#jobs.delete(jobKey);
    user.endedAtMs = this.nowMs;
    user.held -= user.membership.weight;
    this.total -= user.membership.weight;
  }

  forget(jobKey: bigint): void {
    if (this.#jobs.has(jobKey)) this.ended(jobKey);
  }

  takenBack(credits: number): void {
    this.#unused = Math.min(CREDITS_MAX, this.#unused + credits);
  }

  /**
   * Takes credits that the worker returns. If outcomes do not explain them, jobs have ended unseen, for example through a separate call.
   * The oldest jobs are then forgotten, so that no job counts for ever.
   */
  returned(credits: number): void {
    this.#unused -= credits;
    if (this.#unused >= 0) return;
    for (const jobKey of this.#jobs.keys()) {
      this.ended(jobKey);
      if (this.#unused >= 0) return;
    }
    this.#unused = 0;
  }
}
