/** Tests that replicas of different builds put incidents into the same groups. */
import { expect, test } from 'vitest';
import { journalHistory } from './journal-history.suite.ts';
import { UPGRADES } from './schema.ts';
import { textHash } from './text-hash.ts';

const start = journalHistory();

test.each([
  [3, '# no mailbox ada@example.com'],
  [4, '# no mailbox #'],
])('at feature level %i, the hash of an incident is that of "%s"', async (level, pattern) => {
  const { cluster, ask } = await start({ upgrades: UPGRADES.filter((upgrade) => upgrade.level <= level) });
  cluster.ask('PROCESS_INSTANCE_CREATION', 'CREATE', -1, { bpmnProcessId: 'process' });
  cluster.ask('JOB', 'FAIL', cluster.take('work'), { retries: 0, errorMessage: '550 no mailbox ada@example.com' });
  expect(await ask({ kind: 'statistics', name: 'errors', about: {} })).toMatchObject([{ errorHashCode: textHash(pattern) }]);
});
