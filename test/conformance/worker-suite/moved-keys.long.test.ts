/** Clients and workers keep their keys while instances move between real clusters, at a broker and through a proxy. */
import { credentials } from '@grpc/grpc-js';
import { type Client, createClient } from '@millrace/client';
import { FleetClient } from '@millrace/proto/v1/fleet';
import { silentLogger, worker } from '@millrace/worker';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Broker } from '../../../broker/src/app/broker.ts';
import { between, extended, file, path, serviceTask, tag } from '../../../broker/src/core/model/testing/bpmn-xml.ts';
import { clusterOfKey, counterOfKey, partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import { instanceMove } from '../../../broker/src/core/protocol/values/instance-move.ts';
import { Fleet } from '../../cluster/fleet.ts';
import { inProcess } from '../../cluster/in-process.ts';

type Member = Pick<Broker, 'gatewayAddress' | 'restAddress'>;
type Item = Readonly<Record<string, string>>;

const WAIT = { timeout: 30_000, interval: 50 };
const timeout = 120_000;
const MODEL = file([
  ...between('work', serviceTask('work')),
  tag('bpmn:userTask', { id: 'review' }, extended(tag('zeebe:userTask'))),
  path('start', 'review'),
]);
let fleet: Fleet<Broker>;

beforeAll(async () => {
  fleet = await Fleet.start(inProcess(), 2, { partitions: '2' });
  const client = createClient({ address: fleet.proxy.gatewayAddress, env: {} });
  await client.deploy([{ name: 'process.bpmn', content: MODEL }]);
  await client.close();
}, timeout);
afterAll(() => fleet.stop());

function brokerOf(clusterId: number): Broker {
  return fleet.brokers[clusterId] ?? expect.fail('no such cluster');
}

function clientOf({ gatewayAddress }: Member): Client {
  const client = createClient({ address: gatewayAddress, env: {} });
  onTestFinished(() => client.close());
  return client;
}

async function rest({ restAddress }: Member, route: string, body: object = {}, method = 'POST'): Promise<unknown> {
  const response = await fetch(`http://${restAddress}/v2/${route}`, { method, body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${text}`);
  return text && JSON.parse(text);
}

function find(collection: string, processInstanceKey: string): Promise<Item> {
  return vi.waitFor(async () => {
    const { items } = (await rest(fleet.proxy, `${collection}/search`, { filter: { processInstanceKey } })) as { items: Item[] };
    return items[0] ?? expect.fail(`no ${collection}`);
  }, WAIT);
}

/** Creates an instance in cluster 1, without a request id, which would keep the cluster in the fleet for ten minutes. */
async function create(variables = {}): Promise<string> {
  const request = { processDefinitionId: 'process', variables };
  const created = (await vi.waitFor(() => rest(brokerOf(1), 'process-instances', request), WAIT)) as Item;
  return created['processInstanceKey'] ?? '';
}

/** Moves an instance to these clusters, one after the other. */
async function move(first: string, ...clusterIds: readonly number[]): Promise<void> {
  let key = BigInt(first);
  for (const clusterId of clusterIds) {
    const partition = fleet.brokers[clusterOfKey(key)]?.partitions.find(({ number }) => number === partitionOfKey(key));
    const value = instanceMove.codec.complete({ clusterId });
    key = await vi.waitFor(async () => {
      const answer = await partition?.submit({ valueType: 'INSTANCE_MOVE', intent: 'MOVE', key: counterOfKey(key), value });
      expect(answer).toMatchObject({ record: { intent: 'MOVED', value: { reason: '' } } });
      return answer?.kind === 'record' && answer.record.valueType === 'INSTANCE_MOVE' ? answer.record.value.otherKey : -1n;
    }, WAIT);
  }
}

/** Starts a worker, and resolves when it has a job. */
function holdJob({ gatewayAddress: address }: Member): Promise<{ readonly signal: AbortSignal; finish(): Promise<unknown> }> {
  return new Promise((held) => {
    const hold = (signal: AbortSignal): Promise<undefined> =>
      new Promise((complete) =>
        held({
          signal,
          finish: () =>
            Promise.resolve(undefined)
              .then(complete)
              .then(() => running.drain()),
        }),
      );
    const running = worker({ address, max: 1, lease: '1h', source: 'job-stream', log: silentLogger })
      .task('work', (_job, { signal }) => hold(signal))
      .run();
  });
}

describe.each(['broker', 'proxy'])('at a %s', { timeout }, (place) => {
  const member = (): Member => (place === 'proxy' ? fleet.proxy : brokerOf(1));

  test('the keys of instance, element, job, incident and user task work after three moves', async () => {
    const [client, processInstanceKey] = [clientOf(member()), await create()];
    const { jobKey = '', elementInstanceKey = '', processDefinitionKey } = await find('jobs', processInstanceKey);
    await rest(member(), `jobs/${jobKey}/failure`, { retries: 0 });
    const [{ incidentKey }, { userTaskKey }] = [await find('incidents', processInstanceKey), await find('user-tasks', processInstanceKey)];
    await move(processInstanceKey, 1, 0, 0);
    const definition = BigInt(processDefinitionKey ?? '') + (place === 'proxy' ? 0n : 64n << 51n);
    const mappingInstructions = ['work', 'review'].map((id) => ({ sourceElementId: id, targetElementId: id }));
    await rest(member(), `process-instances/${processInstanceKey}/migration`, {
      targetProcessDefinitionKey: String(definition),
      mappingInstructions,
    });
    await rest(member(), `jobs/${jobKey}`, { changeset: { retries: 1 } }, 'PATCH');
    await rest(member(), `incidents/${incidentKey}/resolution`);
    await client.setVariables({ elementInstanceKey, variables: { moved: true } });
    await client.suspend({ processInstanceKey });
    await client.resume({ processInstanceKey });
    await rest(member(), `user-tasks/${userTaskKey}/completion`);
    await client.completeJob({ jobKey });
    await expect(rest(member(), `process-instances/${processInstanceKey}/cancellation`)).rejects.toThrow(/^404/);
  });

  test('a worker completes the job that it has held during a move', async () => {
    const processInstanceKey = await create({ text: 'x'.repeat(3_000_000) });
    const [job, { userTaskKey }] = [await holdJob(member()), await find('user-tasks', processInstanceKey)];
    await move(processInstanceKey, 0);
    await rest(member(), `user-tasks/${userTaskKey}/completion`);
    expect(job.signal.aborted).toBe(false);
    await job.finish();
    await expect(rest(member(), `process-instances/${processInstanceKey}/cancellation`)).rejects.toThrow(/^404/);
  });

  test('a worker hears that its job was canceled after a move', async () => {
    const processInstanceKey = await create();
    const job = await holdJob(member());
    await move(processInstanceKey, place === 'proxy' ? 0 : 1);
    await clientOf(member()).cancelInstance({ processInstanceKey });
    await expect.poll(() => String(job.signal.reason), WAIT).toMatch(/canceled/);
    await job.finish();
  });
});

test('keys outlast their cluster', { timeout }, async () => {
  const processInstanceKey = await create();
  const [job, { userTaskKey }] = [await holdJob(fleet.proxy), await find('user-tasks', processInstanceKey)];
  const operator = new FleetClient(fleet.proxy.gatewayAddress, credentials.createInsecure());
  onTestFinished(() => operator.close());
  const change = (method: 'drainCluster' | 'removeCluster'): Promise<unknown> =>
    new Promise((resolve) => operator[method]({ clusterId: 1, confirmEmpty: false }, resolve));
  expect(await change('drainCluster')).toBeNull();
  await move(processInstanceKey, -1);
  await expect.poll(() => change('removeCluster'), WAIT).toBeNull();
  await fleet.brokers[1]?.stop();
  await clientOf(fleet.proxy).setVariables({ elementInstanceKey: processInstanceKey, variables: { moved: true } });
  await rest(brokerOf(0), `user-tasks/${userTaskKey}/completion`);
  await job.finish();
  await expect(rest(fleet.proxy, `process-instances/${processInstanceKey}/cancellation`)).rejects.toThrow(/^404/);
});
