/** Measures the periods in which one forced promotion may lose something. */
import type { Period } from '../fleet/excuses.ts';
import { REOPEN_MS_MAX } from '../fleet/list-log.ts';
import { LOSS_MS_MAX } from '../world/archive-loss.ts';

/** A leader answers before it writes the events, which the archive needs. Milliseconds. */
const EVENTS_MS_MAX = 300;

/** What the archive of a cluster must have, judged only by how long its leaders have run undisturbed. */
export class ArchiveDuty {
  untilMs = -Infinity;
  #leadership: string | undefined;
  #sinceMs = 0;

  /** `leadership` changes with each new leader. Undefined: a broker does not run, or does not reach the archive. */
  observe(nowMs: number, leadership: string | undefined): void {
    if (leadership === undefined || leadership !== this.#leadership) [this.#leadership, this.#sinceMs] = [leadership, nowMs];
    if (nowMs - this.#sinceMs >= LOSS_MS_MAX) this.untilMs = nowMs - LOSS_MS_MAX;
  }
}

export class Losses {
  readonly #clusterId: number;
  readonly #owedMs: number;
  #cutMs: number | undefined;
  #exposedMs = -Infinity;
  #rejoinedMs = -Infinity;
  #wasExposed = true;
  #hasRejoined = false;

  /** `owedMs`: the archive had to have all up to this time when the site failed. An earlier cut excuses no more. */
  constructor(clusterId: number, owedMs: number) {
    this.#clusterId = clusterId;
    this.#owedMs = owedMs;
  }

  get periods(): readonly Period[] {
    if (this.#cutMs === undefined) return [];
    const fromMs = this.#cutMs - EVENTS_MS_MAX;
    return [
      { kind: 'lostSeconds', clusterId: this.#clusterId, fromMs: Math.max(fromMs, this.#owedMs - EVENTS_MS_MAX), untilMs: this.#exposedMs },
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
