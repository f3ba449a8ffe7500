/** Keeps a preferred zone that fails again and again from getting its partitions back at once: each failure is an outage. */
import type { Clock } from '../../platform/clock.ts';

/**
 * How long the zone must answer before it leads again, after it has lost the lead of a partition twice. Each further loss doubles the wait,
 * up to the limit. Milliseconds.
 */
const HOLD_MS_MIN = 30_000;
const HOLD_MS_MAX = 600_000;
/** Losses are forgotten when the zone has led for so long. Milliseconds. */
const STABLE_MS = 600_000;

/** Times are by the monotonic clock. */
interface History {
  losses: number;
  /** Undefined while another zone leads. */
  leadsSinceMs?: number | undefined;
  /** Undefined while the zone does not answer. */
  answersSinceMs?: number | undefined;
}

/** Each broker counts for itself, also while it follows, because any of them can be the next leader. */
export class FlapDamping {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #histories = new Map<number, History>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** A partition has a new leader, in the preferred zone or outside it. */
  led(partitionId: number, isPreferred: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    const { losses, leadsSinceMs }: History = this.#histories.get(partitionId) ?? { losses: 0 };
    if (isPreferred) this.#histories.set(partitionId, { losses, leadsSinceMs: leadsSinceMs ?? nowMs });
    else if (leadsSinceMs === undefined) this.#histories.set(partitionId, { losses });
    else this.#histories.set(partitionId, { losses: nowMs - leadsSinceMs >= STABLE_MS ? 1 : losses + 1 });
  }

  /** Notes whether a replica in the zone answers, and returns whether it must still wait. Call it every few seconds. */
  holdsBack(partitionId: number, answers: boolean): boolean {
    const history = this.#histories.get(partitionId);
    if (history === undefined || history.losses < 2) return false;
    const nowMs = this.#clock.monotonicMs();
    history.answersSinceMs = answers ? (history.answersSinceMs ?? nowMs) : undefined;
    return nowMs - (history.answersSinceMs ?? nowMs) < Math.min(HOLD_MS_MAX, HOLD_MS_MIN * 2 ** (history.losses - 2));
  }
}
