/** This build goes on with the data of every release. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { succeeds } from '../features/archive/program.ts';
import { startBrokerProcess } from '../support/broker-process.ts';
import { unpackFixture } from './fixture.ts';
import { fixtureFile, releases } from './releases.ts';
import { FLAGS, WAITED } from './stories.ts';
import { endStories } from './story-runs.ts';

const cases = releases.flatMap((release) => ['opens', 'is restored'].map((how) => ({ ...release, how })));

test.each(cases)('the data of release $commit $how, and all its instances run to their end', async ({ how, ...release }) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'millrace-release-'));
  const contents = unpackFixture(fixtureFile(release), dataDir);
  if (how === 'is restored') await succeeds('restore', '--data-dir', dataDir);
  const broker = await startBrokerProcess(dataDir, FLAGS);
  const client = createClient({ address: broker.gateway, env: {} });
  onTestFinished(async () => {
    await client.close();
    await broker.kill();
    rmSync(dataDir, { recursive: true });
  });
  await client.resumeCluster();
  await client.advanceClock({ by: WAITED });
  expect(await endStories(client, broker.rest ?? '', contents)).toEqual([]);
});
