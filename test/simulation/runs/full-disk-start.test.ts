/** A broker whose disk is too full for the replica of an added partition starts all the same, and opens it when there is space. */
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { PartitionAdder } from '../world/partition-adder.ts';
import { createCluster, runCluster } from './stages.ts';
import { ONE_CALM_BROKER } from './walk-stages.ts';

test('a full broker starts without the replica that it could not add', { timeout: 600_000 }, async () => {
  const stage = createCluster(createSeededRandom(1), { ...ONE_CALM_BROKER, brokers: 3, partitions: 1 });
  const { world, faults, replicas } = stage;
  const adder = world.add(new PartitionAdder(world));
  const outcome = await runCluster(stage, async () => {
    await world.work(3_000);
    world.cluster.fillDisk(2, true);
    adder.plan(2);
    await world.work(3_000);
    faults.kill(2);
    faults.heal();
    await world.work(12_000);
    if (!world.cluster.ready.includes(2)) throw new Error('a full broker starts: this one does not');
    world.cluster.fillDisk(2, false);
    replicas.partitions = await adder.finish();
  });
  expect(outcome.failure).toBe('');
});
