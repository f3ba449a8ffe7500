/** Replicas of different builds must put incidents into the same groups. */
import { expect, test } from 'vitest';
import { journalHistory } from './journal-history.suite.ts';
import { textHash } from './text-hash.ts';

const start = journalHistory();

test('the hash of an incident is that of its pattern', async () => {
  const { cluster, ask } = await start();
  cluster.ask('PROCESS_INSTANCE_CREATION', 'CREATE', -1, { bpmnProcessId: 'process' });
  cluster.ask('JOB', 'FAIL', cluster.take('work'), { retries: 0, errorMessage: '550 no mailbox ada@example.com' });
  expect(await ask({ kind: 'statistics', name: 'errors', about: {} })).toMatchObject([{ errorHashCode: textHash('# no mailbox #') }]);
});
