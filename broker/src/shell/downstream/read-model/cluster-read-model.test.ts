/** Queries to a cluster in which no broker has all partitions, and to a gateway without data. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { type Cluster, startCluster } from '../../../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../../../test/features/cluster/in-process.ts';
import type { Broker } from '../../../app/broker.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand, AnyRecord } from '../../../core/protocol/record.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import type { Partition } from '../../partition/replica/partition.ts';
import type { PositionToken, QueryOptions } from './queries.ts';
import { testDatabase } from './test-database.suite.ts';

const { place } = testDatabase();

let cluster: Cluster<Broker> | undefined;
afterAll(() => cluster?.stop());

/** The newest command of each partition. */
const written = new Map<number, PositionToken>();

async function submit(partition: Partition, command: AnyCommand): Promise<AnyRecord> {
  const answer = await partition.submit(command);
  if (answer.kind !== 'record') throw new Error(answer.reason);
  written.set(partition.number, { partitionId: partition.number, position: BigInt(answer.position) });
  return answer.record;
}

test('every member answers for all partitions', { timeout: 120_000 }, async () => {
  cluster = await startCluster(inProcess(), { brokers: 2, flags: { replicationFactor: '1', partitions: '2', readModel: await place() } });
  const brokers = [...cluster.brokers, await cluster.startGateway()];
  const partitions = brokers.flatMap((broker) => broker.partitions);
  expect(partitions.map(({ id }) => id)).toEqual([1, 2]);
  const [first] = partitions as [Partition];
  const resource = readFileSync(new URL('../../../../../test/models/service-task.bpmn', import.meta.url));
  const resources = [{ resourceName: 'service-task.bpmn', resource }];
  await submit(first, { valueType: 'DEPLOYMENT', intent: 'CREATE', key: -1, value: valueTypes.DEPLOYMENT.codec.complete({ resources }) });
  const creation = valueTypes.PROCESS_INSTANCE_CREATION.codec.complete({ bpmnProcessId: 'service-task' });
  for (const partition of partitions)
    await expect
      .poll(() => submit(partition, { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATE', key: -1, value: creation }), {
        timeout: 30_000,
      })
      .toMatchObject({ recordType: 'EVENT' });

  const now = (): QueryOptions => ({ after: [...written.values()] });
  for (const { readModel, restAddress } of brokers) {
    const found = await readModel?.search('processInstances', {}, now());
    if (found === undefined || isProblem(found)) throw new Error(`Expected instances, but got: ${found?.problem}`);
    expect(found.items.map(({ processInstanceKey }) => BigInt(processInstanceKey) >> 51n)).toEqual([1n, 2n]);
    for (const { processInstanceKey } of found.items) {
      const answer = await fetch(`http://${restAddress}/millrace/v1/process-instances/${processInstanceKey}/records`);
      const { records } = (await answer.json()) as { readonly records: readonly object[] };
      expect(records.length).toBeGreaterThan(0);
    }
    const [definitionKey = ''] = found.items.map(({ processDefinitionKey }) => processDefinitionKey);
    const file = await readModel?.deployedFile(definitionKey);
    if (file === undefined || isProblem(file)) throw new Error(`Expected a file, but got: ${file?.problem}`);
    expect([file.resourceName, Buffer.from(file.content ?? []).equals(resource)]).toEqual(['service-task.bpmn', true]);
    expect(await readModel?.get('processInstances', '2251799813685300', now())).toMatchObject({ item: undefined });
  }

  const [failed, done] = partitions as [Partition, Partition];
  const take = valueTypes.JOB_BATCH.codec.complete({ type: 'work', worker: 'w', timeout: 60_000, maxJobsToActivate: 1 });
  for (const partition of [failed, done]) {
    const batch = await submit(partition, { valueType: 'JOB_BATCH', intent: 'ACTIVATE', key: -1, value: take });
    const key = batch.valueType === 'JOB_BATCH' ? (batch.value.jobKeys[0] ?? -1) : -1;
    const value = valueTypes.JOB.codec.complete({ retries: 0, errorMessage: 'the bank is down' });
    await submit(partition, { valueType: 'JOB', intent: partition === failed ? 'FAIL' : 'COMPLETE', key, value });
  }
  for (const { readModel } of brokers)
    expect(await readModel?.statistics('errors', {}, now())).toMatchObject({
      // An instance of the other partition has passed the element.
      items: [{ elementId: 'task', incidentCount: 1, lastCompletionTime: expect.any(String) }],
    });
});
