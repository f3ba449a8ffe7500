/**
 * The table `run_tag`: an index of the column `tags` of runs. It only names candidates, and a search still compares the column. So a
 * superfluous entry changes no answer, but a missing one does.
 */
import { JOB_VERSION_TAG } from '../../../core/protocol/job-definition.ts';
import { type Dialect, isAmong } from './dialect.ts';
import { HAS_RUNS, readNumber } from './meta.ts';
import { damageError } from './sqlite-texts.ts';
import { change, query, type Statements } from './statements.ts';

function entries({ items }: Dialect): string {
  return `SELECT m.value, x.key FROM instance x CROSS JOIN ${items('x.tags')}
    WHERE x.tags IS NOT NULL AND (SELECT d.version_tag FROM definition d WHERE d.key = x.definition) = '${JOB_VERSION_TAG}'`;
}

/** Enters the runs among these instances, or all runs. Their rows and their definitions must have been written. */
export function* indexRunTags(dialect: Dialect, keys?: readonly number[]): Statements<void> {
  const [condition, parameters] = keys === undefined ? ['TRUE', []] : [isAmong(dialect, 'x.key'), [JSON.stringify(keys)]];
  yield change(`INSERT INTO run_tag (tag, instance) ${entries(dialect)} AND ${condition} ON CONFLICT DO NOTHING`, parameters);
}

/** Throws SQLITE_CORRUPT if a search for a tag would miss a run. */
export function* checkRunTags(dialect: Dialect): Statements<void> {
  if ((yield* readNumber(HAS_RUNS)) === undefined) return;
  const missing = yield query(
    `${entries(dialect)} AND NOT EXISTS (SELECT 1 FROM run_tag t WHERE t.tag = m.value AND t.instance = x.key) LIMIT 1`,
  );
  if (missing.length > 0) throw damageError('the index of tags has lost a run');
}
