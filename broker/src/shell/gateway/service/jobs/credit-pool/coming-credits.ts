/**
 * Estimates the credits that a worker will return soon. A credit allows one more job to be sent to the worker, and it returns one after it
 * has reported a job's outcome. Counting them in advance lets the gateway activate the next jobs before the credits arrive.
 */

/** Counts one credit for each outcome, which is the least that its job has used. */
export class ComingCredits {
  /** Outcomes that the partition has not answered yet. */
  #settling = 0;
  /** Answered outcomes whose credits have not arrived, oldest first. */
  readonly #owed: { credits: number; readonly sinceMs: number }[] = [];
  #owedCredits = 0;
  /** Credits that have arrived before their outcomes were answered. Some workers do not wait for the answer. */
  #early = 0;
  /** False while the worker keeps its credits, or gives them to another stream. Jobs would be activated in vain. */
  #isTrusted = true;

  get credits(): number {
    return this.#isTrusted ? this.#settling - this.#early + this.#owedCredits : 0;
  }

  /** Whether {@link expire} may have something to do. */
  get isOwed(): boolean {
    return this.#owedCredits > 0;
  }

  begun(outcomes: number): void {
    this.#settling += outcomes;
  }

  ended(outcomes: number, nowMs: number): void {
    const early = Math.min(outcomes, this.#early);
    this.#settling -= outcomes;
    this.#early -= early;
    if (outcomes > early) this.#owed.push({ credits: outcomes - early, sinceMs: nowMs });
    this.#owedCredits += outcomes - early;
  }

  arrived(credits: number): void {
    const owed = Math.min(credits, this.#owedCredits);
    this.#owedCredits -= owed;
    for (let left = owed, oldest = this.#owed[0]; left > 0 && oldest !== undefined; oldest = this.#owed[0]) {
      const paid = Math.min(left, oldest.credits);
      left -= paid;
      oldest.credits -= paid;
      if (oldest.credits === 0) this.#owed.shift();
    }
    this.#early = Math.min(this.#settling, this.#early + credits - owed);
    if (owed > 0 && this.#owedCredits === 0) this.#isTrusted = true;
  }

  distrust(): void {
    this.#isTrusted = false;
  }

  /** Gives up all owed credits if any has been owed since before this time. Returns whether it did. */
  expire(beforeMs: number): boolean {
    if ((this.#owed[0]?.sinceMs ?? Number.POSITIVE_INFINITY) > beforeMs) return false;
    this.#owed.length = 0;
    this.#owedCredits = 0;
    this.distrust();
    return true;
  }
}
