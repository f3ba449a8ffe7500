/** `show` and `instances` find the job or incident that holds an instance up, in whatever element it is. */
import { expect, test, vi } from 'vitest';
import { run } from '../program.ts';
import { startTestBroker } from './test-broker.suite.ts';

const { broker, client } = await startTestBroker();

async function millrace(...argv: string[]): Promise<string> {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  try {
    await run([...argv, '--address', broker.gatewayAddress]);
    return write.mock.calls.map(([part]) => String(part)).join('');
  } finally {
    write.mockRestore();
  }
}

const extended = (xml: string): string => `<extensionElements>${xml}</extensionElements>`;
const job = extended('<zeebe:taskDefinition type="JOB" />');
const listener = extended('<zeebe:executionListeners><zeebe:executionListener eventType="start" type="JOB" /></zeebe:executionListeners>');
const taskListener = '<zeebe:taskListeners><zeebe:taskListener eventType="creating" type="JOB" /></zeebe:taskListeners>';
const tool = `<adHocSubProcess id="x">${extended('<zeebe:adHoc activeElementsCollection="=[&quot;tool&quot;]" />')}
  <serviceTask id="tool">${job}</serviceTask></adHocSubProcess>`;

/** Starts a process in which the start event leads to `x`. Its id is also the business id and the type of its job. */
async function start(id: string, elements: string): Promise<void> {
  const content = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
    <process id="${id}" isExecutable="true">${elements.replaceAll('JOB', id)}
    <startEvent id="start" /><sequenceFlow id="f" sourceRef="start" targetRef="x" /></process></definitions>`;
  await client.deploy({ name: `${id}.bpmn`, content });
  await client.createInstance({ processId: id, businessId: id });
}

/** Waits for the row of `instances`, and returns what `show` says then. */
async function shown(id: string, state: string, at: string, why: string): Promise<string> {
  const row = new RegExp(`\\n${state} +${id} +${at} +[\\d:]+ +${why}`);
  await expect.poll(() => millrace('instances'), { timeout: 10_000 }).toMatch(row);
  return await millrace('show', id);
}

test.each([
  ['agent', 'x', `<adHocSubProcess id="x">${job}<task id="tool" /></adHocSubProcess>`],
  ['agent-tool', 'tool', tool],
  ['scope-listener', 'x', `<subProcess id="x">${listener}<startEvent id="in" /></subProcess>`],
  ['process-listener', 'process-listener', `${listener}<task id="x" />`],
  ['task-listener', 'x', `<userTask id="x">${extended(`<zeebe:userTask />${taskListener}`)}</userTask>`],
])('the job of %s is found while it waits, is retried and has an incident', async (id, at, elements) => {
  await start(id, elements);
  expect(await shown(id, 'running', at, `waits for a worker that does ${id}`)).not.toMatch(/innerInstance|Complete the task/);
  let jobKey = '';
  for await (const { key } of client.activateJobs({ type: id, lease: '1m', max: 1 })) jobKey = key;
  await client.failJob({ jobKey, retries: 1, message: 'busy' });
  expect(await shown(id, 'retrying', at, 'busy')).toMatch(new RegExp(`It is at ${at} .*: busy \\(1 more try\\)`));
  await client.failJob({ jobKey, retries: 0, message: 'down' });
  expect(await shown(id, 'incident', at, 'down')).toMatch(
    new RegExp(`Stopped at ${at} .*\\nLast error: down\\nTry again: millrace retry ${id}\\n`),
  );
});

test('the incident of a multi-instance body is found', async () => {
  const loop = extended('<zeebe:loopCharacteristics inputCollection="=missing" />');
  await start('loop', `<task id="x"><multiInstanceLoopCharacteristics>${loop}</multiInstanceLoopCharacteristics></task>`);
  expect(await shown('loop', 'incident', 'x', '\\w')).toMatch(/Stopped at x .*\nLast error: .*missing/);
});

test('an ad-hoc sub-process in which nothing runs is named', async () => {
  await start('idle', '<adHocSubProcess id="x"><task id="tool" /></adHocSubProcess>');
  expect(await shown('idle', 'running', 'x', 'waits for one of its elements')).toContain('It is at x');
});
