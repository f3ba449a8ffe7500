/**
 * Tracks the credits that the worker has granted the broker on a job stream. Each credit lets the broker send one job. They belong either
 * to one subscription, or to the stream's pool, which several subscriptions share. In a "refill", the broker puts the credit of a finished
 * job back into the pool by itself.
 */

import type { StreamCredits } from '../connection/gateway.ts';
import type { SourceCredits } from '../flow-control/credit-pool.ts';

/** A pool that supports refills. `@millrace/client` provides the member outside its public types; custom gateways lack it. */
export interface RefillingPool extends StreamCredits {
  /** `onAdded` reports the broker's refills. It is called before the promises of the outcomes that caused them resolve. */
  refill?: { isWanted(): boolean; onAdded(count: number): void } | undefined;
}

/** Passes free credits on to the broker while a stream is open, and asks for them back when others need them. */
export class CreditWindow {
  readonly credits: SourceCredits;
  /** Undefined while the stream is not open. */
  #broker: StreamCredits | undefined;
  /** Credits that the broker has. */
  #sent = 0;
  /** How many of the sent credits the broker has been asked to return. */
  #returning = 0;
  /** Refills that the broker has made. Each moves to `#sent` once the worker has a free credit to match it. */
  #refilled = 0;
  #isClosed = false;
  /** Lets `#requestCredits` go on when the broker may have room for credits again. */
  #wake = () => {};

  constructor(openCredits: (reclaim: (count: number) => number) => SourceCredits) {
    this.credits = openCredits((count) => this.#reclaim(count));
    void this.#requestCredits();
  }

  get sent(): number {
    return this.#sent;
  }

  /** Credits that the broker has, or has used for jobs that are on their way. */
  get atBroker(): number {
    return this.#sent + this.#refilled;
  }

  /** The broker accepts credits. It has none yet. */
  open(broker: StreamCredits): void {
    this.#broker = broker;
    this.#wake();
  }

  /**
   * Lets the broker add the credit of each job that ends, which saves a message and a round trip before the next job. That
   * is right only while each free credit would go to this pool anyway, and the pool can keep all of them.
   */
  allowRefills(pool: RefillingPool): void {
    if (!('refill' in pool)) return;
    pool.refill = {
      isWanted: () => !this.#isClosed && !this.credits.isShared && !this.credits.isOverdrawn && this.credits.jobType.max < pool.creditsMax,
      onAdded: (count) => {
        if (this.#isClosed) pool.takeCredits(count).catch(() => {});
        else this.#refilled += count;
      },
    };
  }

  /**
   * Accounts for `jobs` jobs that the broker has sent on a pool's credits. Frees the credits of at most `wanted` of them, for their job
   * type to hold. Returns how many jobs are covered; the caller gives the rest back.
   */
  spend(jobs: number, wanted: number, weight: number): number {
    const seized = this.credits.seize(this.#refilled);
    this.#sent += this.#useRefilled(seized);
    const paid = Math.min(wanted, Math.floor(this.#sent / weight));
    // A refill has no free credit here if its job is still held, or never had one. Write it off, since the jobs it paid for go back.
    const unpaid = this.#refilled > 0 ? (jobs - paid) * weight : 0;
    this.cancel(paid * weight + unpaid - this.#useRefilled(unpaid));
    return paid;
  }

  /** The broker has used so many credits for jobs, which now hold them. */
  receive(count: number): void {
    this.#remove(count);
    this.credits.received(count);
  }

  /** The broker no longer has so many credits, and they are free. */
  cancel(count: number): void {
    this.credits.cancelRequested(this.#remove(count));
  }

  /** The stream or the subscription has ended, and its credits with it. */
  lose(): void {
    this.#broker = undefined;
    this.cancel(this.#sent);
  }

  /** Sends no more credits. Jobs can still arrive for those that the broker has. */
  close(): void {
    this.#isClosed = true;
    this.credits.close();
    this.#wake();
  }

  #remove(count: number): number {
    const removed = Math.min(count, this.#sent);
    this.#sent -= removed;
    this.#returning = Math.min(this.#returning, this.#sent);
    this.#wake();
    return removed;
  }

  #useRefilled(count: number): number {
    const used = Math.min(count, this.#refilled);
    this.#refilled -= used;
    return used;
  }

  /** Asks the broker for credits that other sources need. It returns them later. */
  #reclaim(wanted: number): number {
    const broker = this.#broker;
    const count = Math.min(wanted, this.#sent - this.#returning);
    if (count < 1 || broker === undefined) return 0;
    this.#returning += count;
    broker.takeCredits(count).then(
      (returned) => {
        if (this.#broker !== broker) return;
        this.#returning = 0;
        // The broker may return refills, if jobs have meanwhile used the credits that were asked for.
        this.#useRefilled(Math.max(0, returned - this.#sent));
        this.cancel(returned);
      },
      // The stream has ended: `lose` takes back all credits.
      () => {},
    );
    return 0;
  }

  async #requestCredits(): Promise<void> {
    while (!this.#isClosed) {
      const room = this.#broker === undefined ? 0 : Math.max(1, this.#broker.creditsMax) - this.#sent;
      if (room < 1) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        continue;
      }
      const count = await this.credits.request(room);
      if (count === 0) break;
      // The stream may have ended while this waited for credits.
      if (this.#broker === undefined || this.#isClosed) this.credits.cancelRequested(count);
      else {
        this.#sent += count;
        const missing = count - this.#useRefilled(count);
        if (missing > 0) this.#broker.addCredits(missing);
      }
    }
  }
}
