/** The page lists workers and flags a misspelled job type, in both languages. SCREENSHOTS=FOLDER saves pictures. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findBarriers, type Operator, startOperator } from './operator.ts';

let operator: Operator;
beforeAll(async () => {
  operator = await startOperator();
});
afterAll(() => operator.close());

test('a type without a worker is flagged with the worker that has misspelled it, whose name stays text', async () => {
  const processDefinitionKey = await operator.deploy();
  await operator.send('POST', '/process-instances', { processDefinitionKey });
  const page = await operator.open('/workers');
  await page.getByText('No worker for charge-card: 1 job is queued.').waitFor();
  const worker = '<img src=x>';
  const poll = { type: 'charge_card', worker, timeout: 1_000, maxJobsToActivate: 3, requestTimeout: 600_000 };
  // It ends with the broker.
  void operator.send('POST', '/jobs/activation', poll).catch(() => undefined);
  await page.getByText(`Worker ${worker} asks for “charge_card”. Is that a misspelling?`).waitFor();
  await page.getByRole('row').filter({ hasText: 'REST poll' }).getByRole('cell', { name: '3', exact: true }).waitFor();
  expect(await findBarriers(page)).toEqual([]);
  const chinese = await operator.open('/workers', { locale: 'zh-CN' });
  await chinese.getByText('charge-card 没有 Worker：1 个作业在排队。').waitFor();
  const folder = process.env['SCREENSHOTS'];
  if (folder !== undefined) await chinese.screenshot({ path: join(folder, 'workers.png') });
});
