/** The deletion or expiry of an id's latest run does not bring back an earlier one that another partition has. */
import { RetryRunsRequest, RunsService } from '@millrace/proto/v1/runs';
import { expect, test } from 'vitest';
import { partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { PartitionAdder } from '../world/partition-adder.ts';
import { IdModel, type ModelRun, type Outcome } from './id-model.ts';
import { createCluster, runCluster } from './stages.ts';
import { WalkCaller } from './walk-caller.ts';
import { WalkClient } from './walk-client.ts';
import { closing, ONE_CALM_BROKER, withHistory } from './walk-stages.ts';
import { WalkWorker } from './walk-worker.ts';

const ENDS = ['failed', 'completed', 'canceled'] as const;
const OUTCOMES: Record<string, Outcome> = { failed: 'giveUp', completed: 'complete' };
/** Ids for each pair of ends, so that one gets a new owner. */
const IDS = 3;

test.each([
  ['delete', false],
  ['deleteAll', false],
  ['delete', true],
] as const)('%s leaves earlier runs superseded (in a sequence: %s)', { timeout: 600_000 }, async (deletion, isSequence) => {
  const stage = createCluster(createSeededRandom(1), { ...ONE_CALM_BROKER, partitions: 1 });
  const { world } = stage;
  const { client, history } = withHistory(stage);
  const adder = world.add(new PartitionAdder(world));
  const pairs = ENDS.flatMap((earlier) => ENDS.map((later) => ({ earlier, later })));
  // A completed run keeps its id within a sequence, and a bulk call would take both runs of one state.
  const wanted = pairs.filter(
    ({ earlier, later }) => !(isSequence && earlier === 'completed') && (deletion === 'delete' || earlier !== later),
  );
  const spread = new Set<string>();

  const walks = Array.from({ length: IDS }, () => wanted)
    .flat()
    .map(({ earlier, later }, index) => {
      const [walk, model] = [new WalkClient(client, `walk-${index}`, `walk-${index}`), new IdModel(isSequence)];
      const [caller, worker] = [new WalkCaller(walk, model), new WalkWorker(walk, model, undefined)];
      const runTo = async (end: string): Promise<ModelRun> => {
        await caller.call(isSequence ? 'sequence + keep' : 'after', undefined, { isDelayed: false, endsAsFailed: true });
        const [run, outcome] = [model.runs.at(-1) as ModelRun, OUTCOMES[end]];
        if (outcome === undefined) await caller.call('cancel', run);
        else await worker.take().then(() => worker.end(run, outcome));
        return run;
      };
      return { earlier, later, walk, model, caller, runTo };
    });

  const before = async (): Promise<void> => {
    for (const { runTo, earlier } of walks) await runTo(earlier);
  };
  const after = async (): Promise<void> => {
    for (const { earlier, later, walk, model, caller, runTo } of walks) {
      const [first, second] = [model.runs[0] as ModelRun, await runTo(later)];
      if (partitionOfKey(first.key) !== partitionOfKey(second.key)) spread.add(`${earlier} ${later}`);
      await caller.call(deletion, second);
      for (const call of isSequence ? [] : (['get', 'send + alias'] as const)) await caller.call(call);
      if (model.runs.includes(first)) await caller.call('retryAll', first);
      await walk.check(model, 'a deletion');
    }
  };

  const outcome = await closing(
    [history],
    runCluster(stage, async () => {
      await world.settled(before(), 'the earlier runs do not end');
      adder.plan(4);
      stage.replicas.partitions = await adder.finish();
      await world.settled(after(), 'the later runs do not end');
    }),
  );
  expect(outcome.failure).toBe('');
  expect([...spread]).toEqual(expect.arrayContaining(['failed completed', 'failed canceled', 'canceled completed']));
});

test('a bulk retry skips a failure whose successor has completed and expired', { timeout: 600_000 }, async () => {
  const stage = createCluster(createSeededRandom(1), { ...ONE_CALM_BROKER, partitions: 1 });
  const { world } = stage;
  const { client, history } = withHistory(stage);
  const adder = world.add(new PartitionAdder(world));
  const walks = Array.from({ length: 2 * IDS }, (_, index) => {
    const [walk, model] = [new WalkClient(client, `walk-${index}`, `walk-${index}`), new IdModel(false)];
    const [caller, worker] = [new WalkCaller(walk, model), new WalkWorker(walk, model, undefined)];
    const runTo = async (outcome: Outcome): Promise<void> => {
      await caller.call('after', undefined, { isDelayed: false, endsAsFailed: true });
      await worker.take();
      await worker.end(model.runs.at(-1) as ModelRun, outcome);
    };
    return { walk, model, runTo };
  });
  const seen = new Set<string>();

  const before = async (): Promise<void> => {
    for (const { runTo } of walks) await runTo('giveUp');
  };
  const after = async (): Promise<void> => {
    for (const { walk, runTo } of walks) {
      walk.isBrief = true;
      await runTo('complete');
    }
    await client.pause(45_000);
    for (const { walk, model } of walks) {
      const [first, second] = model.runs as [ModelRun, ModelRun];
      expect(await walk.get(second.key)).toBeUndefined();
      const { count } = await client.insist(RunsService.retryRuns, RetryRunsRequest.fromPartial({ filter: { types: [walk.type] } }));
      seen.add(`${partitionOfKey(first.key) === partitionOfKey(second.key) ? 'here' : 'elsewhere'}: ${count} retried`);
    }
  };

  const outcome = await closing(
    [history],
    runCluster(stage, async () => {
      await world.settled(before(), 'the earlier runs do not end');
      adder.plan(2);
      stage.replicas.partitions = await adder.finish();
      await world.settled(after(), 'the later runs do not end');
    }),
  );
  expect(outcome.failure).toBe('');
  expect([...seen].sort()).toEqual(['elsewhere: 0 retried', 'here: 0 retried']);
});
