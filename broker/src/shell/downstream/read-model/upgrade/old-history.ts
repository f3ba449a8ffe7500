/** Fills in what a history (the database that answers queries) from an old release lacks, just after its tables were upgraded. */
import { BACKING_OFF, JOB_STATES, PARKED_JOB } from '../collections.ts';
import type { Dialect } from '../dialect.ts';
import { HAS_REFERENCES, HAS_RUN_STATES, HAS_TIME_SUMS } from '../meta.ts';
import { ANY_OBJECT, noteReleases } from '../object-releases.ts';
import { runStateNumber as numberOf } from '../run-collection.ts';
import { change, type Statements } from '../statements.ts';
import type { TimeSums } from '../time-sums/time-sums.ts';

/** From this feature level on, the log records when a reference to a payload that is stored outside the broker has ended. */
export const RELEASES_LEVEL = 4;

/**
 * The run state of the job `o`. A parked job is delayed if it has a timer of its own, and sleeping if its journal has an open entry.
 * Otherwise it waits for an earlier run of its sequence.
 */
const STATE_OF_JOB = `CASE WHEN o.state = ${PARKED_JOB} THEN
    CASE WHEN (SELECT 1 FROM timer t WHERE t.key = o.key) = 1 THEN ${numberOf('DELAYED')}
      WHEN (SELECT min(e.state) FROM journal_entry e WHERE e.instance = o.instance AND e.job = o.key) = 0 THEN ${numberOf('SLEEPING')}
      ELSE ${numberOf('WAITING')} END
  WHEN o.deadline IS NOT NULL THEN ${numberOf('RUNNING')} WHEN o.state >= ${BACKING_OFF} THEN ${numberOf('RETRYING')}
  ELSE ${numberOf('WAITING')} END`;

const STOPPED = 'SELECT job FROM incident WHERE state = 0 AND job IS NOT NULL';

/** Gives a run state to the unfinished jobs. Jobs with an incident are included, because one with an uncaught error has an end time. */
const FILL_RUN_STATES = `UPDATE job AS o
  SET run_state = CASE WHEN o.key IN (${STOPPED}) THEN ${numberOf('FAILED')} ELSE ${STATE_OF_JOB} END,
    failing = CASE WHEN o.state % ${BACKING_OFF} = ${JOB_STATES.indexOf('FAILED')} THEN o.failures END
  WHERE o.run_state IS NULL AND o.key IN (SELECT key FROM job WHERE ended IS NULL UNION ALL ${STOPPED})`;

/** `marks`: the table `meta` before the upgrade. */
export function* completeOldHistory(dialect: Dialect, marks: ReadonlyMap<string, string>, sums: TimeSums, nowMs: number): Statements<void> {
  if (!marks.has(HAS_TIME_SUMS)) yield* sums.countEarlier(dialect, nowMs);
  // The old release did not record when references to stored payloads ended, so backups up to now may need any of those payloads.
  if (!marks.has(HAS_REFERENCES)) yield noteReleases(dialect, [ANY_OBJECT], nowMs, 'EXISTS (SELECT 1 FROM definition)');
  if (!marks.has(HAS_RUN_STATES)) yield change(FILL_RUN_STATES);
}
