/**
 * The last jobs that this gateway has sent to workers. They are in a ring of fixed size and not in the log, so a delivery
 * costs no write, and keeps no variables alive.
 */
import type { JobDelivery } from '@millrace/proto/v1/workers';
import type { Clock } from '../../../platform/clock.ts';
import type { JobSource, LeasedJob } from './job-source.ts';

/** Deliveries that are remembered. */
export const DELIVERIES_MAX = 65_536;
/** Most deliveries of one job in an answer: the latest. */
const LISTED_MAX = 1_000;

const STATES = ['sent', 'acknowledged', 'unacknowledged', 'disconnected'] as const;

/** Who got a job. All deliveries to a worker share one object. */
export interface Recipient {
  readonly name: string;
  readonly protocol: string;
}

class Ring {
  readonly keys = new BigInt64Array(DELIVERIES_MAX);
  readonly sentMs = new Float64Array(DELIVERIES_MAX);
  readonly settledMs = new Float64Array(DELIVERIES_MAX);
  readonly states = new Uint8Array(DELIVERIES_MAX);
  readonly recipients: Recipient[] = [];
}

export class RecentDeliveries {
  readonly #clock: Clock;
  /** Made at the first delivery. */
  #ring: Ring | undefined;
  #count = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the number of the first of these deliveries. */
  sent(recipient: Recipient, source: Pick<JobSource, 'keyOf'>, jobs: readonly LeasedJob[]): number {
    const ring = (this.#ring ??= new Ring());
    const first = this.#count;
    const nowMs = this.#clock.nowMs();
    for (const job of jobs) {
      const slot = this.#count++ % DELIVERIES_MAX;
      ring.keys[slot] = source.keyOf(job);
      ring.sentMs[slot] = nowMs;
      ring.states[slot] = 0;
      ring.recipients[slot] = recipient;
    }
    return first;
  }

  /** Notes what became of `count` deliveries from the number `first` on. */
  settled(first: number, count: number, state: Exclude<(typeof STATES)[number], 'sent'>): void {
    const ring = this.#ring;
    if (ring === undefined) return;
    const nowMs = this.#clock.nowMs();
    const code = STATES.indexOf(state);
    for (let number = Math.max(first, this.#count - DELIVERIES_MAX); number < first + count; number++) {
      ring.settledMs[number % DELIVERIES_MAX] = nowMs;
      ring.states[number % DELIVERIES_MAX] = code;
    }
  }

  /** The deliveries of a job, oldest first. The field `gateway` is empty, and is filled in by the caller. */
  of(jobKey: bigint): JobDelivery[] {
    const ring = this.#ring;
    const found: JobDelivery[] = [];
    if (ring === undefined) return found;
    for (let number = Math.max(0, this.#count - DELIVERIES_MAX); number < this.#count; number++) {
      const slot = number % DELIVERIES_MAX;
      if (ring.keys[slot] !== jobKey) continue;
      const { name: worker, protocol } = ring.recipients[slot] as Recipient;
      const state = STATES[ring.states[slot] ?? 0] ?? 'sent';
      const settledAt = state === 'sent' ? '' : new Date(ring.settledMs[slot] ?? 0).toISOString();
      found.push({ worker, protocol, gateway: '', sentAt: new Date(ring.sentMs[slot] ?? 0).toISOString(), state, settledAt });
    }
    return found.slice(-LISTED_MAX);
  }
}
