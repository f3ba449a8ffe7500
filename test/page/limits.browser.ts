/** The page sets, changes and removes the limit of a job type. SCREENSHOTS=FOLDER saves a picture. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findBarriers, type Operator, startOperator } from './operator.ts';

let operator: Operator;
beforeAll(async () => {
  operator = await startOperator();
});
afterAll(() => operator.close());

test('a limit is set, shows its keys, and is changed and removed', async () => {
  const processDefinitionKey = await operator.deploy();
  const page = await operator.open('/limits');
  await page.getByRole('button', { name: 'Set a limit…' }).click();
  await page.getByLabel('Job type').fill('charge-card');
  await page.getByLabel('Most jobs at once').fill('2');
  await page.getByLabel('For each value').fill('customer');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('alert').getByText("write '=customer'").waitFor();
  await page.getByLabel('For each value').fill('=customer');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('button', { name: 'Change the limit…' }).click();
  await page.getByLabel('Most starts in a period').fill('100');
  await page.getByLabel('Most jobs at once').fill('0');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('alert').getByText('A limit is at least 1.').waitFor();
  await page.getByLabel('Most jobs at once').fill('2');
  await page.getByRole('combobox').selectOption('1m');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('cell', { name: '100/m' }).waitFor();
  const creation = { processDefinitionKey, variables: { customer: 'acme' } };
  const started = (await operator.send('POST', '/process-instances', creation)) as { readonly processInstanceKey: string };
  await page.goto(new URL(`/instances/${started.processInstanceKey}`, page.url()).href);
  await page.getByRole('link', { name: 'Its job type has a limit.' }).waitFor();
  expect(await findBarriers(page)).toEqual([]);
  // The overview lists only jobs that have waited for long.
  await page.clock.setSystemTime(Date.now() + 3_600_000);
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByText('Jobs of type charge-card wait for their limit or a worker').waitFor();
  await page.keyboard.type('gl');
  await page.getByRole('cell', { name: 'acme' }).waitFor();
  expect(await findBarriers(page)).toEqual([]);
  const folder = process.env['SCREENSHOTS'];
  if (folder !== undefined) await page.screenshot({ path: join(folder, 'limits.png') });
  await page.getByRole('button', { name: 'Remove…' }).click();
  await page.getByRole('button', { name: 'Remove', exact: true }).click();
  await page.getByText('No job type has a limit.').waitFor();
});
