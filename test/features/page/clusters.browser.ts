/** The page of a proxy: it shows and changes the clusters, and says on each view when one is missing. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Broker } from '../../../broker/src/app/broker.ts';
import { expectChartsLikeSearch } from '../cluster/chart-totals.ts';
import { Fleet } from '../cluster/fleet.ts';
import { inProcess } from '../cluster/in-process.ts';
import { findBarriers, type Operator, startOperator } from './operator.ts';

let fleet: Fleet<Broker>;
let operator: Operator;

beforeAll(async () => {
  fleet = await Fleet.start(inProcess(), 2);
  const { gatewayAddress, restAddress } = fleet.proxy;
  operator = await startOperator({ gatewayAddress, restAddress, stop: () => fleet.stop() });
  await operator.deploy();
  for (const broker of fleet.brokers)
    await fetch(`http://${broker.restAddress}/v2/process-instances`, { method: 'POST', body: '{"processDefinitionId":"order"}' });
});
afterAll(() => operator.close());

test('an instance moves there and back, and its pages lead to each other', async () => {
  const page = await operator.open('/clusters');
  await page
    .getByRole('row', { name: /^Cluster 0/ })
    .getByRole('button', { name: 'Move instances…' })
    .click();
  await page.getByRole('dialog').getByLabel('Target').selectOption('Cluster 1');
  await page.getByRole('button', { name: 'Count them' }).click();
  await page.getByRole('dialog', { name: 'Move 1 instance out of cluster 0' }).getByRole('button', { name: 'Move them' }).click();
  await page.getByRole('region', { name: 'Batch operations' }).getByText('1 moved').waitFor();
  await page.getByRole('link', { name: 'Instances', exact: true }).click();
  await page.getByRole('row', { name: /moved/ }).getByRole('link').first().click();
  for (const hasText of ['continues as', 'Its earlier history']) await page.locator('p', { hasText }).getByRole('link').click();
  await page.getByText('continues as').waitFor();
  expect(await findBarriers(page)).toEqual([]);

  const back = { type: 'MOVE_PROCESS_INSTANCE', instances: { movedFromKey: { $exists: true } }, plan: { sourceClusterId: 1 } };
  await fetch(`http://${fleet.proxy.restAddress}/millrace/v1/batch-operations`, { method: 'POST', body: JSON.stringify(back) });
  await page.getByRole('link', { name: 'Instances', exact: true }).click();
  await page.getByRole('link', { name: 'moved 2' }).waitFor();

  await expectChartsLikeSearch(fleet.proxy, 2);
  await page.goto(new URL('/jobs?type=charge-card', page.url()).href);
  const figures = async (): Promise<string[]> => (await page.locator('.chart dd').allInnerTexts()).slice(0, 4);
  // Created, completed, failed and open: a move creates no job.
  await expect.poll(figures, { timeout: 20_000 }).toEqual(['2', '0', '0', '2']);
});

test('a cluster is drained, then goes down, and is declared lost', async () => {
  const page = await operator.open('/');
  await page.getByRole('link', { name: 'Clusters' }).click();
  await page.getByRole('heading', { name: 'All 2 clusters are up' }).waitFor();
  const row = page.getByRole('row', { name: /^Cluster 1/ });
  await row.getByRole('button', { name: 'Drain…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Drain' }).click();
  await page.getByRole('row', { name: /^Cluster 1 .* draining healthy .* 0% .* 1 instance/ }).waitFor();
  expect(await findBarriers(page)).toEqual([]);

  await fleet.brokers[1]?.stop();
  await page.getByRole('link', { name: 'Instances', exact: true }).click();
  await page.getByRole('status').getByText('Cluster 1 cannot be asked').waitFor();
  await expect.poll(() => page.getByRole('row', { name: /Charge card/ }).count(), { timeout: 20_000 }).toBe(1);
  await page.getByRole('status').getByRole('link', { name: 'Clusters' }).click();
  await row.getByRole('button', { name: 'Lost…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Accept this' }).click();
  await page.getByRole('status').getByText('Cluster 1 is declared lost').waitFor();
  expect(operator.errors).toEqual([]);
});
