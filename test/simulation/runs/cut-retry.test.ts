/** The old key of a retry leads to the new run, also if the call was cut short before its link. */
import { RetryRunWithRequest, RunRef, RunsService } from '@millrace/proto/v1/runs';
import { afterEach, expect, test, vi } from 'vitest';
import { runCommands } from '../../../broker/src/core/engine/commands/run.ts';
import { partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { rejection } from '../../../broker/src/core/protocol/record.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { PartitionAdder } from '../world/partition-adder.ts';
import { IdModel, type ModelRun } from './id-model.ts';
import { createCluster, runCluster } from './stages.ts';
import { WalkCaller } from './walk-caller.ts';
import { stateOf, WalkClient, wireState } from './walk-client.ts';
import { closing, ONE_CALM_BROKER, withHistory } from './walk-stages.ts';
import { WalkWorker } from './walk-worker.ts';

/** Enough for some to get a new owner, and some to keep theirs. */
const IDS = 8;

afterEach(() => void vi.restoreAllMocks());

test.each(['failed', 'canceled'] as const)('the retry of a %s run loses its link', { timeout: 600_000 }, async (end) => {
  const stage = createCluster(createSeededRandom(1), { ...ONE_CALM_BROKER, partitions: 1 });
  const { world } = stage;
  const { client, history } = withHistory(stage);
  const adder = world.add(new PartitionAdder(world));
  const walks = Array.from({ length: IDS }, (_, index) => ({
    walk: new WalkClient(client, `walk-${index}`, `walk-${index}`),
    model: new IdModel(false),
  }));
  const seen = new Set<string>();

  const before = async (): Promise<void> => {
    for (const { walk, model } of walks) {
      const [caller, worker] = [new WalkCaller(walk, model), new WalkWorker(walk, model, undefined)];
      await caller.call('after', undefined, { isDelayed: false, endsAsFailed: true });
      if (end === 'canceled') await caller.call('cancel');
      else await worker.take().then(() => worker.end(model.runs[0] as ModelRun, 'giveUp'));
    }
  };
  const after = async (): Promise<void> => {
    for (const { walk, model } of walks) {
      const [{ key }, ref] = [model.runs[0] as ModelRun, RunRef.create({ type: walk.type, id: walk.id })];
      const ifStates = [wireState(end), wireState('waiting')];
      const retry = () => client.call(RunsService.retryRunWith, RetryRunWithRequest.fromPartial({ ref, ifStates }));
      const stateAtOldKey = async () => await walk.get(key).then((run) => run && stateOf(run));
      const link = vi.spyOn(runCommands, 'LINK').mockReturnValue(rejection('INVALID_STATE', 'the link is lost'));
      expect(isProblem(await retry())).toBe(true);
      link.mockRestore();
      const { run } = await client.insist(RunsService.getRun, { ref });
      const where = partitionOfKey(run?.key ?? 0n) === partitionOfKey(key) ? 'here' : 'elsewhere';
      const first = await stateAtOldKey();
      expect(await retry()).toMatchObject({ run: { key: run?.key } });
      seen.add(`${where}: ${first}, then ${await stateAtOldKey()}`);
    }
  };

  const outcome = await closing(
    [history],
    runCluster(stage, async () => {
      await world.settled(before(), 'the runs do not end');
      adder.plan(2);
      stage.replicas.partitions = await adder.finish();
      await world.settled(after(), 'the retries do not end');
    }),
  );
  expect(outcome.failure).toBe('');
  expect([...seen].sort()).toEqual([`elsewhere: ${end}, then waiting`, 'here: waiting, then waiting']);
});
