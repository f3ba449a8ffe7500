/** A call with an undo in a cluster whose upgrade is not finalized, and which therefore cannot store that undo. */
import { silentLogger, worker } from '@millrace/worker';
import { expect, onTestFinished, test } from 'vitest';
import { LEVELS } from '../../../broker/src/core/protocol/levels.ts';
import { systemPlatform } from '../../../broker/src/shell/platform/platform.ts';
import { startCluster } from '../cluster/cluster.ts';
import { connect } from '../cluster/connect.ts';
import { inProcess } from '../cluster/in-process.ts';

/** This build knows the features of all levels, but never raises its cluster above level 5. */
const AT_LEVEL_5 = { platform: { ...systemPlatform, build: { id: 'unfinalized', levels: { ...LEVELS, max: 5 } } } };

test.each(['call', 'callAll'] as const)('%s with an undo starts no child, and its incident names the remedy', async (method) => {
  const flags = { partitions: '1', replicationFactor: '1', readModel: 'off' };
  const cluster = await startCluster(inProcess(AT_LEVEL_5), { brokers: 1, flags });
  onTestFinished(() => cluster.stop());
  const client = connect(cluster.brokers[0], { deadline: '30s' });
  const pay = { job: 'pay' };
  const paid: unknown[] = [];
  const running = worker({ client, log: silentLogger })
    .task('pay', (job) => void paid.push(job.variables))
    .task('order', async (_job, ctx) => {
      await ctx.call('fee', pay, { n: 0 });
      const options = { undo: () => {} };
      await (method === 'call' ? ctx.call('pay', pay, { n: 1 }, options) : ctx.callAll('pay', pay, [{ n: 1 }], options));
    })
    .run();
  onTestFinished(async () => void (await running.drain()));

  const { key } = await client.enqueue('order', {}, { onExhausted: 'fail' });
  await expect
    .poll(() => client.runs.get(key), { timeout: 30_000 })
    .toMatchObject({ hasIncident: true, error: expect.stringMatching(/feature level 6.*millrace admin finalize/) });
  expect(paid).toEqual([{ n: 0 }]);
});
