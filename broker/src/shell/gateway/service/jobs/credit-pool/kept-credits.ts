/**
 * Keeps slow job types from taking over a worker. Its types share its credits, one for each job that it can take. When a partition is late,
 * a fast type seems to have no jobs, and a slow type would take its credits and hold them for long, a few more each time. So for a moment a
 * type that probably has a backlog keeps a *claim* on the credits that it has just had. A type's *load* is the credits that it uses,
 * divided by its share.
 */

/** A type is slow if none of its jobs has ended for so long, ms. */
const SLOW_MS = 1_000;
/** How long a claim lasts after a partition had jobs for all reserved credits (`all`), or has not answered (`silent`), ms. */
export const KEPT_MS = { all: 1_000, silent: 5_000 } as const;

interface JobType {
  readonly membership: { readonly share: number; readonly priority: number };
  readonly load: number;
  readonly endedAtMs: number;
}

export class KeptCredits {
  readonly #claims = new Map<JobType, { readonly load: number; readonly untilMs: number }>();

  /** Records the type's present load as its claim. Must be called before its reserved credits are freed. */
  claim(type: JobType, why: keyof typeof KEPT_MS, nowMs: number): void {
    const before = this.#claims.get(type);
    const untilMs = nowMs + KEPT_MS[why];
    // The partitions of a type time out one after the other, and each frees credits. So a running claim keeps its higher load.
    const adds = before !== undefined && before.untilMs > (why === 'silent' ? nowMs : untilMs);
    this.#claims.set(
      type,
      adds ? { load: Math.max(type.load, before.load), untilMs: Math.max(untilMs, before.untilMs) } : { load: type.load, untilMs },
    );
  }

  leave(type: JobType): void {
    this.#claims.delete(type);
  }

  /**
   * The free credits that a slow type must leave to the others: enough to bring each back to its claimed load, but not above the taker's.
   */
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
