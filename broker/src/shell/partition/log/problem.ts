/** Why a log cannot be opened, read or written. */
import type { Problem } from '../../../core/protocol/problem.ts';

/** The kind of a problem. Only `disk-full` passes by itself. */
export type LogProblemKind =
  /** Synced bytes are damaged or missing. */
  | 'corrupt'
  /** The disk failed to read, write or sync. Final for this open log. */
  | 'io'
  /** A newer version of the broker wrote the files. */
  | 'version'
  /** The disk has no space for a new log or a further segment. Nothing was appended; retry later. */
  | 'disk-full'
  /** The log was closed. */
  | 'closed'
  /**
   * The call was invalid: a gap in positions, a batch that is too large, a deleted position.
   * Nothing changed.
   */
  | 'refused';

/**
 * Why a call of the log failed: one line for the operator, its kind, and the place of the damage.
 */
export interface LogProblem extends Problem {
  readonly kind: LogProblemKind;
  /** Only for `corrupt`. */
  readonly damage?: LogDamage;
}

/** A place in a segment that holds other bytes than it must. */
export interface LogDamage {
  /** File name of the segment. */
  readonly segment: string;
  /** Byte offset in that file. */
  readonly offset: number;
  /** The first position that cannot be read. */
  readonly position: number;
  readonly expected: string;
  readonly found: string;
}

/** Describes damage at or below the flushed position. */
export function corruption(damage: LogDamage, flushedPosition: number): LogProblem {
  const { segment, offset, position, expected, found } = damage;
  return {
    kind: 'corrupt',
    problem:
      `segment ${segment} is damaged at byte ${offset} (position ${position}): expected ${expected}, but found ${found}. Everything up to ` +
      `position ${flushedPosition} was synced, so this is no unfinished write. Nothing was changed on disk; restore the folder from a backup`,
    damage,
  };
}

/** Describes an invalid call. Nothing changed. */
export function refused(problem: string): LogProblem {
  return { kind: 'refused', problem };
}

/** Describes a failure of the disk. */
export function diskFailure(action: string, error: unknown): LogProblem {
  return { kind: 'io', problem: `the disk failed while the broker tried to ${action}: ${String(error)}` };
}
