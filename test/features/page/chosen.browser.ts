/** A panel with buttons never goes on to another thing by itself: a second click would hit that one. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../cluster/until.ts';
import { findBarriers, type Operator, startOperator } from './operator.ts';

let operator: Operator;

beforeAll(async () => {
  operator = await startOperator();
  await operator.deploy();
  for (const error of ['connection refused', 'connection refused', 'service unavailable']) {
    await operator.send('POST', '/process-instances', { processDefinitionId: 'order' });
    await operator.work('charge-card', error);
  }
  // The page stays with the error that is most frequent when it opens, so the history must have them all by then.
  await until(async () => ((await operator.send('POST', '/incidents/search', {})) as { readonly items: unknown[] }).items.length === 3);
});
afterAll(() => operator.close());

test('an error without incidents stays chosen, and says that nothing is left', async () => {
  const page = await operator.open('/incidents');
  const retry = page.getByRole('button', { name: 'Retry all' });
  await page.getByRole('row', { name: /connection refused/ }).click();
  const address = page.url().slice(page.url().indexOf('/incidents'));
  await page
    .getByRole('navigation')
    .getByRole('link', { name: /^Incidents/ })
    .click();
  await page.getByRole('button', { name: 'Retry all 2' }).click();
  for (let number = 1; number <= 2; number++) await operator.work('charge-card');
  const panel = page.getByRole('complementary');
  await panel.getByText('No incidents with this error are left.').waitFor();
  await panel.getByText('connection refused').waitFor();
  expect(await retry.count()).toBe(0);
  expect(await findBarriers(page)).toEqual([]);

  // A link to it does not lead to another error either.
  const linked = await operator.open(address, { locale: 'zh-CN' });
  await linked.getByText('此错误已没有未解决的异常。').waitFor();

  await page.getByRole('link', { name: 'Element', exact: true }).click();
  await page.getByRole('button', { name: 'Retry all 1' }).waitFor();
});

test('the form of the next task does not take the place of one that is completed', async () => {
  const page = await operator.open('/tasks');
  await page.getByRole('heading', { name: '2 tasks are open' }).waitFor();
  await page.getByLabel('Note').fill('good customer');
  // What was typed outlasts the errors of a load balancer and of the broker.
  for (const [answer, notice] of [
    [{ status: 502, contentType: 'text/html', body: 'Bad Gateway' }, 'No connection to'],
    [{ status: 503, contentType: 'application/problem+json', json: { detail: 'the history starts' } }, 'the history starts'],
  ] as const) {
    await page.route('**/questions', (route) => route.fulfill(answer));
    await page.getByText(notice).waitFor();
    await page.unroute('**/questions');
  }
  await page.getByText('the history starts').waitFor({ state: 'detached' });
  expect(await page.getByLabel('Note').inputValue()).toBe('good customer');
  await page.getByRole('button', { name: 'Complete' }).click();
  await page.getByText('You completed Approve order.').waitFor();
  expect(await page.getByRole('button', { name: 'Complete' }).count()).toBe(0);
  await page.getByRole('row', { name: /Approve order/ }).click();
  await page.getByRole('button', { name: 'Complete' }).waitFor();
});

test('a form stays while a listener judges its completion, and says why it was denied', async () => {
  const listener = '<zeebe:taskListeners><zeebe:taskListener eventType="completing" type="judge"/></zeebe:taskListeners>';
  await operator.deploy((given) => given.replace('<zeebe:userTask/>', `$&${listener}`).replaceAll('"order"', '"judged"'));
  await operator.send('POST', '/process-instances', { processDefinitionId: 'judged' });
  await operator.work('charge-card');
  const page = await operator.open('/tasks?process=judged');
  await page.getByLabel('Note').fill('trust me');
  await page.getByRole('button', { name: 'Complete' }).click();
  const request = { type: 'judge', timeout: 60_000, maxJobsToActivate: 1, requestTimeout: 20_000 };
  const { jobs } = (await operator.send('POST', '/jobs/activation', request)) as { jobs: { jobKey: string }[] };
  await operator.send('POST', '/process-instances', { processDefinitionId: 'judged' });
  await operator.work('charge-card');
  await page.getByRole('heading', { name: '2 tasks are open' }).waitFor();
  await operator.send('POST', `/jobs/${jobs[0]?.jobKey}/completion`, {
    result: { type: 'userTask', denied: true, deniedReason: 'no receipt' },
  });
  await page.getByRole('alert').getByText('no receipt').waitFor();
  expect(await page.getByLabel('Note').inputValue()).toBe('trust me');
});
