/** An operator deploys a process, finds an instance that has stopped, repairs and finishes it, all by the page. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { deployedFiles, type Operator, startOperator } from './operator.ts';

let operator: Operator;

beforeAll(async () => {
  operator = await startOperator();
});
afterAll(() => operator.close());

test('a stopped order is found, repaired and finished', async () => {
  const page = await operator.open('/');
  const click = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
  const dialog = page.getByRole('dialog');

  await page.getByRole('heading', { name: 'No process is deployed yet.' }).waitFor();
  await page.locator('input[type=file]').setInputFiles(deployedFiles);
  await page.getByLabel('Your name').fill('Maria');
  await click('Deploy');
  await dialog.waitFor({ state: 'detached' });

  await page.getByRole('link', { name: 'Order', exact: true }).click();
  await click('Start an instance…');
  await page.getByLabel('Business id').fill('order-17');
  await page.getByLabel('Variables as JSON').fill('{"card": "41X1", "customer": {"id": 7, "name": "Ada"}}');
  await click('Start');
  await page.getByRole('heading', { name: 'order-17' }).waitFor();
  await page.getByText('No worker has taken the job charge-card yet.').waitFor();
  await operator.work('charge-card', 'the card number 41X1 is not valid');

  // The search is a key away, and its answer leads to the instance.
  await page.keyboard.press('/');
  await page.keyboard.type('order-17');
  await page.keyboard.press('Enter');
  await page.getByRole('row', { name: /order-17.*the card number 41X1 is not valid/ }).press('Enter');
  await page.getByText('Stopped at Charge card').waitFor();

  await page.getByRole('button', { name: 'Edit… card' }).click();
  await page.getByLabel('Value as JSON').fill('"4111"');
  await click('Save');
  await page.getByText('"4111"').waitFor();
  await click('Retry');
  expect((await operator.work('charge-card')).variables).toEqual({ card: '4111', customer: { id: 7, name: 'Ada' } });

  await page.getByText('Waits at Approve order').waitFor();
  await page.getByLabel('Approved').check();
  await click('Complete');
  await page.getByText('Field is required.').waitFor();
  await page.getByLabel('Note').fill('good customer');
  await page.getByRole('textbox', { name: 'Customer' }).fill('Eve');
  await click('Complete');
  await page.locator('.state.completed').waitFor();
  await page.getByText(/^Stopped from .*: the card number 41X1 is not valid$/).waitFor();
  await page.getByText('"good customer"').waitFor();
  // The form shows the name alone; the rest of the customer stays.
  await page.getByText('{"id":7,"name":"Eve"}').waitFor();

  const actions = page.locator('section', { has: page.getByRole('heading', { name: 'Latest actions' }) }).getByRole('row');
  await expect
    .poll(async () => (await actions.allInnerTexts()).map((line) => line.split('\t').slice(1, 3).join(' ')))
    .toEqual(['Who What', 'Maria completed a task', 'Maria retried', 'Maria changed variables', 'Maria started']);
  expect(operator.errors).toEqual([]);
});
