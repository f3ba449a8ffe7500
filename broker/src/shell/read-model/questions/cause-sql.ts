/** Where stack traces and the conditions of gateways are. A database below feature level 2 has no columns for them. */
import type { Statements } from '../statements.ts';

/** Placeholders with their SQL: before the first cause was noted, and from then on. */
const PLACEHOLDERS = [
  [':stackTrace', 'CAST(NULL AS TEXT)', 'x.stack_trace'],
  [':hasStackTrace', 'FALSE', 'traced_failure = failures'],
  [':conditions', 'CAST(NULL AS TEXT)', 'x.conditions'],
  [':hasConditions', 'FALSE', 'conditions IS NOT NULL'],
] as const;

/** Runs the statements of a question with the placeholders filled in. */
export function* withCauses<T>(statements: Statements<T>, hasColumns: boolean): Statements<T> {
  const fill = (sql: string): string =>
    PLACEHOLDERS.reduce((text, [name, without, column]) => text.replaceAll(name, hasColumns ? column : without), sql);
  let next = statements.next([]);
  while (next.done !== true) next = statements.next(yield { ...next.value, text: fill(next.value.text) });
  return next.value;
}

function rowsOf(table: string, condition: string): { from: string; key: string; tenant: string } {
  return {
    from: `(SELECT * FROM ${table} WHERE ${condition}) x LEFT JOIN definition d ON d.key = x.definition`,
    key: 'x.key',
    tenant: 'd.tenant',
  };
}

const place = { processInstanceKey: 'x.instance', tenantId: 'd.tenant' };

export const causeSources = {
  stackTraces: { ...rowsOf('job', ':hasStackTrace'), columns: { jobKey: 'x.key', stackTrace: ':stackTrace', ...place } },
  gatewayConditions: { ...rowsOf('incident', ':hasConditions'), columns: { incidentKey: 'x.key', conditions: ':conditions', ...place } },
};
