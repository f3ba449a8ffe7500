/**
 * Keeps the credits of a type with a backlog from slow types for a moment. A target that is late looks like one without jobs, and
 * a slow type would take a few more slots each time, until it has them all.
 */

/** A type is slow if none of its jobs has ended for so long, ms. */
const SLOW_MS = 1_000;
/** How long credits are kept after a target has served all that were reserved, or has not answered, ms. */
export const KEPT_MS = { all: 1_000, silent: 5_000 } as const;

interface JobType {
  readonly membership: { readonly share: number; readonly priority: number };
  readonly load: number;
  readonly endedAtMs: number;
}

export class KeptCredits {
  readonly #claims = new Map<JobType, { readonly load: number; readonly untilMs: number }>();

  /** Must be called before the reserved credits are freed. */
  claim(type: JobType, why: keyof typeof KEPT_MS, nowMs: number): void {
    const before = this.#claims.get(type);
    const untilMs = nowMs + KEPT_MS[why];
    // The lanes of a type fall silent one after the other, and each frees its credits.
    const adds = before !== undefined && before.untilMs > (why === 'silent' ? nowMs : untilMs);
    this.#claims.set(
      type,
      adds ? { load: Math.max(type.load, before.load), untilMs: Math.max(untilMs, before.untilMs) } : { load: type.load, untilMs },
    );
  }

  leave(type: JobType): void {
    this.#claims.delete(type);
  }

  /** The free credits that a type must leave to the others: what they have just had, but no more than it has itself. */
  from(taker: JobType, nowMs: number): number {
    if (nowMs - taker.endedAtMs < SLOW_MS) return 0;
    let credits = 0;
    for (const [type, { load, untilMs }] of this.#claims) {
      if (untilMs <= nowMs) this.#claims.delete(type);
      else if (type.membership.priority >= taker.membership.priority)
        credits += Math.max(0, Math.min(load, taker.load) - type.load) * type.membership.share;
    }
    return Math.round(credits);
  }
}
