/** A business id stays unique while its instance runs, whatever becomes of the number of partitions. */
import { expect, test } from 'vitest';
import { LEVELS } from '../../protocol/levels.ts';
import { partitionOfMessage } from '../../protocol/partition-of-message.ts';
import type { AnyCommand, AnyRecord } from '../../protocol/record.ts';
import { redirectedTo } from '../../protocol/redirection.ts';
import { valueTypes } from '../../protocol/value-types.ts';
import { ROUTING_SETTLE_MS } from '../state/routing.ts';
import { type Delivery, EngineCluster } from '../testing/engine-cluster.suite.ts';

const IDS = Array.from({ length: 30 }, (_, index) => `order-${index}`);
const SETTLE_SECONDS = ROUTING_SETTLE_MS / 1_000 + 120;

/** Tries each id as a gateway does, and returns the instances that have started. */
function createAll(cluster: EngineCluster): { readonly at: number; readonly key: number }[] {
  const routed = cluster.engines[0]?.state.routing.row?.previousCount ?? 2;
  return IDS.flatMap((businessId) => {
    const value = valueTypes.PROCESS_INSTANCE_CREATION.codec.complete({ bpmnProcessId: 'service-task', businessId });
    for (let at = partitionOfMessage(businessId, routed); ;) {
      const answer = cluster.run(at, { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATE', key: -1, value }) as AnyRecord;
      const next = redirectedTo(answer);
      if (next !== undefined) at = next;
      else if (answer.rejectionType === 'ALREADY_EXISTS') return [];
      else return { at, key: (answer.value as typeof value).processInstanceKey };
    }
  });
}

function end(cluster: EngineCluster, instances: ReturnType<typeof createAll>): void {
  for (const { at, key } of instances) {
    const jobs = [...(cluster.engines[at - 1]?.state.jobs.table.entries() ?? [])];
    const [jobKey = -1] = jobs.find(([, job]) => job.value.processInstanceKey === key) ?? [];
    const complete: AnyCommand = { valueType: 'JOB', intent: 'COMPLETE', key: jobKey, value: valueTypes.JOB.codec.initial };
    const cancel: AnyCommand = { valueType: 'PROCESS_INSTANCE', intent: 'CANCEL', key, value: valueTypes.PROCESS_INSTANCE.codec.initial };
    cluster.run(at, jobKey % 3 === 0 ? cancel : complete);
  }
}

test.each<[string, readonly Delivery[]]>([
  ['loses nothing', ['arrives']],
  ['loses, repeats and reorders', ['arrives', 'is lost', 'arrives twice', 'overtakes', 'arrives late']],
])('an id is taken until its instance ends, after two additions over a network that %s', (_name, fates) => {
  let sent = 0;
  const cluster = new EngineCluster(2, () => fates[sent++ % fates.length] ?? 'arrives');
  const value = valueTypes.PARTITION.codec.complete({ level: LEVELS.max });
  for (const id of [1, 2]) cluster.run(id, { valueType: 'PARTITION', intent: 'CONFIGURE', key: -1, value });
  cluster.deploy('service-task');
  let running = createAll(cluster);
  for (const count of [3, 5]) {
    cluster.addPartitions(count);
    // Some end while their holds are on the way.
    cluster.deliver(8);
    end(cluster, running.slice(0, 10));
    cluster.pass(2 * SETTLE_SECONDS);
    expect(cluster.engines[0]?.state.routing.row).toMatchObject({ partitionCount: count, previousCount: count });
    const started = createAll(cluster);
    expect(started).toHaveLength(10);
    running = [...running.slice(10), ...started];
  }
  end(cluster, running);
  cluster.pass(SETTLE_SECONDS);
  expect(cluster.engines.map(({ state }) => state.runIds.table.size)).toEqual([0, 0, 0, 0, 0]);
  expect(createAll(cluster)).toHaveLength(IDS.length);
});
