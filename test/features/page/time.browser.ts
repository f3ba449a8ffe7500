/** "What failed last night?": the charts, the time that is chosen in them, and the lists that it limits. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findBarriers, type Operator, startOperator, startOwnBroker } from './operator.ts';

const HOUR_MS = 3_600_000;
const POLL = { timeout: 20_000 };
/** The clock of a broker only moves forward. The page follows it, although the browser's is a day behind. */
const nowMs = Date.now() + 24 * HOUR_MS;
let operator: Operator;
let definition: string;

beforeAll(async () => {
  operator = await startOperator(await startOwnBroker({ clock: 'controlled' }));
  definition = await operator.deploy();
  for (const [businessId, hoursAgo] of [
    ['night-1', 18],
    ['night-2', 18],
    ['ZGF5/w==', 4],
  ] as const) {
    await operator.send('PUT', '/clock', { timestamp: nowMs - hoursAgo * HOUR_MS });
    await operator.send('POST', '/process-instances', { processDefinitionId: 'order', businessId, variables: { total: 12 } });
    await operator.work('charge-card', 'the bank does not answer');
  }
  await operator.send('PUT', '/clock', { timestamp: nowMs });
});
afterAll(() => operator.close());

const figuresOf = (page: Page) => () => page.locator('.chart').first().locator('dd').allInnerTexts();

test('a drag over a chart lists what happened then, and a retry stays within that time', async () => {
  const page = await operator.open('/');
  await expect.poll(figuresOf(page), POLL).toEqual(['3', '0', '3', '0']);
  await page.locator('.chart canvas').first().waitFor();
  const area = page.getByRole('slider', { name: 'Instances' });
  await area.hover();
  const { x = 0, y = 0, width = 0 } = (await area.boundingBox()) ?? {};
  await page.mouse.move(x + 0.1 * width, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + 0.5 * width, y + 20);
  await page.mouse.up();
  const raised = page.getByRole('heading', { name: 'Incidents raised in this time: 2' });
  await raised.waitFor();
  await page.mouse.move(0, 0);
  await page.reload();
  await page.getByRole('heading', { name: 'Instances started in this time: 2' }).waitFor();
  await expect.poll(figuresOf(page), POLL).toEqual(['2', '0', '2', '0']);
  await page.getByRole('link', { name: '6 h', exact: true }).click();
  await page.getByText('The charts count').waitFor();
  await page.getByRole('link', { name: '24 h', exact: true }).click();
  await page.getByText('The charts count').waitFor({ state: 'detached' });
  await page.getByText('Show as a table').click();
  await page.getByRole('region', { name: 'Figures of the charts' }).waitFor();
  expect(await findBarriers(page)).toEqual([]);

  await raised.getByRole('link').click();
  await page.getByRole('button', { name: 'Retry all 2' }).click();
  let brokerMs = nowMs;
  const resolved = async (): Promise<number> => {
    // A batch operation is paced by the clock.
    await operator.send('PUT', '/clock', { timestamp: (brokerMs += 1_000) });
    return await page.getByRole('heading', { name: 'Raised in this time and resolved since: 2' }).count();
  };
  await expect.poll(resolved, { ...POLL, interval: 500 }).toBe(1);
  expect(await findBarriers(page)).toEqual([]);
  await page.getByRole('link', { name: 'Clear', exact: true }).click();
  await page.getByRole('heading', { name: '1 incident', exact: true }).waitFor();
  await page.close();
  expect(operator.errors).toEqual([]);
});

test('the keys choose a time in the charts of a process, and the list of instances takes it', async () => {
  const page = await operator.open(`/processes/${definition}?range=6h`);
  await expect.poll(figuresOf(page), POLL).toEqual(['1', '0', '1', '0']);
  const area = page.getByRole('slider', { name: 'Instances', exact: true });
  await area.press('Shift+Home');
  await expect.poll(() => area.getAttribute('aria-valuetext'), POLL).toContain('Started 1, Completed 0, Incidents 1');
  await area.press('Enter');
  await page.getByRole('heading', { name: 'Instances started in this time: 1' }).getByRole('link').click();
  await page.getByRole('heading', { name: '1 instance', exact: true }).waitFor();
  await page.getByRole('combobox', { name: 'Started' }).selectOption('24h');
  await page.getByRole('heading', { name: '3 instances', exact: true }).waitFor();
  // An id may look like a search for a variable.
  await page.goto(new URL('/instances?find=ZGF5%2Fw%3D%3D', page.url()).href);
  await page.getByRole('heading', { name: '1 instance', exact: true }).waitFor();
  await page.close();
  expect(operator.errors).toEqual([]);
});
