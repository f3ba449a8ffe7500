/** An action on runs applies to what its dialog showed, and the views tell what has become of a run. */
import { type Client, createClient } from '@millrace/client';
import { silentLogger, worker } from '@millrace/worker';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Operator, startOperator } from './operator.ts';

const WAIT = { timeout: 60_000, interval: 200 };
const ONCE = { attempts: 1 };
let operator: Operator;
let client: Client;

beforeAll(async () => {
  operator = await startOperator();
  client = createClient({ address: operator.gatewayAddress, env: {} });
});
afterAll(async () => {
  await client.close();
  await operator.close();
});

const counts = (job: string) => expect.poll(() => client.runs.count({ job }), WAIT);
const click = (page: Page, name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
const confirm = (page: Page): Promise<void> => page.locator('dialog [type=submit]').click();

async function open(path: string): Promise<Page> {
  const page = await operator.open(path);
  onTestFinished(() => page.close());
  return page;
}

/** Serves a job type. It fails while `error` is set, or with the `error` of its input. */
function serve(type: string): { error: string | undefined; successes: number } {
  const service: ReturnType<typeof serve> = { error: 'the bank is down', successes: 0 };
  const running = worker({ client, log: silentLogger })
    .task<{ error?: string }>(type, ({ variables: { error = service.error } }) => {
      if (error !== undefined) throw new Error(error);
      service.successes++;
    })
    .run();
  onTestFinished(async () => void (await running.drain()));
  return service;
}

test.each(['Retry', 'Dismiss'])('%s is refused if somebody else has retried the run meanwhile', async (word) => {
  const service = serve(word);
  const { key } = await client.enqueue(word, {}, ONCE);
  await counts(word).toMatchObject({ failed: 1 });
  const page = await open(`/runs/${key}`);
  await click(page, `${word}…`);
  await page.getByRole('dialog').waitFor();
  service.error = undefined;
  await client.runs.retry(key);
  await counts(word).toMatchObject({ completed: 1 });
  await confirm(page);
  await page.getByRole('alert').getByText('The run has changed meanwhile').waitFor();
  await click(page, 'Close');
  // The open page follows the run to its new key.
  await page.getByRole('button', { name: 'Run again…' }).waitFor();
  expect(await page.locator('main').innerText()).not.toContain('It has ended as failed');
  await page.getByRole('link', { name: key, exact: true }).first().click();
  await page.getByText('It has ended as failed').waitFor();
  expect([service.successes, await client.runs.count({ job: word })]).toMatchObject([1, { completed: 1 }]);
});

test('a superseded run is skipped with its reason, and the latest actions show no inner step of a retry', async () => {
  const service = serve('pay');
  for (const id of ['pay-1', 'pay-2']) await client.enqueue('pay', {}, { ...ONCE, id });
  await counts('pay').toMatchObject({ failed: 2 });
  service.error = undefined;
  await client.result((await client.enqueue('pay', {}, { id: 'pay-1' })).key);
  const page = await open('/runs?type=pay&state=failed');
  await page.getByRole('link', { name: 'pay-2' }).click();
  await click(page, 'Retry…');
  await page.getByLabel('Your name').fill('Maria');
  await confirm(page);
  await page.getByRole('button', { name: 'Run again…' }).waitFor();
  await page.getByRole('link', { name: 'Overview' }).click();
  await page
    .getByRole('row', { name: /Maria retried/ })
    .first()
    .waitFor();
  const lines = await page.getByRole('row', { name: /Maria/ }).allInnerTexts();
  expect(new Set(lines.map((line) => line.replace(/^.*Maria\s+/s, '')))).toEqual(
    new Set(['retried\tpay-2\taccepted', 'enqueued\tpay-2\taccepted']),
  );
  await page.goto(new URL('/runs?type=pay&state=failed', page.url()).href);
  await click(page, 'Retry…');
  await confirm(page);
  await page.getByText(/Skipped: 1\. They are superseded.*Dismiss/).waitFor();
  expect(service.successes).toBe(2);
});

test('a queue is emptied of the runs that were counted, and a lost answer makes the count a lower bound', async () => {
  for (const _ of [1, 2, 3]) await client.enqueue('print', {});
  await counts('print').toMatchObject({ waiting: 3 });
  const page = await open('/runs?type=print');
  await click(page, 'Empty the queue…');
  await page.getByText('all that match: 3 runs').waitFor();
  await client.enqueue('print', {});
  await counts('print').toMatchObject({ waiting: 4 });
  await page.route('**/runs/batch/cancellation', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await confirm(page);
  await click(page, 'Resume');
  await page.getByText('Done: at least 0 runs.').waitFor();
  await counts('print').toMatchObject({ waiting: 1, canceled: 3 });
});

test('other errors are those without a row', async () => {
  serve('scan');
  // A sequence keeps them in one partition, which tells ten errors apart.
  const options = { ...ONCE, sequence: 'tray-7', onExhausted: 'fail' } as const;
  for (const letter of 'ghijklmnopqr') await client.enqueue('scan', { error: `jam ${letter}` }, options);
  await counts('scan').toMatchObject({ failed: 12 });
  const page = await open('/runs?type=scan&state=failed');
  await page.getByRole('row', { name: 'Other errors scan 2' }).click();
  await page.getByRole('heading', { name: '2 runs', exact: true }).waitFor();
  await click(page, 'Dismiss…');
  await confirm(page);
  await counts('scan').toMatchObject({ failed: 10 });
  await page.getByRole('link', { name: 'Instances', exact: true }).click();
  await page.getByRole('link', { name: 'Sequence tray-7' }).first().waitFor();
});

test('the search opens the run with exactly an id, finds a tag, and says what it cannot find', async () => {
  await client.enqueue('find', { customer: { name: 'Ada' } }, { id: 'z-7', tags: ['gold'] });
  await Promise.all(Array.from({ length: 60 }, (_, at) => client.enqueue('find', {}, { id: `z-7${at}` })));
  await counts('find').toMatchObject({ waiting: 61 });
  const page = await open('/jobs');
  const find = async (text: string): Promise<void> => {
    await page.getByRole('searchbox', { name: 'Search' }).fill(text);
    await page.keyboard.press('Enter');
  };
  await find('z-7');
  await page.getByRole('heading', { name: 'z-7', exact: true }).waitFor();
  await find('gold');
  await page.getByRole('heading', { name: '1 run', exact: true }).waitFor();
  await find('customer.name=Ada');
  await page.getByText('It finds no field inside a variable.').waitFor();
});

test('a limited queue is shown as a queue', async () => {
  const page = await open('/limits');
  const body = JSON.stringify({ type: 'millrace:queue:library', concurrency: 2 });
  expect((await fetch(new URL('/millrace/v1/job-limits', page.url()), { method: 'PUT', body })).status).toBe(204);
  await page.reload();
  await page.getByRole('link', { name: 'Queue library' }).click();
  await page.getByRole('heading', { name: 'Queue library' }).waitFor();
  expect(await page.locator('main').innerText()).not.toMatch(/millrace:queue|Enqueue/);
  await click(page, 'Change the limit…');
  await page.getByLabel('For each value').fill('=(');
  await confirm(page);
  expect(await page.getByRole('alert').innerText()).toMatch(/^Expected/);
});

test('the overview names a schedule that a failure has paused, and a backfill is counted first', async () => {
  const service = serve('ledger');
  await client.schedules.set({ id: 'nightly', job: 'ledger', cron: '0 0 1 1 *', timeZone: 'UTC', pauseOnFailure: true, ...ONCE });
  await client.schedules.run('nightly');
  await counts('ledger').toMatchObject({ failed: 1 });
  service.error = undefined;
  await client.runs.retryAll({ job: 'ledger' });
  await counts('ledger').toMatchObject({ completed: 1 });
  const page = await open('/');
  await page.getByRole('heading', { name: /1 schedule is paused by a failure/ }).waitFor();
  await page.getByRole('link', { name: 'The schedule nightly starts nothing' }).click();
  await click(page, 'Backfill…');
  await page.getByLabel('First time').fill('2020-06-01T00:00');
  await page.getByLabel('Last time').fill('2023-06-01T00:00');
  await page.getByText('This starts up to 3 runs.').waitFor();
});
