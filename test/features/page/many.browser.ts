/** Actions with many instances: each shows first what it will do, then how far it is. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Operator, startOperator } from './operator.ts';

const INSTANCES = 12;
let operator: Operator;

beforeAll(async () => {
  operator = await startOperator();
  await operator.deploy();
  for (let number = 1; number <= INSTANCES; number++)
    await operator.send('POST', '/process-instances', { processDefinitionId: 'order', businessId: `order-${number}` });
  for (let number = 1; number <= INSTANCES; number++) await operator.work('charge-card', 'the bank does not answer');
});
afterAll(() => operator.close());

/** The line that shows how far an action is. */
async function progressOf(page: Page, title: string, progress: string): Promise<void> {
  await page.locator('.run', { hasText: title }).getByText(progress).waitFor();
}

test('what needs a person is shown before the list of instances is there', async () => {
  const page = await operator.open('/jobs');
  let goOn = (): void => undefined;
  const held = new Promise<void>((resolve) => (goOn = resolve));
  await page.route('**/millrace/v1/questions', async (route) => {
    if (route.request().postData()?.includes('parentProcessInstanceKey') === true) await held;
    await route.continue();
  });
  await page.goto(new URL('/', page.url()).href);
  await page.getByRole('heading', { name: `${INSTANCES} incidents` }).waitFor();
  expect(await page.getByRole('heading', { name: 'Latest instances' }).count()).toBe(0);
  goOn();
  await page.getByRole('heading', { name: 'Latest instances' }).waitFor();
  expect(operator.errors).toEqual([]);
});

test('the first ones are tried before all others, and count when they have left the step', async () => {
  const page = await operator.open('/incidents');
  await page.getByRole('button', { name: 'Try 10 first' }).click();
  for (let number = 1; number <= 10; number++) await operator.work('charge-card', number === 10 ? 'the bank does not answer' : undefined);
  await progressOf(page, 'Retry 10 incidents: Charge card', '9 continued, 1 failed again');
  await page.getByRole('heading', { name: '3 incidents' }).waitFor();
  expect(operator.errors).toEqual([]);
});

test('instances migrate to a new version, where their element has another name', async () => {
  const latest = await operator.deploy((bpmn) => bpmn.replaceAll('"approve"', '"allow"').replace('Approve order', 'Allow order'));
  const page = await operator.open('/processes');
  await page.getByRole('link', { name: 'version 1' }).click();
  await page.getByRole('button', { name: 'Migrate…' }).click();
  await page.getByLabel('Approve order becomes').selectOption('Allow order');
  await page.getByRole('button', { name: 'Migrate', exact: true }).click();
  await progressOf(page, 'Migrate 12 instances', '12 migrated');
  await page.goto(new URL(`/processes/${latest}`, page.url()).href);
  await page.getByRole('row', { name: /Allow order 9 / }).waitFor();
  expect(operator.errors).toEqual([]);
});

test('all that match get a variable, and are moved on', async () => {
  const page = await operator.open('/instances?process=order&at=charge-card');
  await page.getByRole('button', { name: 'Set a variable…' }).click();
  await page.getByLabel('Name', { exact: true }).fill('bank');
  await page.getByLabel('Value as JSON').fill('"other"');
  await page.getByRole('button', { name: 'Set it in all 3' }).click();
  await progressOf(page, 'Set bank in 3 instances', '3 set');
  await page.getByRole('button', { name: 'Move…' }).click();
  await page.getByLabel(/^To/).selectOption('Allow order');
  await page.getByRole('button', { name: 'Move all 3' }).click();
  await progressOf(page, 'Move 3 instances', '3 moved');
  await page.goto(new URL('/instances?find=bank%3Dother&at=allow&process=order', page.url()).href);
  await page.getByRole('heading', { name: '3 instances' }).waitFor();
  expect(operator.errors).toEqual([]);
});

test('one instance is moved to the end, and all others are cancelled', async () => {
  const page = await operator.open('/instances');
  const path = await page.getByRole('link', { name: 'order-' }).first().getAttribute('href');
  // The dialog takes its targets from the diagram, so it must not open before that is there.
  let goOn = (): void => undefined;
  const held = new Promise<void>((resolve) => (goOn = resolve));
  await page.route('**/xml', (route) => held.then(() => route.continue()).catch(() => undefined));
  await page.goto(new URL(path ?? '', page.url()).href);
  expect(await page.getByRole('button', { name: 'Move…' }).isDisabled()).toBe(true);
  goOn();
  await page.getByRole('button', { name: 'Move…' }).click();
  await page.getByLabel(/^To/).selectOption('Done');
  await page.getByRole('button', { name: 'Move', exact: true }).click();
  await page.locator('.state.completed').waitFor();

  await page.goto(new URL('/instances?process=order', page.url()).href);
  await page.getByRole('button', { name: 'Cancel…' }).click();
  await page.getByRole('button', { name: 'Cancel 11 instances' }).click();
  await progressOf(page, 'Cancel 11 instances', '11 cancelled');
  await page.getByRole('link', { name: 'cancelled or failed 11' }).waitFor();
  expect(operator.errors).toEqual([]);
});
