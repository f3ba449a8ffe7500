/** Which diagram the page draws, and the path in it. */
import { defineProcess } from '@millrace/bpmn';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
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
  await page.close();
  expect(operator.errors).toEqual([]);
});

const race = defineProcess('race', {}, (flow) =>
  flow
    .eventBasedGateway('first', (events) => events.timer('soon', { duration: '1ms' }).timer('late', { duration: '1d' }))
    .scriptTask('book', { expression: '1', resultVariable: 'booked' })
    .onCompensate('undo', (undo) => undo.scriptTask('unbook', { expression: '0', resultVariable: 'booked' }))
    .compensate('back')
    .serviceTask('work'),
);

async function openRace(xml: string): Promise<Page> {
  await operator.deploy((given) => (given.startsWith('{') ? given : xml));
  const started = (await operator.send('POST', '/process-instances', { processDefinitionId: 'race' })) as { processInstanceKey: string };
  const page = await operator.open(`/instances/${started.processInstanceKey}`);
  onTestFinished(() => page.close());
  await page.locator('[data-container-id="work"] .badge.here').waitFor();
  return page;
}

/** Runs in the browser, whose types this program does not know. */
function styleOf(element: unknown, name: string): string | undefined {
  return (globalThis as unknown as { getComputedStyle(of: unknown): Record<string, string> }).getComputedStyle(element)[name];
}

const flowTo = (xml: string, target: string) => new RegExp(`<bpmn:sequenceFlow id="([^"]+)"[^>]*targetRef="${target}"`).exec(xml)?.[1];

test("the path leads out of an event-based gateway, over a modeler's colours, in the second diagram of a file", async () => {
  const [other, own] = await Promise.all([support.toXml(), race.toXml()]);
  const parts = (xml: string) => xml.split(/(?=<bpmn:process|<bpmndi:BPMNDiagram|<\/bpmn:definitions)/);
  const [head, otherProcess, otherDiagram] = parts(other.replace(/(id|Ref|default|bpmnElement)="|<bpmn:(incoming|outgoing)>/g, '$&other-'));
  const colour =
    'xmlns:color="http://www.omg.org/spec/BPMN/non-normative/color/1.0" color:border-color="#aa0000" color:background-color="#00aa00"';
  const [, ownProcess, ownDiagram, end] = parts(own.replace(/<bpmndi:BPMN(Edge|Shape)/g, `$& ${colour}`));
  const page = await openRace([head, otherProcess, ownProcess, otherDiagram, ownDiagram, end].join(''));
  const lineTo = (target: string) => page.locator(`[data-element-id="${flowTo(own, target)}"] .djs-visual > path`);
  const link = await page.getByRole('link', { name: 'race v1' }).evaluate(styleOf, 'color');
  expect([await lineTo('soon').evaluate(styleOf, 'stroke'), await lineTo('late').evaluate(styleOf, 'stroke')]).toEqual([
    link,
    'rgb(170, 0, 0)',
  ]);
  expect(await page.locator('.taken[data-element-id="undo-to-unbook"]').count()).toBe(1);
  const fill = () => page.locator('[data-element-id="book"] .djs-visual > rect').evaluate(styleOf, 'fill');
  expect(await fill()).toBe('rgb(0, 170, 0)');
  await page.getByRole('link', { name: 'race v1' }).click();
  await page.getByRole('link', { name: 'Frequency' }).click();
  await expect.poll(fill, { timeout: 20_000 }).not.toBe('rgb(0, 170, 0)');
});

test('a diagram that lacks a flow is replaced', async () => {
  const xml = await race.toXml();
  const hidden = flowTo(xml, 'late');
  const page = await openRace(xml.replace(new RegExp(`<bpmndi:BPMNEdge id="${hidden}_di".*?</bpmndi:BPMNEdge>`, 's'), ''));
  expect(await page.locator(`[data-element-id="${hidden}"]`).count()).toBe(1);
});
