/** Counts of the open jobs, of which the database has an index and no total. */
import { expect, test } from 'vitest';
import { JOB_STATES } from './collections.ts';
import { PartitionQueries } from './queries/partition-queries.ts';
import { prepareSchema } from './schema.ts';
import { put } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

test('open jobs are counted by type and process, whatever their states and retries', async () => {
  const database = await open();
  await database.transaction(prepareSchema(database.dialect));
  const define = (key: number, process: string) => put('definition', ['key'], { key, process, version: key, tenant: '<default>' });
  let key = 0;
  const job = (type: string, definition: number, state: (typeof JOB_STATES)[number], retries: number) => {
    const created = 1_000 + ++key;
    const ended = state === 'COMPLETED' ? created : null;
    return put('job', ['key'], { key, type, definition, state: JOB_STATES.indexOf(state), retries, created, updated: created, ended });
  };
  await database.transaction(
    inOrder(
      ...[define(1, 'order'), define(2, 'order'), define(3, 'refund')],
      job('pay', 1, 'COMPLETED', 3),
      job('pay', 1, 'FAILED', 0),
      job('pay', 1, 'FAILED', 2),
      job('pay', 2, 'CREATED', 3),
      job('pay', 2, 'CREATED', 3),
      job('pay', 3, 'FAILED', 0),
      job('mail', 3, 'TIMED_OUT', 1),
    ),
  );
  const queries = new PartitionQueries({ partitionId: 1, number: 1, deploymentPartition: 1 }, database.dialect);
  const ask = async (about: { readonly type?: string }) => {
    const { answer } = await database.read(queries.ask({ kind: 'statistics', name: 'jobs', about }, undefined));
    return new Set(answer as readonly unknown[]);
  };
  const group = (type: string, processDefinitionId: string, waiting: number, retrying: number, failed: number, oldestMs?: number) => ({
    ...{ type, processDefinitionId, tenantId: '<default>', waiting, retrying, failed, suspended: 0 },
    oldestCreationTime: oldestMs === undefined ? null : new Date(oldestMs).toISOString(),
  });
  const payments = [group('pay', 'order', 3, 1, 1, 1_003), group('pay', 'refund', 0, 0, 1)];
  expect(await ask({})).toEqual(new Set([...payments, group('mail', 'refund', 1, 0, 0, 1_007)]));
  expect(await ask({ type: 'pay' })).toEqual(new Set(payments));
  expect(await ask({ type: 'other' })).toEqual(new Set());
  await database.close();
});

test('a job with an open incident does not wait, although it has retries', async () => {
  const database = await open();
  await database.transaction(prepareSchema(database.dialect));
  const job = (key: number, state: (typeof JOB_STATES)[number], retries: number) =>
    put('job', ['key'], {
      key,
      type: 'pay',
      definition: 1,
      state: JOB_STATES.indexOf(state),
      retries,
      created: key,
      updated: key,
      ended: null,
    });
  const incident = (key: number, state: number) => put('incident', ['key'], { key: 100 + key, job: key, state });
  await database.transaction(
    inOrder(
      put('definition', ['key'], { key: 1, process: 'order', version: 1, tenant: '<default>' }),
      // It has lost its leases, is too large, has new retries, has none.
      ...[job(1, 'TIMED_OUT', 3), job(2, 'CREATED', 3), job(3, 'RETRIES_UPDATED', 1), job(4, 'FAILED', 0)],
      ...[1, 2, 3, 4].map((key) => incident(key, 0)),
      ...[job(5, 'TIMED_OUT', 3), incident(5, 1), job(6, 'CREATED', 3)],
    ),
  );
  const queries = new PartitionQueries({ partitionId: 1, number: 1, deploymentPartition: 1 }, database.dialect);
  for (const about of [{}, { type: 'pay', withLeases: true }]) {
    const { answer } = await database.read(queries.ask({ kind: 'statistics', name: 'jobs', about }, undefined));
    expect(answer).toMatchObject([{ waiting: 2, retrying: 0, failed: 4, suspended: 0, oldestCreationTime: new Date(5).toISOString() }]);
  }
  await database.close();
});
