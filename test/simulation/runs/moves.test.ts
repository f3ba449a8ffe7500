/** Lists and counts have a run once at each moment of its move. */
import { EnqueueJobRequest, JobsService } from '@millrace/proto/v1/jobs';
import { CountRunsRequest, ListRunsRequest, RunsService } from '@millrace/proto/v1/runs';
import { expect, test } from 'vitest';
import { partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { QueryProblem } from '../../../broker/src/shell/downstream/read-model/queries.ts';
import { moveInstance } from '../../../broker/src/shell/gateway/service/commands/move-instance.ts';
import type { GatewayContext } from '../../../broker/src/shell/gateway/service/context/gateway-context.ts';
import { submitCommand } from '../../../broker/src/shell/gateway/service/context/submit.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import type { Client } from './client.ts';
import { createCluster, runCluster } from './stages.ts';
import { closing, ONE_CALM_BROKER, withHistory } from './walk-stages.ts';

const filter = { types: ['work'], tags: ['tag'] };
const READS = {
  list: async (client: Client) => (await client.insist(RunsService.listRuns, ListRunsRequest.fromPartial({ filter }))).runs.length,
  count: async (client: Client) => Number((await client.insist(RunsService.countRuns, CountRunsRequest.fromPartial({ filter }))).waiting),
};

test.each(['list', 'count'] as const)('a %s has a run once while it moves', { timeout: 600_000 }, async (kind) => {
  const stage = createCluster(createSeededRandom(1), { ...ONE_CALM_BROKER, partitions: 2 });
  const { world } = stage;
  const { client, history } = withHistory(stage);
  const seen: Record<string, number> = {};

  const story = async (): Promise<void> => {
    const job = EnqueueJobRequest.fromPartial({ type: 'work', tags: { values: ['tag'] } });
    const { processInstanceKey: key } = await client.insist(JobsService.enqueueJob, job);
    const [first, second] = [partitionOfKey(key), 3 - partitionOfKey(key)];
    const move = (processInstanceKey: bigint, partitionId: number) =>
      submitCommand(moveInstance, { processInstanceKey, clusterId: 0, partitionId }, world.cluster.gateway(0) as GatewayContext);

    const moved = move(key, second);
    for (const lost of ['IMPORT', 'CONCLUDE', 'nothing']) {
      world.cluster.losesCommand = ({ intent }) => intent === lost;
      await client.pause(3_000);
      seen[`${lost} is lost`] = await READS[kind](client);
    }
    const there = await moved;
    if (isProblem(there)) throw new Error(there.problem);

    const ask = history.ask.bind(history);
    history.ask = async (query, options) => {
      history.ask = ask;
      const target = await ask(query, { ...options, partitions: [first] });
      await move(there.movedKey, first);
      await client.pause(100);
      const source = await ask(query, { ...options, partitions: [second] });
      if (isProblem<QueryProblem>(target) || isProblem<QueryProblem>(source)) throw new Error('the history does not answer');
      return { ...source, answers: [...target.answers, ...source.answers] };
    };
    await client.pause(3_000);
    seen['it moves between two answers'] = await READS[kind](client);
  };

  const outcome = await closing(
    [history],
    runCluster(stage, () => world.settled(story(), 'the story does not end')),
  );
  expect(outcome.failure).toBe('');
  expect(seen).toEqual({ 'IMPORT is lost': 1, 'CONCLUDE is lost': 1, 'nothing is lost': 1, 'it moves between two answers': 1 });
});
