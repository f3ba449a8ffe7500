/**
 * Counts the frames of the web page while a person moves a diagram of 300 elements, on which 10,000 instances
 * stand, and others come all the time.
 */
import { type Browser, chromium } from 'playwright-core';
import type { BrokerProcess } from '../../support/broker-process.ts';
import { caughtUp, Load } from './load.ts';

const ELEMENTS = 300;
const INSTANCES = 10_000;
/** Instances of one call. */
const BATCH = 1_000;
/** Tasks in one row of the diagram. */
const COLUMNS = 20;
/** Time between two new instances, ms. */
const NEW_EVERY_MS = 100;
/** How long the diagram is moved, ms. */
const MOVING_MS = 10_000;

const DEFINITIONS = `<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL"
  xmlns:bpmndi="http://www.omg.org/spec/BPMN/20100524/DI" xmlns:dc="http://www.omg.org/spec/DD/20100524/DC"
  xmlns:di="http://www.omg.org/spec/DD/20100524/DI" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
  id="definitions" targetNamespace="https://millrace.example/large">`;

const taskId = (index: number): string => `task-${index}`;
const place = (index: number): { readonly x: number; readonly y: number } => ({
  x: (index % COLUMNS) * 150,
  y: Math.floor(index / COLUMNS) * 120,
});

/** A process whose tasks follow one another, with its diagram. */
function largeProcess(): string {
  const tasks = Array.from({ length: ELEMENTS }, (_, index) => index);
  const flows = tasks.slice(1);
  const model = [
    '<bpmn:startEvent id="start" />',
    `<bpmn:sequenceFlow id="flow-0" sourceRef="start" targetRef="${taskId(0)}" />`,
    ...tasks.map((index) => {
      const type = `<bpmn:extensionElements><zeebe:taskDefinition type="large" /></bpmn:extensionElements>`;
      return `<bpmn:serviceTask id="${taskId(index)}" name="Step ${index}">${type}</bpmn:serviceTask>`;
    }),
    ...flows.map((index) => `<bpmn:sequenceFlow id="flow-${index}" sourceRef="${taskId(index - 1)}" targetRef="${taskId(index)}" />`),
  ];
  const shapes = [
    '<bpmndi:BPMNShape id="start-shape" bpmnElement="start"><dc:Bounds x="-100" y="22" width="36" height="36" /></bpmndi:BPMNShape>',
    ...tasks.map((index) => {
      const { x, y } = place(index);
      const bounds = `<dc:Bounds x="${x}" y="${y}" width="100" height="80" />`;
      return `<bpmndi:BPMNShape id="${taskId(index)}-shape" bpmnElement="${taskId(index)}">${bounds}</bpmndi:BPMNShape>`;
    }),
    ...flows.map((index) => {
      const points = [place(index - 1), place(index)].map(({ x, y }) => `<di:waypoint x="${x + 50}" y="${y + 40}" />`).join('');
      return `<bpmndi:BPMNEdge id="flow-${index}-edge" bpmnElement="flow-${index}">${points}</bpmndi:BPMNEdge>`;
    }),
  ];
  const process = `<bpmn:process id="large" name="Large" isExecutable="true">${model.join('')}</bpmn:process>`;
  const plane = `<bpmndi:BPMNPlane id="plane" bpmnElement="large">${shapes.join('')}</bpmndi:BPMNPlane>`;
  return `${DEFINITIONS}${process}<bpmndi:BPMNDiagram id="diagram">${plane}</bpmndi:BPMNDiagram></bpmn:definitions>`;
}

/** Runs in the page: notes the time between two frames until the answer is asked for, ms. */
const NOTE_FRAMES = `(() => {
  globalThis.frames = [];
  let last = performance.now();
  const note = (now) => {
    globalThis.frames.push(now - last);
    last = now;
    requestAnimationFrame(note);
  };
  requestAnimationFrame(note);
})()`;

/** Returns the time between two frames, for each frame, ms. */
export async function frameTimes(broker: BrokerProcess, address: string, executablePath: string): Promise<readonly number[]> {
  const load = await Load.open(broker, false);
  const { processes } = await load.client.deploy({ name: 'large.bpmn', content: largeProcess() });
  const startAt = (index: number) => ({ processId: 'large', startInstructions: [{ elementId: taskId(index % ELEMENTS) }] });
  let created = 0;
  for (; created < INSTANCES; created += BATCH)
    await load.client.createInstances(Array.from({ length: BATCH }, (_, index) => startAt(created + index)));
  await caughtUp(broker);
  const timer = setInterval(() => void load.client.createInstance(startAt(created++)).catch(() => undefined), NEW_EVERY_MS);
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
  try {
    return await moveDiagram(browser, `${address}processes/${processes[0]?.processDefinitionKey}`);
  } finally {
    clearInterval(timer);
    await browser.close();
    await load.close();
  }
}

async function moveDiagram(browser: Browser, address: string): Promise<readonly number[]> {
  const page = await browser.newPage();
  await page.goto(address);
  await page
    .locator('.badge')
    .nth(ELEMENTS - 1)
    .waitFor();
  const box = await page.locator('.diagram').boundingBox();
  if (box === null) throw new Error('Expected the page to show a diagram');
  const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.evaluate(NOTE_FRAMES);
  const endMs = performance.now() + MOVING_MS;
  for (let move = 0; performance.now() < endMs; move++) await page.mouse.move(x + 150 * Math.sin(move / 20), y + 50 * Math.cos(move / 20));
  return await page.evaluate<readonly number[]>('frames');
}
