/** The page lays out a model that has no diagram. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { order, support } from '../builder/order.ts';
import { type Operator, startOperator } from './operator.ts';

let operator: Operator;

beforeAll(async () => {
  operator = await startOperator();
});
afterAll(() => operator.close());

test('the process of an instance is drawn from a file with two processes and no diagram', async () => {
  const [first, second] = await Promise.all([support.toXml(), order.toXml()]);
  const content = (xml: string) => xml.slice(xml.indexOf('<bpmn:process'), xml.indexOf('<bpmndi:BPMNDiagram'));
  const others = content(first).replace(/(id|Ref|default)="/g, '$1="other-');
  const both = `${second.slice(0, second.indexOf('<bpmn:process'))}${others}${content(second)}</bpmn:definitions>`;
  await operator.deploy((given) => (given.startsWith('{') ? given : both.replace(/<bpmn:(incoming|outgoing)>.*/g, '')));
  const request = { processDefinitionId: 'order', variables: { total: 12 } };
  const { processInstanceKey } = (await operator.send('POST', '/process-instances', request)) as { processInstanceKey: string };
  const page = await operator.open(`/instances/${processInstanceKey}`);
  await page.locator('[data-container-id="charge"] .badge.here').waitFor();
  await page.locator('[data-element-id="pick"]').waitFor();
  expect(await page.locator('[data-element-id="other-work"]').count()).toBe(0);
  expect(operator.errors).toEqual([]);
});
