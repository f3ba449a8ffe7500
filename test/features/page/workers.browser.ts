/** The page lists workers, flags a misspelled job type, and links to their traces. SCREENSHOTS=FOLDER saves pictures. */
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

test('an instance links to its trace, if it has a valid one that was sampled', async () => {
  const processDefinitionKey = await operator.deploy();
  const open = async (traceparent: string) => {
    const created = await operator.send('POST', '/process-instances', { processDefinitionKey, variables: { _trace: { traceparent } } });
    const page = await operator.open(`/instances/${(created as { readonly processInstanceKey: string }).processInstanceKey}`);
    await page.getByText('_trace', { exact: true }).first().waitFor();
    return page;
  };
  const id = '0af7651916cd43dd8448eb211c80319c';
  const invalid = await open('00-../../elsewhere-b7ad6b7169203331-01');
  const unsampled = await open(`00-${id}-b7ad6b7169203331-00`);
  const traced = await open(`00-${id}-b7ad6b7169203331-01`);
  const link = { name: 'Open trace' };
  expect(await traced.getByRole('link', link).getAttribute('href')).toBe(`http://127.0.0.1:1/trace/${id}?again=${id}`);
  expect(await findBarriers(traced)).toEqual([]);
  await unsampled.getByText('Trace not sampled').waitFor();
  expect([await invalid.getByRole('link', link).count(), await unsampled.getByRole('link', link).count()]).toEqual([0, 0]);
  const folder = process.env['SCREENSHOTS'];
  if (folder !== undefined) await traced.screenshot({ path: join(folder, 'trace-link.png') });
});
