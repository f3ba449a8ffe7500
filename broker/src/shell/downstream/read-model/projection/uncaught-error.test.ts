/** A job whose error nobody catches, as the history shows it: workers get it again once its incident is resolved. */
import { expect, test } from 'vitest';
import { NO_CATCH_EVENT_FOUND } from '../../../../core/engine/state/appliers/job.ts';
import type { RecordOf } from '../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { JOB_STATES } from '../collections.ts';
import { ReadModelWriter } from '../read-model-writer.ts';
import { query, type SqlRow, type Statements } from '../statements.ts';
import { testDatabase } from '../test-database.suite.ts';
import { incidents } from './instances.ts';
import { jobs } from './jobs.ts';
import { Tables } from './tables.ts';

const { open } = testDatabase();
const JOB = 10;
const place = { processInstanceKey: 5, elementInstanceKey: 7 };
const job = { key: JOB, timestampMs: 1, value: valueTypes.JOB.codec.complete({ ...place, elementId: 'pay' }) } as RecordOf<'JOB'>;

function incident(key: number): RecordOf<'INCIDENT'> {
  const draft = { ...place, jobKey: JOB, errorType: 'UNHANDLED_ERROR_EVENT', elementId: NO_CATCH_EVENT_FOUND } as const;
  return { key, timestampMs: 1, operationReference: -1, value: valueTypes.INCIDENT.codec.complete(draft) } as RecordOf<'INCIDENT'>;
}

function* rowsOfJobs(): Statements<readonly SqlRow[]> {
  return yield query('SELECT state, ended FROM job');
}

test.each([
  ['is open again', false, 'CREATED'],
  ['stays as it is when it fails again in the same transaction', true, 'ERROR_THROWN'],
])('%s', async (_case, failsAgain, state) => {
  const database = await open();
  const writer = await ReadModelWriter.open(database, 1);
  const tables = new Tables(1);
  jobs.CREATED?.(tables, job);
  jobs.ERROR_THROWN?.(tables, job);
  incidents.CREATED?.(tables, incident(11));
  incidents.RESOLVED?.(tables, incident(11));
  if (failsAgain) {
    jobs.ERROR_THROWN?.(tables, job);
    incidents.CREATED?.(tables, incident(12));
  }
  await database.transaction(tables.write(database.dialect));
  const found = await database.read(rowsOfJobs());
  expect(found.map((row) => [JOB_STATES[Number(row['state'])], row['ended'] === null])).toEqual([[state, !failsAgain]]);
  await writer?.close();
});

test.each([
  ['fails', 'FAILED', true],
  ['throws an error that is caught', 'ERROR_THROWN', false],
] as const)('a job that %s in the transaction that resolves its incident keeps that state', async (_case, intent, isOpen) => {
  const database = await open();
  const writer = await ReadModelWriter.open(database, 1);
  const tables = new Tables(1);
  jobs.CREATED?.(tables, job);
  jobs.ERROR_THROWN?.(tables, job);
  incidents.CREATED?.(tables, incident(11));
  await database.transaction(tables.write(database.dialect));
  incidents.RESOLVED?.(tables, incident(11));
  jobs[intent]?.(tables, job);
  await database.transaction(tables.write(database.dialect));
  const found = await database.read(rowsOfJobs());
  expect(found.map((row) => [JOB_STATES[Number(row['state'])], row['ended'] === null])).toEqual([[intent, isOpen]]);
  await writer?.close();
});
