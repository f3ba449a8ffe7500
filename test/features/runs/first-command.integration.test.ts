/** A new broker has all of its features before its log has named a feature level. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../broker/src/app/broker.ts';
import { resolveConfig } from '../../../broker/src/app/config/config.ts';
import { LEVELS } from '../../../broker/src/core/protocol/levels.ts';

test('the first command gets the defaults of the highest level', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'millrace-first-command-'));
  const broker = await startBroker(resolveConfig({ flags: { dataDir, port: '0', managementPort: '0', restPort: '0' }, environment: {} }));
  onTestFinished(async () => {
    await broker.stop();
    rmSync(dataDir, { recursive: true });
  });
  await using client = createClient({ address: broker.gatewayAddress, env: {} });
  expect((await client.clusterState()).featureLevel).toBe(LEVELS.max);
  await client.schedules.set({ id: 'nightly', job: 'report', every: '1h' });
  expect(await client.schedules.get('nightly')).toMatchObject({ overlap: 'auto' });
});
