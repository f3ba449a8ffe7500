/** Projects the attempt, the progress and the log of a job. */
import type { RecordOf } from '../../../../core/protocol/record.ts';
import { LOG_LEVELS } from '../../../../core/protocol/values/job-progress.ts';
import { JOB_LOG_LINES_MAX } from '../collections.ts';
import { change } from '../statements.ts';
import { checksumColumn, textChecksum } from '../text-checksums.ts';
import type { Projection } from './projection.ts';
import { type Tables, textOrNull } from './tables.ts';

const addLine = (column: string, value: string): string =>
  `INSERT INTO job_log (key, instance, definition, job, attempt, level, message, at${column})
  VALUES ((SELECT coalesce(max(key), 0) + 1 FROM job_log), ?, ?, ?, ?, ?, ?, ?${value})`;
const ADD_LINE = addLine('', '');
const ADD_CHECKED_LINE = addLine(`, ${checksumColumn('message')}`, ', ?');

const DELETE_OLDEST = `DELETE FROM job_log WHERE job = ?1
  AND key <= (SELECT key FROM job_log WHERE job = ?1 ORDER BY key DESC LIMIT 1 OFFSET ${JOB_LOG_LINES_MAX})`;

const SET_ATTEMPT = 'UPDATE job SET attempt = ?2 WHERE key = ?1';
const COUNTS = 'logged_lines = coalesce(logged_lines, 0) + ?2, dropped_lines = coalesce(dropped_lines, 0) + ?3, reported = ?4';
const COUNT_LINES = `UPDATE job SET ${COUNTS} WHERE key = ?1`;
const COUNT_WITH_PROGRESS = `UPDATE job SET ${COUNTS}, done = ?5, total = ?6, progress_message = ?7 WHERE key = ?1`;

export function noteAttempt(tables: Tables, { key, value: { attempt } }: RecordOf<'JOB'>): void {
  if (attempt > 1) tables.add(change(SET_ATTEMPT, [key, attempt]));
}

/** When a lease expires, the job counts its next attempt. If the late result is accepted, that attempt never begins, so undo the count. */
export function noteLateResult(tables: Tables, { key, timestampMs, value }: RecordOf<'JOB'>): void {
  const mayBeLate = value.lostLeases > 0 || (value.deadline >= 0 && value.deadline <= timestampMs);
  if (mayBeLate) tables.add(change(SET_ATTEMPT, [key, value.attempt > 1 ? value.attempt : null]));
}

export const jobProgress: Projection<'JOB_PROGRESS'> = {
  REPORTED(tables, { key, value, timestampMs }) {
    const { processInstanceKey, processDefinitionKey, attempt, lines } = value;
    const counts = [key, lines.length, value.droppedLines, timestampMs];
    const progress = [value.done, value.total === 0 ? null : value.total, textOrNull(value.message)];
    tables.add(value.hasProgress ? change(COUNT_WITH_PROGRESS, [...counts, ...progress]) : change(COUNT_LINES, counts));
    for (const { level, message, ageMs } of lines) {
      const row = [
        processInstanceKey,
        processDefinitionKey,
        key,
        attempt,
        LOG_LEVELS.indexOf(level),
        message,
        Math.max(0, timestampMs - ageMs),
      ];
      // Decided when the transaction is written, because a schema upgrade in it may add the checksum column.
      tables.addFor(() => [
        tables.variables.hasChecksums ? change(ADD_CHECKED_LINE, [...row, textChecksum(message)]) : change(ADD_LINE, row),
      ]);
    }
    if (lines.length > 0) tables.add(change(DELETE_OLDEST, [key]));
  },
};
