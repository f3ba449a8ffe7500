/** A form changes only what a person has edited, and works on a phone. */
import type { BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { between, extended, file, tag } from '../../../broker/src/core/model/testing/bpmn-xml.ts';
import { type Operator, startOperator } from './operator.ts';

const PHONE = { viewport: { width: 390, height: 700 } };
let operator: Operator;

beforeAll(async () => {
  operator = await startOperator();
});
afterAll(() => operator.close());

const field = (type: string, key: string, more: object = {}): object => ({ type, key, label: key, ...more });
const complete = (page: Page): Promise<void> => page.getByRole('button', { name: 'Complete' }).click();

/** Opens the task of a new instance, whose variables are JSON. `result` resolves with the JSON of each at its end. */
async function openForm(components: readonly object[], variables: string, options: BrowserContextOptions = {}) {
  const task = tag('bpmn:userTask', { id: 'task' }, extended(tag('zeebe:userTask'), tag('zeebe:formDefinition', { formId: 'form' })));
  const files = new FormData();
  files.append('resources', new Blob([file(between('task', task))]), 'a.bpmn');
  files.append('resources', new Blob([JSON.stringify({ id: 'form', type: 'default', schemaVersion: 19, components })]), 'a.form');
  await operator.send('POST', '/deployments', files);
  const page = await operator.open('/tasks', options);
  onTestFinished(() => page.close());
  const body = `{"processDefinitionId":"process","variables":${variables}}`;
  const created = await fetch(new URL('/v2/process-instances', page.url()), { method: 'POST', body });
  const { processInstanceKey } = (await created.json()) as { readonly processInstanceKey: string };
  await page.getByRole('cell', { name: processInstanceKey }).click();
  await page.getByRole('complementary').getByRole('link', { name: processInstanceKey }).waitFor();
  await page.locator('.fjs-form').waitFor();
  const result = async (): Promise<object> => {
    await fetch(new URL(`/millrace/v1/process-instances/${processInstanceKey}/result?waitMs=20000`, page.url())).then((ended) =>
      ended.text(),
    );
    await page.getByRole('cell', { name: processInstanceKey }).waitFor({ state: 'detached' });
    const found = await operator.send('POST', '/variables/search', { filter: { processInstanceKey } });
    return Object.fromEntries((found as { items: { name: string; value: string }[] }).items.map(({ name, value }) => [name, value]));
  };
  return { page, processInstanceKey, result };
}

test('values that nobody has edited stay as they are, and typed numbers keep their digits', async () => {
  const stored = {
    invoice: '9007199254740993',
    hidden: '9007199254740995',
    rate: '1234.123456789012345678',
    size: '"XXL"',
    city: '"Atlantis"',
    day: '"2027-01-31T10:00:00Z"',
    zip: '1067',
    note: '"two\\nlines"',
    other: '"old"',
    customer: '{"share":0.10000000000000000001,"name":"Ada"}',
    lines: '[{"id":9007199254740997,"amount":1},{"id":9007199254740999,"amount":2,"rest":1.50}]',
    total: '0',
  };
  const components = [
    field('number', 'invoice', { readonly: true }),
    field('number', 'hidden', { conditional: { hide: '=true' } }),
    field('number', 'rate'),
    field('select', 'size', { values: [{ label: 'S', value: 'S' }] }),
    field('select', 'city', { valuesExpression: '=["Oslo"]' }),
    field('datetime', 'day', { subtype: 'date', dateLabel: 'day' }),
    ...['zip', 'note', 'other', 'customer.name'].map((key) => field('textfield', key)),
    {
      type: 'dynamiclist',
      path: 'lines',
      isRepeating: true,
      allowAddRemove: true,
      components: ['id', 'amount'].map((key) => field('number', key)),
    },
    field('expression', 'total', { expression: '=sum(lines.amount)', computeOn: 'change' }),
    field('number', 'typed'),
  ];
  const json = Object.entries(stored).map(([name, value]) => `"${name}":${value}`);
  const { page, processInstanceKey, result } = await openForm(components, `{${json.join()}}`);
  await operator.send('PUT', `/element-instances/${processInstanceKey}/variables`, { variables: { other: 'new' } });
  await page.getByLabel('customer.name').fill('Eve');
  await page.getByLabel('typed').fill('9007199254741001');
  await page.getByRole('button', { name: 'Remove list item 1' }).click();
  await page.getByLabel('amount').fill('5');
  await page.getByLabel('amount').blur();
  await complete(page);
  expect(await result()).toEqual({
    ...stored,
    other: '"new"',
    customer: '{"share":0.10000000000000000001,"name":"Eve"}',
    lines: '[{"id":9007199254740999,"amount":5,"rest":1.50}]',
    total: '5',
    typed: '9007199254741001',
  });
});

test('a file picker stores small files in its variable, refuses large ones, and keeps what the process has', async () => {
  const pickers = ['scan', 'receipts'].map((key) => field('filepicker', key, { multiple: true, validate: { required: true } }));
  const { page, result } = await openForm(pickers, '{"scan":[{"documentId":"7"}]}');
  const choose = (buffer: Buffer) => page.getByLabel('receipts').setInputFiles({ name: '$&.pdf', mimeType: 'application/pdf', buffer });
  await choose(Buffer.alloc(1_000_001));
  await complete(page);
  await page.getByText('Choose smaller files.').waitFor();
  await choose(Buffer.from([0, 255, 7]));
  await complete(page);
  const receipts = '[{"fileName":"$&.pdf","contentType":"application/pdf","size":3,"content":"AP8H"}]';
  expect(await result()).toEqual({ scan: '[{"documentId":"7"}]', receipts });
});

test('expressions, conditions and texts have the values that they have in a process', async () => {
  const expressions = {
    total: 'sum(prices)',
    middle: 'median([80, 90, 100])',
    none: 'number("") = null',
    free: 'list contains([date("2027-01-01")], date(day))',
    next: 'date(day) + duration("P1D")',
  };
  const components = [
    ...Object.entries(expressions).map(([key, text]) => field('expression', key, { expression: `=${text}`, computeOn: 'change' })),
    field('textfield', 'difference', { validate: { required: true }, conditional: { hide: '=sum(prices) = 0.3' } }),
    { type: 'text', text: 'It costs {{sum(prices)}}{{absent}}.' },
  ];
  const { page, result } = await openForm(components, '{"prices":[0.1,0.2],"day":"2027-01-01"}');
  await page.getByText('It costs 0.3.').waitFor();
  await complete(page);
  expect(await result()).toMatchObject({ total: '0.3', middle: '90', none: 'true', free: 'true', next: '"2027-01-02"' });
});

test('on a phone, the first wrong field and the calendar come on the screen', async () => {
  const others = Array.from({ length: 20 }, (_, at) => field('textfield', `line${at}`));
  const day = field('datetime', 'day', { subtype: 'date', dateLabel: 'day' });
  const group = (components: readonly object[]): object => ({ type: 'group', showOutline: true, components });
  const { page } = await openForm(
    [field('textfield', 'name', { validate: { required: true } }), group([group([day])]), ...others],
    '{}',
    PHONE,
  );
  const isOnScreen = async (selector: string): Promise<boolean> => {
    const { x = -1, y = -1, width = 0, height = 0 } = (await page.locator(selector).boundingBox()) ?? {};
    return x >= 0 && y >= 0 && x + width <= PHONE.viewport.width && y + height <= PHONE.viewport.height;
  };
  await complete(page);
  await expect.poll(() => isOnScreen('.fjs-form-field-error'), { timeout: 20_000 }).toBe(true);
  await page.getByRole('textbox', { name: 'day' }).click();
  await expect.poll(() => isOnScreen('.flatpickr-calendar.open'), { timeout: 20_000 }).toBe(true);
});

test('the task of a suspended instance says so before it is filled in', async () => {
  const { page, processInstanceKey } = await openForm([field('textfield', 'name')], '{}');
  await operator.send('POST', `/process-instances/${processInstanceKey}/suspension`, {});
  await page.getByText('Its instance is suspended.').waitFor();
  expect(await page.getByRole('button', { name: 'Complete' }).isDisabled()).toBe(true);
});
