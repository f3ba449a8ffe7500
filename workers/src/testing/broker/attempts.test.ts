/** The number of an attempt and the stored backoff, with the real engine. */
import { expect, onTestFinished, test } from 'vitest';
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

test('a handler counts its attempts, sees no header of the broker, and waits as the task says', async () => {
  const testBroker = await createTestBroker();
  onTestFinished(() => testBroker.close());
  await testBroker.client.deploy({ name: 'p.bpmn', content: model });
  const seen: unknown[] = [];
  const running = testBroker
    .worker()
    .task('work', ({ attempt, headers }) => {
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
});

test('a handler that runs alone is in its first attempt, or in the given one', async () => {
  const outcomes = await Promise.all([{}, { attempt: 4 }].map((job) => runHandler(({ attempt }) => ({ attempt }), job)));
  expect(outcomes).toMatchObject([{ variables: { attempt: 1 } }, { variables: { attempt: 4 } }]);
});
