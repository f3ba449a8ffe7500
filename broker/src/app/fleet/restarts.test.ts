/** A cluster that restarts hears from the others before it does its overdue work. */
import { expect, test } from 'vitest';
import { extended, file, message, path, referring, tag } from '../../core/model/testing/bpmn-xml.ts';
import { LinkedClusters, model, problemOf, running, runningIn, spec } from './linked-clusters.suite.ts';

const TIMER = '<bpmn:timerEventDefinition><bpmn:timeDuration>PT3S</bpmn:timeDuration></bpmn:timerEventDefinition>';

/** Throws `paid` without a time to live, three seconds after its start. */
const PAYMENT = file(
  [
    tag('bpmn:startEvent', { id: 'start' }),
    tag('bpmn:intermediateCatchEvent', { id: 'delay' }, TIMER),
    tag(
      'bpmn:intermediateThrowEvent',
      { id: 'throw' },
      extended(tag('zeebe:publishMessage', { correlationKey: '="k"' })),
      referring('message', 'paid'),
    ),
    path('start', 'delay', 'throw'),
  ],
  message('paid', 'paid'),
);

const TIMED = model('service-task.bpmn', (text) =>
  text.replace(
    /<bpmn:startEvent id="(\w+)"[^>]*?(\/>|>.*?<\/bpmn:startEvent>)/s,
    '<bpmn:startEvent id="$1"><bpmn:timerEventDefinition><bpmn:timeCycle>R1/PT3S</bpmn:timeCycle></bpmn:timerEventDefinition></bpmn:startEvent>',
  ),
);

test('a message that an overdue timer throws reaches an instance that began to wait during the outage', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', model('message-catch.bpmn'), { resourceName: 'payment.bpmn', resource: new TextEncoder().encode(PAYMENT) });
  expect((await clusters.create('b', 'process')).intent).toBe('CREATED');
  clusters.kill('b');
  await clusters.create('a', 'message-catch', { orderId: 'k' });
  await clusters.scheduler.runFor(10_000);
  expect(running(clusters, 'a', 'message-catch', 2)).toBe(1);
  await clusters.start('b');
  await clusters.until(() => running(clusters, 'a', 'message-catch', 2) === 0);
});

test('a former home does not fire the start timer that the forced one has taken over', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', TIMED);
  await clusters.scheduler.runFor(1_000);
  clusters.kill('a');
  await clusters.ok(clusters.fleet('b').forceHome({ clusterId: 1 }, {}));
  await clusters.ok(clusters.fleet('b').declareClusterLost({ clusterId: 0 }, {}));
  await clusters.until(() => runningIn(clusters, ['b'], 'service-task') === 1);
  await clusters.start('a');
  await clusters.scheduler.runFor(10_000);
  expect(runningIn(clusters, ['a', 'b'], 'service-task')).toBe(1);
});

test('timers fire although another cluster stays silent', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', TIMED);
  for (const name of 'ab') clusters.kill(name);
  await clusters.scheduler.runFor(4_000);
  await clusters.start('a');
  await clusters.scheduler.runFor(1_000);
  expect(clusters.state('a').timers.table.size).toBe(1);
  await clusters.until(() => runningIn(clusters, ['a'], 'service-task') === 1);
});

test('a drained cluster is not removed while another one is down, which may have a start for it', async () => {
  const clusters = await LinkedClusters.founded('a', 'b', 'c');
  await clusters.until(() => clusters.list('a').hasPlaces);
  await clusters.ok(clusters.fleet('a').drainCluster({ clusterId: 1 }, {}));
  clusters.kill('c');
  const remove = () => clusters.fleet('a').removeCluster({ clusterId: 1, confirmEmpty: false }, {});
  expect(problemOf(await clusters.run(remove()))).toMatch(/does not say whether it has starts.*clusters lost 2/);
  await clusters.ok(clusters.fleet('a').declareClusterLost({ clusterId: 2 }, {}));
  await clusters.ok(remove());
});

test('a home at a new address enters it itself, and the others say so', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  clusters.kill('a');
  clusters.rename('a', 'c');
  await clusters.start('c');
  const addAt = (name: string): Promise<unknown> => clusters.run(clusters.fleet(name).addCluster({ cluster: spec('c') }, {}));
  expect(problemOf(await addAt('b'))).toContain("'millrace clusters add c:1 --address c:1'");
  await addAt('c');
  await clusters.until(() => clusters.list('b').clusters[0]?.addresses[0] === 'c:1');
});
