/** Accepted work ends on a nearly full disk, also if it needs a job type that the broker has never seen. */
import { createClient } from '@millrace/client';
import { silentLogger, worker } from '@millrace/worker';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DiskClaims } from '../../broker/src/shell/partition/replica/budgets/disk-claims.ts';
import { startCluster } from '../cluster/cluster.ts';
import { inProcess } from '../cluster/in-process.ts';

const timeout = 60_000;

test('a job calls a new job type on a full disk', { timeout: 3 * timeout }, async () => {
  const cluster = await startCluster(inProcess(), { brokers: 1, flags: { partitions: '3' } });
  onTestFinished(() => cluster.stop());
  const client = createClient({ address: cluster.brokers[0]?.gatewayAddress, env: {}, retry: false, deadline: '1m' });
  onTestFinished(() => client.close());
  const runs = await Promise.all([1, 2, 3].map((n) => client.enqueue('parent', { n })));
  const room = vi.spyOn(DiskClaims.prototype, 'renew').mockReturnValue(-1);
  onTestFinished(() => room.mockRestore());
  await expect.poll(() => cluster.brokers[0]?.partitions.some((one) => one.status().health === 'healthy'), { timeout }).toBe(false);
  await expect(client.enqueue('child', { n: 0 })).rejects.toThrow('nearly full');

  const running = worker({ client, log: silentLogger })
    .task('parent', ({ variables }, ctx) => ctx.call('double', { job: 'child' }, variables))
    .task<{ n: number }>('child', ({ variables }) => ({ twice: 2 * variables.n }))
    .run();
  onTestFinished(async () => void (await running.drain()));
  const results = await Promise.all(runs.map(({ key }) => client.result(key, { timeout })));
  expect(results).toEqual([{ twice: 2 }, { twice: 4 }, { twice: 6 }]);
});
