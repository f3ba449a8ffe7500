/** Projects what explains a failure: the stack trace of a job, and the conditions of a gateway. */
import type { RecordOf } from '../../../../core/protocol/record.ts';
import { HAS_CAUSES, remember } from '../meta.ts';
import { change, type Statement } from '../statements.ts';
import type { Tables } from './tables.ts';

/** The trace is stored with the job's failure count, and shown only while that matches. So a later failure need not delete it. */
export function noteStackTrace(tables: Tables, { key, value }: RecordOf<'JOB'>): void {
  if (value.stackTrace === '') return;
  note(tables, change('UPDATE job SET stack_trace = ?2, traced_failure = failures WHERE key = ?1', [key, value.stackTrace]));
  tables.addChecksum('job', 'stack_trace', key, value.stackTrace);
}

export function noteConditions(tables: Tables, { key, value }: RecordOf<'INCIDENT'>): void {
  if (value.conditions.length === 0) return;
  const conditions = JSON.stringify(value.conditions);
  note(tables, change('UPDATE incident SET conditions = ?2 WHERE key = ?1', [key, conditions]));
  tables.addChecksum('incident', 'conditions', key, conditions);
}

function note(tables: Tables, statement: Statement): void {
  tables.add(statement);
  tables.add(remember(HAS_CAUSES, 1));
}
