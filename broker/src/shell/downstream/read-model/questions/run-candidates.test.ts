/** A count or a list of few runs reads only those, however far apart they are. */
import { expect, onTestFinished, test } from 'vitest';
import { JOB_VERSION_TAG } from '../../../../core/protocol/job-definition.ts';
import { LEVELS } from '../../../../core/protocol/levels.ts';
import { prepareSchema } from '../schema.ts';
import { change } from '../statements.ts';
import { inOrder, planOf, testDatabase } from '../test-database.suite.ts';
import { PartitionQuestions } from './partition-questions.ts';
import type { Question } from './thread-messages.ts';

const databases = testDatabase();
const ROWS = [
  `INSERT INTO definition (key, name, tenant, version_tag) VALUES (1, 'mail', '<default>', '${JOB_VERSION_TAG}')`,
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
  const questions = new PartitionQuestions({ partitionId: 1, number: 1, deploymentPartition: 1 }, database.dialect);
  const filter = { ...own, tenantId: '<default>', nextKey: { $exists: false } };
  const search = { filter, sort: [{ field: 'startDate', order: 'DESC' }], skipsTotal: true };
  for (const question of [
    { kind: 'statistics', name: 'runs', about: { filter } },
    { kind: 'search', collection: 'runs', search },
  ]) {
    const steps = await database.read(planOf(questions.ask(question as Question, undefined)));
    expect(steps.join('\n')).toContain(`INDEX ${index}`);
    expect(steps.filter((step) => /^(SCAN|SEARCH) (x|instance)\b/.test(step) && !step.includes('(rowid=?)'))).toEqual([]);
  }
});
