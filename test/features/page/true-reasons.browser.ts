/** The page offers only what works, and says the true reason, also across versions of a process. */
import { silentLogger, worker } from '@millrace/worker';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Operator, startOperator } from './operator.ts';
import { deployShipping, startShipping } from './shipping.ts';

let operator: Operator;

/** A step with a variable of its own, and then a wait for a message. Saved as ISO-8859-1. */
async function deployRepair(version: string, message = 'arrived'): Promise<void> {
  const xml = `<?xml version="1.0" encoding="ISO-8859-1"?><!-- ${version} -->
  <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="x">
  <process id="repair" name="Server repair" isExecutable="true"><startEvent id="s"/>
  <serviceTask id="check" name="Prüfung"><extensionElements><zeebe:taskDefinition type="check"/>
  <zeebe:ioMapping><zeebe:input source="=1" target="local"/></zeebe:ioMapping></extensionElements></serviceTask><receiveTask id="w" messageRef="m"/>
  <sequenceFlow id="f" sourceRef="s" targetRef="check"/><sequenceFlow id="g" sourceRef="check" targetRef="w"/></process>
  <message id="m" name="${message}"><extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements></message></definitions>`;
  const form = new FormData();
  form.append('resources', new Blob([Buffer.from(xml, 'latin1')]), 'repair.bpmn');
  await operator.send('POST', '/deployments', form);
}

beforeAll(async () => {
  operator = await startOperator();
});
afterAll(() => operator.close());

test('a migrated instance waits for its message, and the variable of a finished step cannot be edited', async () => {
  await deployRepair('one');
  const created = await operator.send('POST', '/process-instances', { processDefinitionId: 'repair', variables: { id: '7' } });
  const { processInstanceKey } = created as { readonly processInstanceKey: string };
  await operator.work('check');
  await deployRepair('two');
  const page = await operator.open(`/instances/${processInstanceKey}`);
  await page.getByRole('button', { name: 'Publish it…' }).waitFor();
  await page.getByRole('button', { name: 'Migrate…' }).click();
  await page.getByRole('option', { name: 'Server repair (repair) v2' }).waitFor({ state: 'attached' });
  await page.getByLabel('w becomes').waitFor();
  await page.getByRole('button', { name: 'Migrate', exact: true }).click();
  await page.getByRole('link', { name: /v2/ }).waitFor();
  await page.reload();
  await page.getByRole('button', { name: 'Publish it…' }).waitFor();
  await page.getByText('only in Prüfung').waitFor();
  expect(await page.getByRole('button', { name: /^Edit…/ }).count()).toBe(1);

  await deployRepair('renamed', 'delivered');
  await page.getByRole('button', { name: 'Migrate…' }).click();
  await page.getByRole('option', { name: 'Server repair (repair) v3' }).waitFor({ state: 'attached' });
  await page.getByRole('option', { name: 'w, but still waits for arrived' }).waitFor({ state: 'attached' });
  expect(await page.getByLabel('w becomes').inputValue()).toBe('');
});

test('one outage in two versions is one row, and stays when the session ends', async () => {
  for (const version of ['three', 'four']) {
    await deployRepair(version);
    await operator.send('POST', '/process-instances', { processDefinitionId: 'repair' });
    await operator.work('check', 'the rack is locked');
  }
  const page = await operator.open('/incidents');
  await page.getByRole('button', { name: 'Retry all 2' }).waitFor();
  await page.getByRole('heading', { name: 'Prüfung, repair' }).waitFor();
  await page.route('**/millrace/v1/questions', (route) => route.fulfill({ status: 401 }));
  await page.getByRole('link', { name: 'Sign in again' }).waitFor();
  expect(await page.getByRole('row', { name: /the rack is locked/ }).count()).toBe(1);
});

test('a gateway shows the values of its incident, and the decision its table; times name their zone', async () => {
  await deployShipping(operator);
  const page = await operator.open(await startShipping(operator, { region: '<b>EU</b>', kg: 2 }), { timezoneId: 'Asia/Kolkata' });
  await page.getByText(/^Stopped at Carrier\? since .* UTC\+5:30 /).waitFor();
  await page.getByText('No rule matched').waitFor();
  await page.getByRole('row', { name: 'Inputs "<b>EU</b>" 2' }).waitFor();
  await page.getByRole('row', { name: '2 "EU" > 30 "freight"' }).waitFor();
  await page.getByRole('button', { name: 'Edit… carrier' }).click();
  await page.getByLabel('Value as JSON').fill('"post"');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('row', { name: /^carrier "post"/ }).waitFor();
  await page.getByRole('row', { name: 'Send parcel carrier = "post" carrier = null false' }).waitFor();
  await page.getByRole('row', { name: /^Collected .* pickup is not set false/ }).waitFor();

  await page.goto(new URL(await startShipping(operator, { region: 'EU', kg: 40 }), page.url()).href);
  await page.getByRole('row', { name: '2 ✓ matched "EU" > 30 "freight"' }).waitFor();
  const task = page.locator('[data-element-id="send"] .djs-visual > rect');
  await expect.poll(async () => (await task.boundingBox())?.width, { timeout: 20_000 }).toBeGreaterThan(100);
});

test('the stack trace of a handler is at its instance, its job and its error', async () => {
  await deployShipping(operator);
  const path = await startShipping(operator, { region: 'EU', kg: 2 });
  const printLabel = (): never => {
    throw new Error('no paper', { cause: new Error('tray 2') });
  };
  const running = worker({ address: operator.gatewayAddress, log: silentLogger }).task('send', printLabel).run();
  onTestFinished(async () => void (await running.drain({ deadline: '2s' })));
  const page = await operator.open(path);
  const traces = page.getByText(/at .*printLabel.*Caused by: Error: tray 2/s);
  await traces.waitFor();
  await page.getByRole('button', { name: /^Jobs/ }).click();
  await traces.nth(1).waitFor({ state: 'attached' });
  await page.getByRole('link', { name: /^Incidents/ }).click();
  await page.getByRole('row', { name: /no paper/ }).click();
  await page.getByRole('complementary').locator(traces).waitFor();
});
