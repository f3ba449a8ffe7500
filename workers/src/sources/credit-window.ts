/** The credits that the broker holds for one subscription of a job stream, or for the stream's pool. */

import type { StreamCredits } from '../connection/gateway.ts';
import type { SourceCredits } from '../flow-control/credit-pool.ts';

/** The pools of our client have this member, which is no part of its public types. Those of other gateways lack it. */
export interface RefillingPool extends StreamCredits {
  /** `onAdded` is called before the commands of these results resolve. */
  refill?: { isWanted(): boolean; onAdded(count: number): void } | undefined;
}

/** Passes free credits on to the broker while a stream is open, and asks for them back when others need them. */
export class CreditWindow {
  readonly credits: SourceCredits;
  /** Undefined while the stream is not open. */
  #broker: StreamCredits | undefined;
  /** Credits that the broker has. */
  #sent = 0;
  /** Those of them that it was asked to return. */
  #returning = 0;
  /** Credits that the broker has added to its pool by itself. They become sent ones when they are free here. */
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

  /** Jobs have arrived for the credits of a pool. Frees those of at most `wanted` jobs, and returns for how many it could. */
  spend(jobs: number, wanted: number, weight: number): number {
    const seized = this.credits.seize(this.#refilled);
    this.#sent += this.#useRefilled(seized);
    const paid = Math.min(wanted, Math.floor(this.#sent / weight));
    // A refill is not free if its job is still held, or had no credit. The jobs that it has brought go back, and it is used up.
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
        // Jobs may have taken the place of the credits that were asked for.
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
