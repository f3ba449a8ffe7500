/** Deployments and deletions reach all clusters of a fleet. */
import { expect, test } from 'vitest';
import { reasonOfText } from '../../core/protocol/legacy-texts.ts';
import { LinkedClusters, model, spec } from './linked-clusters.suite.ts';

const script = (text: string) => ({ resourceName: 'robot.rpa', resource: new TextEncoder().encode(JSON.stringify({ id: 'robot', text })) });
const version = (count: number) => model('service-task.bpmn', (text) => `${text}<!-- ${count} -->`);

test('when a deployment or a deletion is answered, all partitions of all clusters have it, with the same keys', async () => {
  const clusters = await LinkedClusters.founded('a', 'b', 'c');
  const everywhere = () => ['b', 'c'].flatMap((name) => [1, 2].map((id) => clusters.definitions(name, id)));
  const startMs = clusters.scheduler.elapsedMs();
  const { value } = await clusters.deploy('a', version(1), model('discount.dmn'), model('order.form'), script('one'));
  await clusters.submit('a', 1, 'DEPLOYMENT', 'CREATE', { resources: [version(2)], tenantId: 'acme' });
  expect(clusters.definitions('a')).toHaveLength(6);
  expect(everywhere()).toEqual(Array(4).fill(clusters.definitions('a')));
  const { processesMetadata, decisionRequirementsMetadata, formMetadata, resourceMetadata } = value;
  const keys = [
    processesMetadata[0]?.processDefinitionKey,
    decisionRequirementsMetadata[0]?.decisionRequirementsKey,
    formMetadata[0]?.formKey,
  ];
  for (const resourceKey of [...keys, resourceMetadata[0]?.resourceKey])
    await clusters.submit('a', 1, 'RESOURCE_DELETION', 'DELETE', { resourceKey: resourceKey ?? -1 });
  expect(everywhere()).toMatchObject(Array(4).fill([{ tenantId: 'acme', version: 1 }]));
  await clusters.submit('a', 1, 'DEPLOYMENT', 'CREATE', { resources: [version(2)], tenantId: 'acme' });
  expect(clusters.scheduler.elapsedMs() - startMs).toBeLessThan(1_000);
});

test('a cluster that is down delays the answer by two seconds, and catches up before it takes creates', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const first = await clusters.deploy('a', version(1));
  await clusters.create('b', 'service-task');
  clusters.kill('b');
  const startMs = clusters.scheduler.elapsedMs();
  await clusters.deploy('a', version(2));
  expect(clusters.scheduler.elapsedMs() - startMs).toBeCloseTo(2_000, -2);
  for (let count = 3; count <= 12; count++) await clusters.deploy('a', version(count));
  const resourceKey = first.value.processesMetadata[0]?.processDefinitionKey ?? -1;
  await clusters.submit('a', 1, 'RESOURCE_DELETION', 'DELETE', { resourceKey });
  expect(clusters.broker('a').link.status()).toContainEqual({ clusterId: 1, up: false, behind: true });
  await clusters.start('b');
  await clusters.until(() => clusters.state('b', 2).definitions.table.size > 1);
  expect((await clusters.create('b', 'service-task')).rejectionReason).toMatch(/cluster 1 lacks deployments/);
  await clusters.until(() => clusters.state('b', 2).fleet.value?.revision === clusters.state('a').fleet.value?.revision);
  expect((await clusters.create('b', 'service-task')).value.version).toBe(12);
  // Its instance goes on.
  expect(clusters.state('b', 2).definitions.get(resourceKey)?.state).toBe('DELETING');
  expect(clusters.definitions('b')).toEqual(clusters.definitions('a'));
});

test('a cluster that is not the home refuses deployments and deletions, and names the home', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const { value } = await clusters.deploy('a', version(1));
  const resourceKey = value.processesMetadata[0]?.processDefinitionKey ?? -1;
  const refused = [await clusters.deploy('b', version(2)), await clusters.submit('b', 1, 'RESOURCE_DELETION', 'DELETE', { resourceKey })];
  for (const { rejectionReason } of refused) {
    expect(rejectionReason).toMatch(/cluster 0 at a:1/);
    expect(reasonOfText(rejectionReason)?.name).toBe('NOT_HOME');
  }
});

test('a deployment of the largest size reaches a cluster that joins later', async () => {
  const clusters = new LinkedClusters();
  clusters.segmentBytes = 10 * 1024 * 1024;
  await clusters.start('a', { partitions: '1' });
  await clusters.ok(clusters.fleet('a').foundFleet({ clusters: [spec('a')] }, {}));
  const large = script('x'.repeat(4 * 1024 * 1024 - 900));
  const forms = Array.from({ length: 9 }, (_, index) => ({
    resourceName: `${index}.form`,
    resource: new TextEncoder().encode(`{"id":"f${index}"}`),
  }));
  expect((await clusters.deploy('a', large, ...forms)).rejectionReason).toBe('');
  await clusters.start('b', { clusterId: '1', partitions: '1' });
  await clusters.ok(clusters.fleet('a').addCluster({ cluster: spec('b') }, {}));
  expect(clusters.definitions('b')).toEqual(clusters.definitions('a'));
});

test('partitions that are added get the list and the definitions, and the fleet hears of them', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', version(1));
  await clusters.ok(clusters.fleet('a').drainCluster({ clusterId: 1 }, {}));
  await clusters.ok(clusters.broker('b').member.additions.add(3, false));
  expect((await clusters.create('b', 'service-task', {}, 3)).rejectionReason).toMatch(/cluster 1 is draining/);
  await clusters.deploy('a', version(2));
  expect(clusters.definitions('b', 3)).toEqual(clusters.definitions('a'));
  await clusters.until(() => clusters.list('a').clusters[1]?.routedCount === 3);
  expect(clusters.list('a').clusters[1]?.partitionCount).toBe(3);
});

test('a step of the copy that comes late does not bring a deleted definition back', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const { own } = clusters.broker('b').link;
  const submit = own.submit.bind(own);
  const sent: Parameters<typeof submit>[0][] = [];
  own.submit = (command) => submit(sent[sent.push(command) - 1] ?? command);
  const { value } = await clusters.deploy('a', version(1));
  await clusters.submit('a', 1, 'RESOURCE_DELETION', 'DELETE', { resourceKey: value.processesMetadata[0]?.processDefinitionKey ?? -1 });
  const copy = sent.find(({ valueType }) => valueType === 'FLEET_COPY');
  expect(copy && (await clusters.run(submit(copy)))).toMatchObject({
    problem: expect.stringMatching(/Expected definitions of revision/) as string,
  });
  expect(clusters.definitions('b')).toEqual([]);
});
