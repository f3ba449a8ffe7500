/** The number of an attempt, its reports and the stored backoff, with the real engine. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { runHandler } from '../run-handler.ts';
import { createTestBroker } from './test-broker.ts';

const model = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0"
  xmlns:m="urn:millrace:bpmn:1" id="d" targetNamespace="t"><process id="p" isExecutable="true">
  <startEvent id="start" /><sequenceFlow id="a" sourceRef="start" targetRef="work" />
  <serviceTask id="work"><extensionElements>
    <z:taskDefinition type="work" retries="3" /><z:taskHeaders><z:header key="own" value="a" /></z:taskHeaders>
    <m:backoff from="PT2S" to="PT2S" />
  </extensionElements></serviceTask>
</process></definitions>`;

test('a handler counts its attempts, reports in each, sees no header of the broker, and waits as the task says', async () => {
  const testBroker = await createTestBroker();
  onTestFinished(() => testBroker.close());
  await testBroker.client.deploy({ name: 'p.bpmn', content: model });
  const seen: unknown[] = [];
  const running = testBroker
    .worker()
    .task('work', ({ attempt, headers }, ctx) => {
      ctx.log.info('begins');
      ctx.report({ done: 1, of: 2 });
      seen.push([attempt, headers]);
      if (attempt !== 3) throw new Error('down');
    })
    .run();
  onTestFinished(async () => void (await running.drain({ deadline: 0 })));
  await testBroker.client.createInstance({ processId: 'p' });
  const counts = [];
  // Without the stored backoff, the waits would be 10 s and 2 minutes.
  for (const time of ['1s', '1s', '2s'] as const) {
    await testBroker.untilIdle();
    await testBroker.advance(time);
    counts.push(seen.length);
  }
  expect(counts).toEqual([1, 2, 3]);
  expect(seen).toEqual([1, 2, 3].map((attempt) => [attempt, { own: 'a' }]));
  const reports = (await testBroker.records()).filter(({ intent }) => intent === 'REPORTED').map(({ value }) => value);
  expect(reports).toMatchObject([1, 2, 3].map((attempt) => ({ attempt, done: 1, total: 2, lines: [{ message: 'begins' }] })));
});

test('a handler that runs alone is in its first attempt, or in the given one', async () => {
  const outcomes = await Promise.all([{}, { attempt: 4 }].map((job) => runHandler(({ attempt }) => ({ attempt }), job)));
  expect(outcomes).toMatchObject([{ variables: { attempt: 1 } }, { variables: { attempt: 4 } }]);
});

test('a handler that runs alone reports to the test, or to nobody', async () => {
  const report = vi.fn<(progress: object) => void>();
  for (const options of [{ ctx: { report } }, {}])
    expect(await runHandler((_job, ctx) => ctx.report({ done: 1 }), {}, options)).toEqual({ kind: 'complete' });
  expect(report.mock.calls).toEqual([[{ done: 1 }]]);
});
