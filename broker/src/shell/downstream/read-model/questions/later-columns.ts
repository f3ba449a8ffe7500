/** Columns that a database below their feature level lacks. Questions name placeholders for them. */
import { LEGACY_STATE_OF_JOB, LEGACY_STATE_OF_RUN } from '../legacy-run-state.ts';
import { wholeValueSql } from '../long-values.ts';
import {
  HAS_CAUSES,
  HAS_FORMER_VALUES,
  HAS_JOB_PHASES,
  HAS_JOB_PROGRESS,
  HAS_JOURNALS,
  HAS_LONG_VALUES,
  HAS_MOVES,
  HAS_REFERENCES,
  HAS_RUN_STATES,
  HAS_RUNS,
} from '../meta.ts';
import { LACKS_WORKER, runStateNumber } from '../run-collection.ts';
import type { Statements } from '../statements.ts';

const NO_TEXT = 'CAST(NULL AS TEXT)';
const NO_NUMBER = 'CAST(NULL AS BIGINT)';

/** A table without rows that has these columns. */
function noRows(numbers: string, texts: string): string {
  return `(SELECT ${numbers.replace(/\w+/g, `${NO_NUMBER} AS $&`)}, ${texts.replace(/\w+/g, `${NO_TEXT} AS $&`)} WHERE FALSE)`;
}

/** Each placeholder with its mark in the table `meta`, and its SQL before and after that. */
const PLACEHOLDERS = [
  // These come first, because they name other placeholders.
  [':runState', HAS_RUN_STATES, LEGACY_STATE_OF_RUN, `o.run_state % ${LACKS_WORKER}`],
  [':lacksWorker', HAS_RUN_STATES, 'FALSE', `coalesce(o.run_state, 0) >= ${LACKS_WORKER}`],
  [':parkedRunState', HAS_RUN_STATES, LEGACY_STATE_OF_JOB, 'o.run_state'],
  [':retryDue', HAS_RUN_STATES, NO_NUMBER, `CASE WHEN j.run_state = ${runStateNumber('RETRYING')} THEN j.retry_due END`],
  [':stackTrace', HAS_CAUSES, NO_TEXT, 'x.stack_trace'],
  [':hasStackTrace', HAS_CAUSES, 'FALSE', 'traced_failure = failures'],
  [':conditions', HAS_CAUSES, NO_TEXT, 'x.conditions'],
  [':hasConditions', HAS_CAUSES, 'FALSE', 'conditions IS NOT NULL'],
  [':movedTo', HAS_MOVES, NO_TEXT, 'x.moved_to'],
  [':movedFrom', HAS_MOVES, NO_TEXT, 'x.moved_from'],
  [':enqueued', HAS_RUN_STATES, 'x.started', 'coalesce(x.enqueued, x.started)'],
  [':formerValues', HAS_FORMER_VALUES, NO_TEXT, 'x.former'],
  [':attempt', HAS_JOB_PROGRESS, 'CAST(1 AS BIGINT)', 'coalesce(x.attempt, 1)'],
  [
    ':reportedJobs',
    HAS_JOB_PROGRESS,
    noRows('key, instance, definition, reported, done, total, logged_lines, dropped_lines', 'progress_message'),
    '(SELECT * FROM job WHERE reported IS NOT NULL)',
  ],
  [':jobLog', HAS_JOB_PROGRESS, noRows('key, instance, definition, job, attempt, level, at', 'message'), 'job_log'],
  [
    ':journalEntries',
    HAS_JOURNALS,
    noRows(
      'key, instance, job, kind, occurrence, state, place, started, ended, is_cut, due, called',
      'name, value, failure_type, failure_message, failure_code, target, correlation',
    ),
    'journal_entry',
  ],
  [':cutEntries', HAS_JOURNALS, noRows('key, instance', 'outline'), '(SELECT * FROM journal_entry WHERE is_cut = 1)'],
  [':outline', HAS_REFERENCES, NO_TEXT, 'x.outline'],
  [':objectReleases', HAS_REFERENCES, `(SELECT ${NO_NUMBER} AS key, ${NO_NUMBER} AS at WHERE FALSE)`, 'object_release'],
  [':runRows', HAS_RUNS, noRows('key, definition, error_hash, ended, failed, superseded', 'options, retried_as, queue'), 'run'],
  ['j.:runAttempt', HAS_JOB_PROGRESS, NO_NUMBER, 'j.attempt'],
  [':touched', HAS_JOB_PHASES, NO_NUMBER, 'x.touched'],
  [
    ':jobPhases',
    HAS_JOB_PHASES,
    noRows('key, instance, job, phase, attempt, started, ended, outcome, due', 'worker, error_message'),
    'job_phase',
  ],
  // Only on a bare column does this function leave the text unread.
  ['octet_length(x.:value)', HAS_LONG_VALUES, 'octet_length(x.value)', wholeValueSql('x', (column) => `octet_length(${column})`)],
  ['x.:value', HAS_LONG_VALUES, 'x.value', wholeValueSql('x')],
  ['v.:value', HAS_LONG_VALUES, 'v.value', wholeValueSql('v')],
] as const;

/** Runs the statements of a question with the placeholders filled in. `marks`: the table `meta`. */
export function* withLaterColumns<T>(statements: Statements<T>, marks: ReadonlyMap<string, string>): Statements<T> {
  const fill = (sql: string): string =>
    PLACEHOLDERS.reduce((text, [name, mark, without, column]) => text.replaceAll(name, marks.has(mark) ? column : without), sql);
  let next = statements.next([]);
  while (next.done !== true) next = statements.next(yield { ...next.value, text: fill(next.value.text) });
  return next.value;
}
