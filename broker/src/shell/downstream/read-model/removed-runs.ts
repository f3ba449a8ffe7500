/** Notes the runs that leave the lists without a change of their own, so that watches can report them. */
import { JOB_VERSION_TAG } from '../../../core/protocol/job-definition.ts';
import { change, type Sql, type Statement } from './statements.ts';

/**
 * A watch that was away for longer misses the removal. Every run expires, so those notes only outlast the outage after which SDKs give
 * up. Milliseconds.
 */
const KEPT_MS = { removal: 24 * 3_600_000, expiry: 15 * 60_000 };

/** Expiries have no record, so the position of a note is raised until it is above all earlier ones. */
const NEXT_POSITION = '(SELECT coalesce(max(position), 0) + 1 FROM removed_run)';

/** Selects the notes that are no longer needed at a time. The latest stay, because positions must not go back. */
export const OUTDATED_NOTES = `SELECT key FROM removed_run WHERE expires < ? AND +position < ${NEXT_POSITION} - 1`;

export interface Removal {
  /** That of the last record which the history has. */
  readonly position: number;
  readonly timestampMs: number;
}

/** `keys` selects instances, with numbered parameters. The history must have the mark `HAS_REMOVED_RUNS`. */
export function removalNote(kind: keyof typeof KEPT_MS, keys: Sql, { position, timestampMs }: Removal): Statement {
  const [least, at, expires] = [1, 2, 3].map((offset) => `CAST(?${keys.parameters.length + offset} AS BIGINT)`);
  return change(
    `INSERT INTO removed_run (key, definition, started, position, at, expires)
      SELECT key, definition, started, CASE WHEN ${NEXT_POSITION} > ${least} THEN ${NEXT_POSITION} ELSE ${least} END, ${at}, ${expires}
      FROM instance WHERE key IN (${keys.text}) AND +definition IN (SELECT key FROM definition WHERE version_tag = '${JOB_VERSION_TAG}')
      ON CONFLICT (key) DO NOTHING`,
    [...keys.parameters, position, timestampMs, timestampMs + KEPT_MS[kind]],
  );
}
