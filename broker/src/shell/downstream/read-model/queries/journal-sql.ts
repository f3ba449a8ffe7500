/**
 * Maps the fields of journal entries (the recorded steps, sleeps, waits and calls of a job's handler) to the history's SQL. An entry takes
 * its instance, element and tenant from its job. `cutEntrySource` has the entries whose value is stored truncated.
 */

export const journalSource = {
  from: 'job xj JOIN journal_entry x ON x.instance = xj.instance AND x.job = xj.key LEFT JOIN definition d ON d.key = xj.definition',
  key: 'x.key',
  tenant: 'd.tenant',
  columns: {
    entryKey: 'x.key',
    kind: 'x.kind',
    name: 'x.name',
    occurrence: 'x.occurrence',
    state: 'x.state',
    order: 'x.place',
    startTime: 'x.started',
    endTime: 'x.ended',
    value: 'x.value',
    isValueCut: 'x.is_cut = 1',
    failureType: 'x.failure_type',
    failureMessage: 'x.failure_message',
    failureCode: 'x.failure_code',
    target: 'x.target',
    correlationKey: 'x.correlation',
    dueDate: 'x.due',
    calledInstanceKey: 'x.called',
    jobKey: 'xj.key',
    elementInstanceKey: 'xj.element_instance',
    processInstanceKey: 'xj.instance',
    tenantId: 'd.tenant',
  },
};

export const cutEntrySource = {
  from: '(SELECT * FROM journal_entry WHERE is_cut = 1) x LEFT JOIN instance i ON i.key = x.instance LEFT JOIN definition d ON d.key = i.definition',
  key: 'x.key',
  tenant: 'd.tenant',
  columns: { entryKey: 'x.key', outline: 'x.outline', processInstanceKey: 'x.instance', tenantId: 'd.tenant' },
};
