/** Every view can be used by everybody: axe finds no barrier, in both languages and colour schemes. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findBarriers, type Operator, startOperator } from './operator.ts';
import { deployShipping, startShipping } from './shipping.ts';

let operator: Operator;
/** The path of each view, and what it shows when all of it is there. */
const views = new Map<string, readonly [path: string, lastPart: string]>([
  ['overview', ['/', '.djs-element']],
  ['processes', ['/processes', 'td']],
  ['instances', ['/instances', 'td']],
  ['no instances', ['/instances?find=nothing&state=completed', 'section a']],
  ['incidents', ['/incidents', 'aside']],
  ['tasks', ['/tasks', '.fjs-form-field']],
  ['jobs', ['/jobs', 'td']],
  ['brokers', ['/brokers', 'td']],
  ['nowhere', ['/nowhere', 'h1']],
]);

beforeAll(async () => {
  operator = await startOperator();
  const definition = await operator.deploy();
  for (const show of ['now', 'passes', 'duration'])
    views.set(`process, ${show}`, [`/processes/${definition}?show=${show}`, '.djs-element']);
  for (const [name, error] of [
    ['stopped', 'the card is not valid\n\tat Till.charge(Till.java:7)'],
    ['at a task', undefined],
  ] as const) {
    const started = await operator.send('POST', '/process-instances', {
      processDefinitionId: 'order',
      businessId: name,
      variables: { total: 12 },
    });
    await operator.work('charge-card', error);
    const path = `/instances/${(started as { readonly processInstanceKey: string }).processInstanceKey}`;
    views.set(`instance ${name}`, [path, error === undefined ? '.fjs-form-field' : '.djs-element']);
  }
  await deployShipping(operator);
  views.set('gateway and decision', [await startShipping(operator, { region: 'EU', kg: 40 }), '.beside:has(.conditions) .matched']);
});
afterAll(() => operator.close());

async function expectToFitPhone(page: Page, name: string): Promise<void> {
  const before = page.viewportSize() ?? expect.fail('no viewport');
  await page.setViewportSize({ width: 390, height: 844 });
  const hiddenPx = () =>
    page.locator('main, header nav').evaluateAll((all) => all.map(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth));
  await expect.poll(hiddenPx, { timeout: 20_000, message: name }).toEqual([0, 0]);
  await page.setViewportSize(before);
}

test.each([
  ['light', 'en-GB'],
  ['dark', 'en-GB'],
  ['light', 'zh-CN'],
  ['dark', 'zh-CN'],
] as const)('axe finds nothing, and each view fits a phone: %s, %s', async (colorScheme, locale) => {
  const page = await operator.open('/', { colorScheme, locale });
  const found: string[] = [];
  for (const [name, [path, lastPart]] of views) {
    await page.goto(new URL(path, page.url()).href);
    await page.locator(`main ${lastPart}`).first().waitFor({ state: 'attached' });
    for (const barrier of await findBarriers(page)) found.push(`${name}: ${barrier}`);
    if (colorScheme === 'light' && locale === 'en-GB') await expectToFitPhone(page, name);
  }
  // An open page would go on asking during the other tests.
  await page.close();
  expect(found).toEqual([]);
  expect(operator.errors).toEqual([]);
});

test.each(['light', 'dark'] as const)('the mark of bpmn-js is visible, as its licence asks: %s', async (colorScheme) => {
  const page = await operator.open('/', { colorScheme });
  const mark = page.locator('.bjs-powered-by');
  // Fails if something covers it.
  await mark.click({ trial: true });
  const plate = await mark.evaluate((element) => element.ownerDocument.defaultView?.getComputedStyle(element).backgroundColor);
  expect(plate).toBe('rgb(255, 255, 255)');
});
