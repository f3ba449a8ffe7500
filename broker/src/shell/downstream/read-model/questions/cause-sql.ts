/** Where stack traces and the conditions of gateways are. `later-columns.ts` fills in the placeholders. */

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
