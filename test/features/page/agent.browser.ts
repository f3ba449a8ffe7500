/** The page shows the conversation of the example's agent while it goes on. SCREENSHOT=FILE saves a picture. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { silentLogger } from '@millrace/worker';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { resources, startDiagnosis } from '../../../examples/ai-agent/diagnosis.mjs';
import { script } from '../../../examples/ai-agent/script.mjs';
import { findBarriers, type Operator, startOperator } from './operator.ts';

let operator: Operator;
beforeAll(async () => {
  operator = await startOperator();
  const form = new FormData();
  for (const path of resources) form.append('resources', new Blob([readFileSync(path)]), basename(path));
  await operator.send('POST', '/deployments', form);
});
afterAll(() => operator.close());

async function open(variables: object) {
  const started = await operator.send('POST', '/process-instances', { processDefinitionId: 'agent-diagnosis', variables });
  return await operator.open(`/instances/${(started as { readonly processInstanceKey: string }).processInstanceKey}`);
}

test('turns, calls with arguments and results, and tokens', async () => {
  const running = startDiagnosis(script, { address: operator.gatewayAddress, log: silentLogger });
  onTestFinished(async () => void (await running.drain({ deadline: '2s' })));
  const page = await open({ server: 'db-02' });
  const conversation = page.locator('.conversation');
  await conversation.getByText('Waits for the result').waitFor();
  await page.getByText('Order 1 × HD-4000 for db-02?').waitFor();
  await page.getByLabel('Approved', { exact: true }).check();
  await page.getByRole('button', { name: 'Complete', exact: true }).click();
  await conversation.getByText('"ordered":true').waitFor();
  const calls = await conversation.locator('.call').allInnerTexts();
  expect(calls[0]).toMatch(/read-log {"server":"db-02"}\s+Result .*I\/O error/s);
  expect(calls[2]).toMatch(/"quantity":10}\s+Error .*10 is greater than 4/s);
  expect(await conversation.locator('h2').innerText()).toMatch(/Diagnose the fault.*Model calls: 4, tool calls: 4 · [\d,]+ tokens in/);
  expect(
    await conversation
      .locator('li')
      .getByText(/tokens in/)
      .count(),
  ).toBe(4);
  expect([...(await findBarriers(page)), ...operator.errors]).toEqual([]);
  if (process.env['SCREENSHOT']) {
    await page.setViewportSize({ width: 1360, height: 1000 });
    await page.screenshot({ path: process.env['SCREENSHOT'] });
  }
});

test('text stays text, a long variable is read whole, and a broken variable breaks nothing', async () => {
  const text = '<img src=x onerror=alert(1)>';
  const calls = [null, { id: 1, name: {}, arguments: [] }];
  const messages = [
    'x'.repeat(9_000),
    null,
    { role: 'assistant', content: [{ type: 'text', text }, 3], toolCalls: calls, tokenUsage: null },
  ];
  const page = await open({ agentContext: { conversation: { messages }, metrics: 'none' } });
  await page.locator('.conversation').getByText(text).waitFor();
  await page.getByRole('button', { name: 'Edit… agentContext' }).click();
  expect(await page.getByLabel('Value as JSON').inputValue()).toContain(text);
  expect(operator.errors).toEqual([]);
});

test('a long conversation is shown with its parts in order, and a refusal with its reason', async () => {
  const said = (role: string, text: string) => ({ role, content: [{ type: 'text', text }] });
  const messages = [said('user', 'Asked'), { ...said('assistant', 'Third'), failure: 'refusal' }];
  const page = await open({
    agentContext: { conversation: { messages, parts: { count: 2, repeated: 1 } } },
    agentContext2: [said('assistant', 'Second')],
    agentContext1: [said('user', 'Asked'), said('assistant', 'First')],
  });
  await page.getByText('The provider ended this reply: refusal').waitFor();
  expect(await page.locator('.conversation .said > span').allInnerTexts()).toEqual(['Asked', 'First', 'Second', 'Third']);
});
