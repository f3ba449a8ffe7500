/** A count or a list of few runs reads only those, however far apart they are. */
import { expect, onTestFinished, test } from 'vitest';
import { JOB_VERSION_TAG } from '../../../../core/protocol/job-definition.ts';
import { LEVELS } from '../../../../core/protocol/levels.ts';
import { prepareSchema } from '../schema.ts';
import { change } from '../statements.ts';
import { inOrder, planOf, testDatabase } from '../test-database.suite.ts';
import { PartitionQueries } from './partition-queries.ts';
import type { Query } from './thread-messages.ts';

const databases = testDatabase();
const DEFINITION = `INSERT INTO definition (key, name, tenant, version_tag) VALUES (1, 'mail', '<default>', '${JOB_VERSION_TAG}')`;
const ROWS = [
  DEFINITION,
  `INSERT INTO instance (key, definition, process, started, state, incidents) WITH RECURSIVE n (k) AS (SELECT 1 UNION ALL SELECT k + 1 FROM n
    WHERE k < 100) SELECT k, 1, 'job.mail', k, 0, 0 FROM n`,
  "INSERT INTO run (key, instance, queue) VALUES (1, 1, 'few'), (100, 100, 'few')",
  'INSERT INTO job (key, instance, deadline) VALUES (101, 1, 5), (200, 100, 5)',
];

test.each([
  [{ queue: 'few' }, 'run_queue'],
  [{ queue: 'few', isOpen: true, processDefinitionId: { $in: ['job.mail'] } }, 'run_queue'],
  [{ state: 'RUNNING', isOpen: true }, 'job_leased'],
])('the runs of %j are found by their keys', async (own, index) => {
  const database = await databases.open();
  onTestFinished(() => database.close());
  await database.transaction(prepareSchema(database.dialect, LEVELS.max));
  await database.transaction(inOrder(...ROWS.map((text) => change(text))));
  const queries = new PartitionQueries({ partitionId: 1, number: 1, deploymentPartition: 1 }, database.dialect);
  const filter = { ...own, tenantId: '<default>', nextKey: { $exists: false } };
  const search = { filter, sort: [{ field: 'startDate', order: 'DESC' }], skipsTotal: true };
  for (const query of [
    { kind: 'statistics', name: 'runs', about: { filter } },
    { kind: 'search', collection: 'runs', search },
  ]) {
    const steps = await database.read(planOf(queries.ask(query as Query, undefined)));
    expect(steps.join('\n')).toContain(`INDEX ${index}`);
    expect(steps.filter((step) => /^(SCAN|SEARCH) (x|instance)\b/.test(step) && !step.includes('(rowid=?)'))).toEqual([]);
  }
});

/** `ended` runs of the queue and the tag 'busy', two open ones of them, and `others` open ones without either. */
const busyRows = (ended: number, others: number): string[] => [
  DEFINITION,
  `INSERT INTO instance (key, definition, process, started, state, incidents, tags) WITH RECURSIVE n (k) AS (SELECT 1 UNION ALL SELECT k + 1
    FROM n WHERE k < ${ended + 2 + others}) SELECT k, 1, 'job.mail', k, k <= ${ended}, 0, CASE WHEN k <= ${ended + 2} THEN '["busy"]' END FROM n`,
  "INSERT INTO run (key, instance, queue) SELECT key, key, 'busy' FROM instance WHERE tags IS NOT NULL",
  "INSERT INTO run_tag SELECT 'busy', key FROM instance WHERE tags IS NOT NULL",
];

test.each([
  [{ queue: 'busy', state: 'WAITING' }],
  [{ queue: 'busy', isOpen: true }],
  [{ tags: ['busy'], state: { $in: ['WAITING', 'RUNNING'] } }],
])('the open runs of %j are searched among its runs or among all open ones, whichever are fewer', async (own) => {
  for (const [ended, others] of [
    [3_000, 10],
    [20_000, 3_000],
    [3_000, 20_000],
  ] as const) {
    const database = await databases.open();
    onTestFinished(() => database.close());
    await database.transaction(prepareSchema(database.dialect, LEVELS.max));
    await database.transaction(inOrder(...busyRows(ended, others).map((text) => change(text))));
    const queries = new PartitionQueries({ partitionId: 1, number: 1, deploymentPartition: 1 }, database.dialect);
    const filter = { ...own, tenantId: '<default>', nextKey: { $exists: false } };
    const count = { kind: 'statistics', name: 'runs', about: { filter } } as Query;
    const list = {
      kind: 'search',
      collection: 'runs',
      search: { filter, sort: [{ field: 'startDate', order: 'DESC' }] },
    } as unknown as Query;
    expect((await database.read(queries.ask(count, undefined))).answer).toMatchObject([{ state: 'WAITING', count: 2 }]);
    expect((await database.read(queries.ask(list, undefined))).answer).toMatchObject({ count: 2 });
    for (const query of [count, list]) {
      const steps = (await database.read(planOf(queries.ask(query, undefined)))).filter((step) => /^(SCAN|SEARCH) x\b/.test(step));
      expect(
        steps.every((step) => step.includes('INDEX instance_active')),
        steps.join('\n'),
      ).toBe(others < ended);
    }
  }
});
