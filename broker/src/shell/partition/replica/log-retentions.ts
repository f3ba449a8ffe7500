/**
 * Tracks who still needs the log of a replica, such as exporters, the archive and lagging followers. The log is deleted up to the stored
 * state, but not beyond a retention. A retention that "breaks" no longer protects its records.
 */
import type { Log } from '../log/log.ts';

/** One reader's claim on the log. It is not stored: whoever needs it adds it again after each start. */
export interface LogRetention {
  /** The reader needs every record after this position. Asked before each deletion. */
  neededAfter(): number;
  /**
   * The retention keeps no more than the newest segments with so many bytes together, and breaks beyond. Default: no
   * limit, so the reader must have one of its own.
   */
  readonly bytesMax?: number;
  /** Whether it also breaks while the disk is nearly full. Default false. */
  readonly breaksOnFullDisk?: boolean;
  /** Whether it also breaks for the purge after an erasure. Default false. */
  readonly breaksOnPurge?: boolean;
  /** Tells operators who needs records before a position, and how to release them. Default: the retention ends by itself. */
  explain?(position: number): readonly string[];
  /** Records that the reader needs were deleted, and the log begins here. The retention stays, for the records that are left. */
  broken?(firstPosition: number): void;
}

type RetainedLog = Pick<Log, 'firstPosition' | 'firstPositionWithin'>;

/** The retentions on the log of one replica, by name. */
export class LogRetentions {
  readonly #retentions = new Map<string, LogRetention>();

  /** Adds a retention in the place of one with the same name. Returns a function that releases it. */
  add(name: string, retention: LogRetention): () => void {
    this.#retentions.set(name, retention);
    return () => {
      if (this.#retentions.get(name) === retention) this.#retentions.delete(name);
    };
  }

  /** The last position that no retention keeps. */
  releasedPosition(log: RetainedLog, isDiskFull: boolean): number {
    let released = Number.MAX_SAFE_INTEGER;
    for (const retention of this.#retentions.values()) {
      if (isDiskFull && retention.breaksOnFullDisk === true) continue;
      released = Math.min(released, releasedBy(retention, log));
    }
    return released;
  }

  /** The names of the retentions that keep a purge from removing the log before a position. */
  against(position: number, log: RetainedLog): readonly string[] {
    return [...this.#retentions].flatMap(([name, retention]) =>
      retention.breaksOnPurge === true || releasedBy(retention, log) + 1 >= position ? [] : name,
    );
  }

  /**
   * Explains to operators which readers keep the log before a position. Each sentence begins with ". ", to be appended to a message. Empty
   * if no reader needs an operator.
   */
  explain(position: number, log: RetainedLog): string {
    const retentions = [...this.#retentions.values()].filter((retention) => releasedBy(retention, log) + 1 < position);
    return retentions.flatMap((retention) => (retention.explain?.(position) ?? []).map((sentence) => `. ${sentence}`)).join('');
  }

  /** The oldest segments were deleted, or a snapshot has taken the place of the log. `before`: where it began. */
  logShortened(before: number, { firstPosition }: RetainedLog): void {
    if (firstPosition <= before) return;
    for (const retention of [...this.#retentions.values()])
      if (retention.neededAfter() + 1 < firstPosition) retention.broken?.(firstPosition);
  }
}

function releasedBy(retention: LogRetention, log: RetainedLog): number {
  const limit = retention.bytesMax === undefined ? 0 : log.firstPositionWithin(retention.bytesMax) - 1;
  return Math.max(limit, retention.neededAfter());
}
