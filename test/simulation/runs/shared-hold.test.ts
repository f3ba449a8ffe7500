/** An id names its open run after a successor was canceled, also if the id has got a new owner since that run began. */
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { PartitionAdder } from '../world/partition-adder.ts';
import { IdModel, type ModelRun } from './id-model.ts';
import { createCluster, runCluster } from './stages.ts';
import { WalkCaller } from './walk-caller.ts';
import { WalkClient } from './walk-client.ts';
import { closing, ONE_CALM_BROKER, withHistory } from './walk-stages.ts';
import { WalkWorker } from './walk-worker.ts';

/** Enough for some to get a new owner. */
const IDS = 6;

test.each(['after', 'after + debounce'] as const)(
  'a run keeps its id when it completes behind a canceled %s',
  { timeout: 600_000 },
  async (call) => {
    const stage = createCluster(createSeededRandom(1), ONE_CALM_BROKER);
    const { client, history } = withHistory(stage);
    const [walk, model] = [new WalkClient(client, 'walk', 'walk'), new IdModel(false)];
    const [caller, worker] = [new WalkCaller(walk, model), new WalkWorker(walk, model, undefined)];
    const calls = async (): Promise<void> => {
      await caller.call('keep', undefined, { isDelayed: false });
      await worker.take();
      await caller.call(call);
      await caller.call('cancel', model.runs[1]);
      await worker.end(model.runs[0] as ModelRun, 'complete');
      expect(await caller.call('keep')).toEqual([{ call: 'keep', state: 'completed' }]);
    };
    const outcome = await closing(
      [history],
      runCluster(stage, () => stage.world.settled(calls(), 'the calls do not end')),
    );
    expect(outcome.failure).toBe('');
  },
);

test.each(['is canceled', 'completes'] as const)('keep after a successor that %s', { timeout: 600_000 }, async (end) => {
  const stage = createCluster(createSeededRandom(1), { ...ONE_CALM_BROKER, partitions: 1 });
  const { world } = stage;
  const { client, history } = withHistory(stage);
  const adder = world.add(new PartitionAdder(world));
  const walks = Array.from({ length: IDS }, (_, index) => {
    const [walk, model] = [new WalkClient(client, `walk-${index}`, `walk-${index}`), new IdModel(false)];
    return { walk, model, caller: new WalkCaller(walk, model), worker: new WalkWorker(walk, model, undefined) };
  });

  const before = async (): Promise<void> => {
    for (const { caller, worker } of walks) {
      await caller.call('after', undefined, { isDelayed: false });
      await worker.take();
    }
  };
  const after = async (): Promise<void> => {
    await client.pause(5_000);
    for (const { walk, model, caller, worker } of walks) {
      await caller.call('after', undefined, { isDelayed: false });
      const [first, second] = model.runs as [ModelRun, ModelRun];
      if (end === 'is canceled') await caller.call('cancel', second);
      else {
        await worker.end(first, 'complete');
        await worker.take();
        await worker.end(second, 'complete');
      }
      await client.pause(100);
      for (const call of ['keep', 'fail', 'keep'] as const) await caller.call(call);
      await walk.check(model, 'keep');
    }
  };

  const outcome = await closing(
    [history],
    runCluster(stage, async () => {
      await world.settled(before(), 'the first runs do not begin');
      adder.plan(4);
      stage.replicas.partitions = await adder.finish();
      await world.settled(after(), 'the calls do not end');
    }),
  );
  expect(outcome.failure).toBe('');
});
