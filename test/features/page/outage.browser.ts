/** What the page does while something else is down: a bank that workers need, a partition, or the broker itself. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Operator, startOperator } from './operator.ts';

let operator: Operator;

beforeAll(async () => {
  operator = await startOperator();
  await operator.deploy();
  for (const error of ['connection refused', 'service unavailable']) {
    await operator.send('POST', '/process-instances', { processDefinitionId: 'order' });
    await operator.work('charge-card', error);
  }
});
afterAll(() => operator.close());

test('actions are off until the broker answers again', async () => {
  const page = await operator.open('/incidents');
  const retry = page.getByRole('button', { name: 'Retry all 1' });
  const copy = page.getByRole('button', { name: 'Copy' });
  await retry.waitFor();
  expect(await retry.isEnabled()).toBe(true);
  await page.context().setOffline(true);
  await page.getByText('No connection to').waitFor();
  expect([await retry.isDisabled(), await copy.isEnabled()]).toEqual([true, true]);
  await page.context().setOffline(false);
  await page.getByText('No connection to').waitFor({ state: 'detached' });
  expect(await retry.isEnabled()).toBe(true);
});

test('a partition without a leader is named, although its broker runs', async () => {
  const page = await operator.open('/processes');
  await page.route('**/millrace/v1/cluster', async (route) => {
    const response = await route.fetch();
    const text = await response.text();
    // Only the second partition loses its leader.
    await route.fulfill({ response, body: text.replace(/("id":2,.*?"role":)"leader"/, '$1"follower"') });
  });
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByText('Partitions without a leader are unavailable: 2').waitFor();
  await page.getByRole('main').getByRole('link', { name: 'Brokers' }).click();
  await page.getByRole('heading', { name: 'Partitions without a leader are unavailable: 2' }).waitFor();
  await page.getByRole('row', { name: '1 Broker 0 leader healthy' }).waitFor();
  await page.getByRole('row', { name: '2 Broker 0 follower no leader' }).waitFor();
});

test('a cluster that is paused after a restore says what to do', async () => {
  const page = await operator.open('/processes');
  await page.route('**/millrace/v1/cluster', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).replaceAll('"role":"leader"', '"role":"leader","isPaused":true') });
  });
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('status').getByText('millrace admin resume').waitFor();
  await page.getByRole('main').getByRole('link', { name: 'Brokers' }).click();
  await page.getByRole('paragraph').getByText('The cluster is paused after a restore').waitFor();
});

test('errors of one outage are repaired together, whatever their texts', async () => {
  const page = await operator.open('/incidents');
  await page.getByRole('link', { name: 'Element', exact: true }).click();
  await page.getByRole('row', { name: /connection refused.*service unavailable/s }).waitFor();
  await page.getByText('millrace retry --process order --at charge-card').waitFor();
  await page.getByRole('button', { name: 'Retry all 2' }).click();
  for (let number = 1; number <= 2; number++) await operator.work('charge-card');
  await page.getByRole('heading', { name: 'There are no open incidents.' }).waitFor();
});

test('the form of a task is loaded as soon as the broker answers again', async () => {
  await operator.send('POST', '/process-instances', { processDefinitionId: 'order' });
  await operator.work('charge-card');
  const page = await operator.open('/');
  await page.route('**/form', (route) => route.abort());
  await page.getByRole('link', { name: 'Tasks' }).click();
  await page.getByRole('alert').getByText('the broker is not responding').waitFor();
  await page.unroute('**/form');
  await page.getByLabel('Approved').waitFor();
  expect(await page.getByText('the broker is not responding').count()).toBe(0);
});

test('an action that the broker refuses says why, also when its question is not open yet', async () => {
  const key = await operator.deploy((bpmn) => bpmn.replace('Charge card', 'Charge the card'));
  const page = await operator.open(`/processes/${key}`);
  await page.route('**/batch-operations', (route) => route.fulfill({ status: 403, json: { detail: 'only the night shift may do this' } }));
  await page.getByRole('button', { name: 'Migrate…' }).click();
  await page.getByRole('dialog').getByText('only the night shift may do this').waitFor();
});
