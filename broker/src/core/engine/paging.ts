/** Finds what records need of the process instances that are paged out. */
import type { AnyRecord } from '../protocol/record.ts';
import type { MissingRows } from './state/residency.ts';
import type { State } from './state/state.ts';

/** Returns the keys by which these records name paged-out instances; undefined without any. */
export function missingRowsOf({ residency, elements, jobs, userTasks }: State, records: readonly AnyRecord[]): MissingRows | undefined {
  if (!residency.isUsed) return undefined;
  const keys = new Set<number>();
  const add = (key: number): void => {
    if (residency.isUnknown(key) && [jobs, elements, userTasks].every(({ table }) => !table.has(key))) keys.add(key);
  };
  for (const record of records) {
    if (record.valueType === 'JOB' || record.valueType === 'JOURNAL' || record.valueType === 'USER_TASK') add(record.key);
    else if (record.valueType === 'JOB_BATCH') for (const key of record.value.jobKeys) add(key);
    else if (record.valueType === 'PROCESS_INSTANCE' && record.intent === 'CANCEL') add(record.key);
    else if ('processInstanceKey' in record.value && typeof record.value.processInstanceKey === 'number')
      add(record.value.processInstanceKey);
  }
  return keys.size === 0 ? undefined : { keys: [...keys], queues: [] };
}
