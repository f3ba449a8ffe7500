/** The number of an attempt and the stored backoff, with the real engine. */
import { defineProcess } from '@millrace/bpmn';
import { expect, onTestFinished, test } from 'vitest';
import { silentLogger } from '../../log.ts';
import { runHandler } from '../run-handler.ts';
import { createTestBroker } from './test-broker.ts';

test('a handler counts its attempts, sees no header of the broker, and waits as the task says', async () => {
  await using testBroker = await createTestBroker();
  const task = { attempts: 3, backoff: { from: '2s', to: '2s' }, headers: { own: 'a' } } as const;
  await testBroker.client.deploy(await defineProcess('p', {}, (flow) => flow.serviceTask('work', task)).toResources());
  const seen: unknown[] = [];
  const running = testBroker
    .worker({ log: silentLogger })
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
    await testBroker.idle();
    await testBroker.advance(time);
    counts.push(seen.length);
  }
  expect(counts).toEqual([1, 2, 3]);
  expect(seen).toEqual([1, 2, 3].map((attempt) => [attempt, { own: 'a' }]));
  expect((await testBroker.client.jobFailures.search().toArray())[0]).toMatchObject({ attempt: 3 });
});

test('a handler that runs alone is in its first attempt, or in the given one', async () => {
  const outcomes = await Promise.all([{}, { attempt: 4 }].map((job) => runHandler(({ attempt }) => ({ attempt }), job)));
  expect(outcomes).toMatchObject([{ variables: { attempt: 1 } }, { variables: { attempt: 4 } }]);
});
