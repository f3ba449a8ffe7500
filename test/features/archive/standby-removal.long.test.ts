/** A standby follows a cluster that deletes a partition and adds it again. */
import { existsSync } from 'node:fs';
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { partitionFolder } from '../../../broker/src/app/data-folder.ts';
import { create, history, SERVICE_TASK, takeJobs, temporaryPlaces } from '../../../broker/src/app/restore/restore.suite.ts';
import { StandbySite } from '../../faults/standby-site.ts';
import { startBrokerProcess } from '../../support/broker-process.ts';

const place = temporaryPlaces();
const WAIT = { timeout: 40_000 };

test('the promoted standby has the moved instances and those of the new partition', { timeout: 240_000 }, async () => {
  const standby = await StandbySite.at(place('standby'), place('archive'));
  const ports = ['--port', '0', '--management-port', '0', '--rest-port', '0'];
  const flags = ['--partitions', '2', '--archive', place('archive'), '--clock', 'controlled', ...ports];
  const [broker] = await Promise.all([startBrokerProcess(place('active'), flags), standby.start()]);
  const client = createClient({ address: broker.gateway, env: {}, deadline: '1m' });
  const promoted = createClient({ address: standby.gateway, env: {}, deadline: '1m' });
  onTestFinished(async () => void (await Promise.all([client.close(), promoted.close(), broker.kill(), standby.kill()])));
  await client.deploy(SERVICE_TASK);
  for (const label of ['a', 'b']) await create(client, label);
  await standby.caughtUp();
  await client.removePartitions({ partitionCount: 1, dropHistory: true });
  await expect.poll(() => client.partitionRemoval(), WAIT).toMatchObject({ drained: true });
  await client.advanceClock({ by: '2h' });
  await expect.poll(() => existsSync(partitionFolder(standby.dataDir, 2)), WAIT).toBe(false);
  await vi.waitFor(() => client.addPartitions({ partitionCount: 2 }), WAIT);
  const keys = [await create(client, 'c'), await create(client, 'd')];
  await expect.poll(() => standby.status(), WAIT).toMatchObject({ state: 'following', partitions: [{}, {}] });
  expect(await standby.promote()).toContain('Nothing was lost');
  expect((await takeJobs(promoted, 4)).map(({ variables }) => variables['label']).sort()).toEqual(['a', 'b', 'c', 'd']);
  await expect.poll(async () => Object.keys(await history(promoted)), WAIT).toEqual(expect.arrayContaining(keys));
});
