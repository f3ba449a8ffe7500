/**
 * Warns of what does not keep a standby from following its cluster, but would do harm after its promotion: a wrong clock, other settings,
 * or an older release.
 */
import { LEVELS } from '../../../core/protocol/levels.ts';
import { isSameZone } from '../../platform/time-zones.ts';
import type { SiteSettings } from '../archive/format/marks.ts';
import type { StandbyParts } from './standby-parts.ts';

/** How far the clock may be behind the archive's end, and ahead of a new end, which an idle cluster writes late. In milliseconds. */
const BEHIND_MS_MAX = 5_000;
const AHEAD_MS_MAX = 60_000;

export class Readiness {
  readonly #parts: Pick<StandbyParts, 'log' | 'flags'>;
  /** By kind. */
  readonly #warnings = new Map<string, string>();
  #lastEndMs: number | undefined;

  constructor(parts: Pick<StandbyParts, 'log' | 'flags'>) {
    this.#parts = parts;
  }

  get warnings(): readonly string[] {
    return [...this.#warnings.values()];
  }

  /** `endMs`: the end of the archive, which has just been read. */
  noteEnd(endMs: number, nowMs: number): void {
    // An end that stands still says nothing about a clock that is ahead: the cluster may be down.
    const isNews = endMs > (this.#lastEndMs ?? endMs);
    this.#lastEndMs = endMs;
    const distance = `${Math.round(Math.abs(nowMs - endMs) / 1000)} s`;
    this.#set(
      'behind',
      endMs - nowMs > BEHIND_MS_MAX &&
        `the clock of the standby is ${distance} behind the cluster's, so its lag is too small, and keys after a promotion could repeat those of a restore: synchronize the clocks with NTP`,
    );
    if (isNews || nowMs - endMs <= AHEAD_MS_MAX)
      this.#set(
        'ahead',
        nowMs - endMs > AHEAD_MS_MAX &&
          `the clock of the standby is ${distance} ahead of the cluster's, unless the archive is written so late. After a promotion, timers would fire and messages expire early: synchronize the clocks with NTP`,
      );
  }

  noteSettings({ flags, levelMax }: SiteSettings): void {
    const differences = Object.entries(this.#parts.flags ?? {}).flatMap(([flag, own]) => {
      const other = flags[flag] ?? own;
      return other === own || (flag === '--time-zone' && isSameZone(own, other)) ? [] : `${flag} is ${own} here and ${other} there`;
    });
    this.#set(
      'flags',
      differences.length > 0 &&
        `the standby has other settings than the cluster, and keeps its own at a promotion: ${differences.join('; ')}. Unless that is meant, restart it with those of the cluster`,
    );
    this.#set(
      'level',
      levelMax > LEVELS.max &&
        `the cluster has a release with feature level ${levelMax}, and the standby supports ${LEVELS.max}: upgrade the standby, because it stops following at 'millrace admin finalize'`,
    );
  }

  #set(kind: string, warning: string | false): void {
    if (warning === false) return void this.#warnings.delete(kind);
    if (!this.#warnings.has(kind)) this.#parts.log.warn({}, warning);
    this.#warnings.set(kind, warning);
  }
}
