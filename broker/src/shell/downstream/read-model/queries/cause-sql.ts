/**
 * Maps the fields of two collections of the history to SQL: the stack traces of failed jobs, and the conditions of gateways with an
 * incident. Both are columns of other tables.
 */

function rowsOf(table: string, condition: string): { from: string; key: string; tenant: string } {
  return {
    from: `(SELECT * FROM ${table} WHERE ${condition}) x LEFT JOIN definition d ON d.key = x.definition`,
    key: 'x.key',
    tenant: 'd.tenant',
  };
}

const place = { processInstanceKey: 'x.instance', tenantId: 'd.tenant' };

export const causeSources = {
  stackTraces: { ...rowsOf('job', 'traced_failure = failures'), columns: { jobKey: 'x.key', stackTrace: 'x.stack_trace', ...place } },
  gatewayConditions: {
    ...rowsOf('incident', 'conditions IS NOT NULL'),
    columns: { incidentKey: 'x.key', conditions: 'x.conditions', ...place },
  },
};
