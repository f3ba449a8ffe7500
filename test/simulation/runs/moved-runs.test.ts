/** A run that has moved is still the same run for bulk calls, for filters by time, and for its id. */
import { EnqueueJobRequest, JobsService } from '@millrace/proto/v1/jobs';
import { ListRunsRequest, RunFilter, RunRef, RunState, RunsService } from '@millrace/proto/v1/runs';
import { expect, test } from 'vitest';
import { partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { moveInstance } from '../../../broker/src/shell/gateway/service/commands/move-instance.ts';
import type { GatewayContext } from '../../../broker/src/shell/gateway/service/context/gateway-context.ts';
import { submitCommand } from '../../../broker/src/shell/gateway/service/context/submit.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { createActors } from '../fleet/actors.ts';
import { startProcesses } from '../fleet/world.ts';
import { Client } from './client.ts';
import { IdModel, type ModelRun } from './id-model.ts';
import { createCluster, runCluster } from './stages.ts';
import { WalkCaller } from './walk-caller.ts';
import { WalkClient } from './walk-client.ts';
import { closing, ONE_CALM_BROKER, withHistories, withHistory } from './walk-stages.ts';
import { WalkWorker } from './walk-worker.ts';

const PARTITIONS = 3;
/** Enough for some to get a new owner. */
const SEQUENCES = 6;
const HOUR_MS = 3_600_000n;

interface Scene {
  readonly client: Client;
  /** Resolves with the key of a new, delayed run. */
  enqueue(name: string): Promise<bigint>;
  /** Moves a run to the next partition, and resolves with its new key. */
  move(key: bigint): Promise<bigint>;
  /** The names of the runs of a filter. */
  names(filter: Partial<RunFilter>): Promise<string[]>;
}

async function play(story: (scene: Scene) => Promise<void>): Promise<void> {
  const stage = createCluster(createSeededRandom(1), { ...ONE_CALM_BROKER, partitions: PARTITIONS });
  const { world } = stage;
  const { client, history } = withHistory(stage);
  const scene: Scene = {
    client,
    async enqueue(name) {
      const job = EnqueueJobRequest.fromPartial({ type: 'work', tags: { values: [name] }, delayMs: HOUR_MS });
      const { processInstanceKey } = await client.insist(JobsService.enqueueJob, job);
      await client.pause(10);
      return processInstanceKey;
    },
    async move(processInstanceKey) {
      const request = { processInstanceKey, clusterId: 0, partitionId: (partitionOfKey(processInstanceKey) % PARTITIONS) + 1 };
      const moved = await submitCommand(moveInstance, request, world.cluster.gateway(0) as GatewayContext);
      if (isProblem(moved)) throw new Error(moved.problem);
      await client.pause(500);
      return moved.movedKey;
    },
    async names(filter) {
      const { runs } = await client.insist(RunsService.listRuns, ListRunsRequest.fromPartial({ filter: { types: ['work'], ...filter } }));
      return runs.flatMap(({ tags }) => tags).sort();
    },
  };
  const outcome = await closing(
    [history],
    runCluster(stage, () => world.settled(story(scene), 'the story does not end')),
  );
  expect(outcome.failure).toBe('');
}

const delayed = { states: [RunState.RUN_STATE_DELAYED] };

test.each([
  ['cancelRuns', 1],
  ['cancelRuns', 2],
  ['retryRuns', 1],
  ['retryRuns', 3],
] as const)('%s finds a run that moves %i times between two pages, and leaves a later run', { timeout: 600_000 }, (method, moves) =>
  play(async ({ client, enqueue, move, names }) => {
    const keys = [await enqueue('a'), await enqueue('b'), await enqueue('c')];
    const request = { filter: RunFilter.fromPartial({ types: ['work'], ...delayed }), pageSize: 1 };
    let page = await client.insist(RunsService[method], { ...request, pageToken: '' });
    const total = { count: page.count, skipped: page.skipped };

    let [earlier, later] = [keys[1] as bigint, await enqueue('later')];
    for (let count = 0; count < moves; count++) [earlier, later] = [await move(earlier), await move(later)];
    while (page.nextPageToken !== '') {
      page = await client.insist(RunsService[method], { ...request, pageToken: page.nextPageToken });
      total.count += page.count;
      total.skipped += page.skipped;
    }

    expect(total).toEqual({ count: 3, skipped: 0 });
    expect(await names(delayed)).toEqual(['later']);
  }),
);

test('a list has each run once, whether that moves before or after its page', { timeout: 600_000 }, () =>
  play(async ({ client, enqueue, move }) => {
    const keys = [await enqueue('a'), await enqueue('b'), await enqueue('c'), await enqueue('d')];
    await move(keys[0] as bigint);
    const listed: string[] = [];
    let pageToken = '';
    do {
      const page = await client.insist(RunsService.listRuns, ListRunsRequest.fromPartial({ filter: delayed, pageSize: 2, pageToken }));
      if (pageToken === '') for (const key of keys.slice(1)) await move(await move(key));
      listed.push(...page.runs.flatMap(({ tags }) => tags));
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    expect(listed).toEqual(['a', 'd', 'c', 'b']);
  }),
);

test('retryRuns leaves a run that moves after its retry, and matches again', { timeout: 600_000 }, () =>
  play(async ({ client, enqueue, move }) => {
    const keys = [await enqueue('a'), await enqueue('b')];
    const request = { filter: RunFilter.fromPartial({ states: [RunState.RUN_STATE_DELAYED, RunState.RUN_STATE_WAITING] }), pageSize: 1 };
    let page = await client.insist(RunsService.retryRuns, { ...request, pageToken: '' });
    let met = page.count + page.skipped;
    await move(keys[0] as bigint);
    while (page.nextPageToken !== '') {
      page = await client.insist(RunsService.retryRuns, { ...request, pageToken: page.nextPageToken });
      met += page.count + page.skipped;
    }
    expect(met).toBe(2);
  }),
);

test('a moved run keeps its enqueue time, also for the filter `before`', { timeout: 600_000 }, () =>
  play(async ({ client, enqueue, move, names }) => {
    const [key] = [await enqueue('moved'), await enqueue('stays')];
    const timeOf = async () => (await client.insist(RunsService.getRun, { ref: RunRef.create({ key }) })).run?.enqueuedAtMs ?? 0n;
    const enqueuedAtMs = await timeOf();
    await client.pause(1_000);
    await move(await move(key));

    expect(await names({ beforeMs: enqueuedAtMs })).toEqual([]);
    expect(await names({ beforeMs: enqueuedAtMs + 1n })).toEqual(['moved']);
    const filter = RunFilter.fromPartial({ beforeMs: enqueuedAtMs + 1n });
    expect(await client.insist(RunsService.cancelRuns, { filter, pageToken: '', pageSize: 0 })).toMatchObject({ count: 1 });
    expect(await names(delayed)).toEqual(['stays']);
    expect(await timeOf()).toBe(enqueuedAtMs);
  }),
);

test.each(['complete', 'giveUp'] as const)(
  'the retry of a run that has moved to the new owner of its sequence takes its id over (%s)',
  { timeout: 600_000 },
  async (end) => {
    const withoutOthers = { callRate: 0, changeRate: 0, weighRate: 0, moveRate: 0, mistakes: [] };
    const actors = createActors(1, { clusters: 2, founders: 1, isReplicated: false, ...withoutOthers });
    const { world, knobs, fleet, operator, mover } = actors;
    const histories = withHistories(actors);
    const client = new Client(world, () => fleet.anyProxy());
    const walks = Array.from({ length: SEQUENCES }, (_, index) => {
      const [walk, model] = [new WalkClient(client, `walk-${index}`, `walk-${index}`), new IdModel(true)];
      return { model, caller: new WalkCaller(walk, model), worker: new WalkWorker(walk, model, undefined) };
    });

    const story = async (): Promise<void> => {
      for (const { caller } of walks) await caller.call('sequence + keep', undefined, { isDelayed: false, endsAsFailed: true });
      for (const cluster of fleet.clusters.slice(1)) expect(await operator.change('add', cluster)).toBeUndefined();
      await client.pause(5_000);
      for (const { model, caller, worker } of walks) {
        const run = model.runs[0] as ModelRun;
        if ((await mover.submit({ processInstanceKey: run.key, clusterId: 1, partitionId: 0 })) !== undefined) continue;
        mover.noteMoves();
        await worker.take();
        await worker.end(run, end);
        await caller.call('retry + input', run);
        await caller.call('cancel', model.runs.at(-1));
        await client.pause(1_000);
        expect(await caller.call('sequence + fail')).toEqual([{ call: 'sequence + fail', state: 'canceled' }]);
      }
    };
    const script = (): Promise<void> => startProcesses(actors).then(() => world.settled(story(), 'the story does not end'));

    expect((await closing(histories, world.run(knobs, script))).failure).toBe('');
    expect(mover.formerKeys.size).toBeGreaterThan(0);
  },
);
