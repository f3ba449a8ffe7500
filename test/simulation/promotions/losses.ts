/** Measures the periods in which one forced promotion may lose something. */
import type { Period } from '../fleet/excuses.ts';
import { REOPEN_MS_MAX } from '../fleet/list-log.ts';

/** A leader answers before it writes the events, which the archive needs. Milliseconds. */
const EVENTS_MS_MAX = 300;

export class Losses {
  #cutMs: number | undefined;
  #exposedMs = -Infinity;
  #rejoinedMs = -Infinity;
  #wasExposed = true;
  #hasRejoined = false;

  get periods(): readonly Period[] {
    if (this.#cutMs === undefined) return [];
    const fromMs = this.#cutMs - EVENTS_MS_MAX;
    return [
      { kind: 'lostSeconds', fromMs, untilMs: this.#exposedMs },
      { kind: 'outage', fromMs, untilMs: Math.max(this.#exposedMs, this.#rejoinedMs) + REOPEN_MS_MAX },
    ];
  }

  /** `isExposed`: a call that is made now may reach the site that is, or will be, replaced. */
  observe(nowMs: number, isExposed: boolean, hasRejoined: boolean): void {
    if (isExposed || this.#wasExposed) this.#exposedMs = nowMs;
    if (!this.#hasRejoined) this.#rejoinedMs = nowMs;
    this.#wasExposed = isExposed;
    this.#hasRejoined ||= hasRejoined;
  }

  cutAt(cutMs: number): void {
    this.#cutMs = cutMs;
  }
}
