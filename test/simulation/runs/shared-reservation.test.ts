/** An id names its open run after a successor was canceled, also if the id has got a new owner since that run began. */
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { PartitionAdder } from '../world/partition-adder.ts';
import type { Client } from './client.ts';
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

type Walk = ReturnType<typeof walkOf>;

function walkOf(client: Client, id: string) {
  const [walk, model] = [new WalkClient(client, id, id), new IdModel(false)];
  return { client, walk, model, caller: new WalkCaller(walk, model), worker: new WalkWorker(walk, model, undefined) };
}

async function withAddedPartitions(before: (walk: Walk) => Promise<void>, after: (walk: Walk) => Promise<void>): Promise<void> {
  const stage = createCluster(createSeededRandom(1), { ...ONE_CALM_BROKER, partitions: 1 });
  const { world } = stage;
  const { client, history } = withHistory(stage);
  const adder = world.add(new PartitionAdder(world));
  const walks = Array.from({ length: IDS }, (_, index) => walkOf(client, `walk-${index}`));
  const each = async (work: (walk: Walk) => Promise<void>): Promise<void> => {
    for (const walk of walks) await work(walk);
  };
  const outcome = await closing(
    [history],
    runCluster(stage, async () => {
      await world.settled(each(before), 'the first runs do not begin');
      adder.plan(4);
      stage.replicas.partitions = await adder.finish();
      await world.settled(
        client.pause(5_000).then(() => each(after)),
        'the calls do not end',
      );
    }),
  );
  expect(outcome.failure).toBe('');
}

test.each(['is canceled', 'is canceled before the first completes', 'completes'] as const)(
  'keep after a successor that %s',
  { timeout: 600_000 },
  async (end) => {
    await withAddedPartitions(
      async ({ caller, worker }) => {
        await caller.call('after', undefined, { isDelayed: false });
        await worker.take();
      },
      async ({ client, walk, model, caller, worker }) => {
        await caller.call('after', undefined, { isDelayed: false });
        const [first, second] = model.runs as [ModelRun, ModelRun];
        if (end !== 'completes') await caller.call('cancel', second);
        if (end !== 'is canceled') await worker.end(first, 'complete');
        if (end === 'completes') {
          await worker.take();
          await worker.end(second, 'complete');
        }
        await client.pause(100);
        for (const call of ['keep', 'fail', 'keep'] as const) await caller.call(call);
        await walk.check(model, 'keep');
      },
    );
  },
);

test.each([
  ['before', 'after + debounce'],
  ['after', 'after + debounce'],
  ['after', 'keep'],
] as const)(
  'a successor from before partitions were added is canceled %s that, and %s finds the first run',
  { timeout: 600_000 },
  async (time, call) => {
    await withAddedPartitions(
      async ({ caller, model }) => {
        for (let count = 0; count < 2; count++) await caller.call('after', undefined, { isDelayed: false });
        if (time === 'before') await caller.call('cancel', model.runs[1]);
      },
      async ({ caller, model, client }) => {
        if (time === 'after') await caller.call('cancel', model.runs[1]);
        await client.pause(100);
        expect(await caller.call(call)).toEqual([{ call, state: 'waiting' }]);
      },
    );
  },
);

const HOLDER_ENDS = ['is canceled', 'fails', 'is a canceled successor'] as const;

test.each(HOLDER_ENDS.flatMap((end) => (['keep', 'after', 'debounce'] as const).map((call) => [call, end] as const)))(
  '%s finds a debounced run after partitions were added, if the holder of its id %s',
  { timeout: 600_000 },
  async (call, end) => {
    await withAddedPartitions(
      async ({ caller, worker, model }) => {
        await caller.call('after', undefined, { isDelayed: false, endsAsFailed: true });
        await worker.take();
        await caller.call('debounce');
        const first = model.runs[0] as ModelRun;
        if (end === 'is a canceled successor') await caller.call('after', undefined, { isDelayed: false });
        await (end === 'fails' ? worker.end(first, 'giveUp') : caller.call('cancel', first));
        if (end === 'is a canceled successor') await caller.call('cancel', model.runs[2]);
      },
      async ({ caller, model, walk, client }) => {
        expect(await caller.call(call, undefined, { isDelayed: call === 'debounce' })).toEqual([{ call, state: 'delayed' }]);
        await walk.check(model, call);
        if (call === 'after') await caller.call('cancel', model.runs.at(-1));
        await client.pause(100);
        await caller.call('keep');
        await caller.call('cancel', model.runs[1]);
        await client.pause(100);
        expect(await caller.call('fail')).toEqual([{ call: 'fail', state: 'canceled' }]);
      },
    );
  },
);
