/** Computes one message for a group of similar incidents: numbers and ids that differ within the group become #, and the others stay. */
import { commonMessage, errorPattern } from '../../../../core/protocol/error-pattern.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { QueryProblem } from '../queries.ts';
import { query, type Sql, type SqlRow, type Statements } from '../statements.ts';
import { sources } from './columns.ts';
import type { Condition } from './grouped-counts.ts';

/** Searches for one answer. The largest groups come first, and the others get a # for every number. */
const SEARCHES_MAX = 16;
/** SQLite refuses long patterns. */
const MESSAGE_LENGTH_MAX = 2_000;

function hasUnprovenPart(common: string): boolean {
  const rest = common.includes('#') ? common.slice(common.indexOf('#')) : '';
  return errorPattern(rest) !== rest;
}

/**
 * Returns the common message of each group. A group has its `lowest` and `highest` message, which prove only what stands before
 * their first difference. For a number behind it, the group is searched for a message without it.
 */
export function* commonMessages(groups: readonly SqlRow[], found: Sql, condition: Condition): Statements<string[]> {
  const messages: string[] = [];
  let searches = 0;
  for (const { definition = null, element = null, type = null, hash = null, lowest, highest, count } of groups) {
    let common = commonMessage(String(lowest), String(highest));
    while (Number(count) > 2 && hasUnprovenPart(common) && lowest !== highest) {
      const like = yield* condition('incidents', { errorMessage: { $like: common.replace(/[*?\\]/g, '\\$&').replaceAll('#', '*') } });
      if (searches++ >= SEARCHES_MAX || common.length > MESSAGE_LENGTH_MAX || isProblem<QueryProblem>(like)) {
        common = errorPattern(common);
        break;
      }
      const sql = `SELECT x.message FROM ${sources.incidents.from} WHERE x.state = 0 AND ${found.text}
        AND x.definition = ? AND x.element = ? AND x.type = ? AND x.hash = ? AND NOT (${like.text}) LIMIT 1`;
      const [other] = yield query(sql, [...found.parameters, definition, element, type, hash, ...like.parameters]);
      if (other === undefined) break;
      common = commonMessage(common, String(other['message']));
    }
    messages.push(common);
  }
  return messages;
}
