/** The credits that the broker holds for one subscription of a job stream, or for the stream's pool. */
import type { SourceCredits } from '../credit-pool.ts';
import type { StreamCredits } from '../gateway.ts';

/** Passes free credits on to the broker while a stream is open, and asks for them back when others need them. */
export class CreditWindow {
  readonly credits: SourceCredits;
  /** Undefined while the stream is not open. */
  #broker: StreamCredits | undefined;
  /** Credits that the broker has. */
  #sent = 0;
  /** Those of them that it was asked to return. */
  #returning = 0;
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

  /** The broker accepts credits. It has none yet. */
  open(broker: StreamCredits): void {
    this.#broker = broker;
    this.#wake();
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
        this.#broker.addCredits(count);
      }
    }
  }
}
