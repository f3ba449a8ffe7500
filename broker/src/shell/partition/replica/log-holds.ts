/** Who still needs the log of a replica. It is deleted up to the stored state, but not beyond a hold. */
import type { Log } from '../log/log.ts';

/** One reader's claim on the log. It is not stored: whoever needs it adds it again after each start. */
export interface LogHold {
  /** The reader needs every record behind this position. Asked before each deletion. */
  neededAfter(): number;
  /**
   * The hold keeps no more than the newest segments with so many bytes together, and breaks beyond. Default: no
   * limit, so the reader must have one of its own.
   */
  readonly bytesMax?: number;
  /** Whether it also breaks while the disk is nearly full. Default false. */
  readonly breaksOnFullDisk?: boolean;
  /** Whether it also breaks for the purge after an erasure. Default false. */
  readonly breaksOnPurge?: boolean;
  /** Tells operators who needs records before a position, and how to release them. Default: the hold ends by itself. */
  explain?(position: number): readonly string[];
  /** Records that the reader needs were deleted, and the log begins here. The hold stays, for the records that are left. */
  broken?(firstPosition: number): void;
}

type HeldLog = Pick<Log, 'firstPosition' | 'firstPositionWithin'>;

/** The holds on the log of one replica, by name. */
export class LogHolds {
  readonly #holds = new Map<string, LogHold>();

  /** Adds a hold in the place of one with the same name. Returns a function that releases it. */
  add(name: string, hold: LogHold): () => void {
    this.#holds.set(name, hold);
    return () => {
      if (this.#holds.get(name) === hold) this.#holds.delete(name);
    };
  }

  /** The last position that no hold keeps. */
  releasedPosition(log: HeldLog, isDiskFull: boolean): number {
    let released = Number.MAX_SAFE_INTEGER;
    for (const hold of this.#holds.values()) {
      if (isDiskFull && hold.breaksOnFullDisk === true) continue;
      released = Math.min(released, releasedBy(hold, log));
    }
    return released;
  }

  /** The names of the holds that keep a purge from removing the log before a position. */
  against(position: number, log: HeldLog): readonly string[] {
    return [...this.#holds].flatMap(([name, hold]) => (hold.breaksOnPurge === true || releasedBy(hold, log) + 1 >= position ? [] : name));
  }

  /** Sentences, each after a full stop, on the readers that keep the log before a position. Empty if none needs an operator. */
  explain(position: number, log: HeldLog): string {
    const holds = [...this.#holds.values()].filter((hold) => releasedBy(hold, log) + 1 < position);
    return holds.flatMap((hold) => (hold.explain?.(position) ?? []).map((sentence) => `. ${sentence}`)).join('');
  }

  /** The oldest segments were deleted, or a snapshot has taken the place of the log. `before`: where it began. */
  logShortened(before: number, { firstPosition }: HeldLog): void {
    if (firstPosition <= before) return;
    for (const hold of [...this.#holds.values()]) if (hold.neededAfter() + 1 < firstPosition) hold.broken?.(firstPosition);
  }
}

function releasedBy(hold: LogHold, log: HeldLog): number {
  const limit = hold.bytesMax === undefined ? 0 : log.firstPositionWithin(hold.bytesMax) - 1;
  return Math.max(limit, hold.neededAfter());
}
