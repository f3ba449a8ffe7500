/** This build goes on with the data of every release. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { succeeds } from '../archive/program.ts';
import { startBrokerProcess } from '../broker-process.ts';
import { until } from '../cluster/until.ts';
import { unpackFixture } from './fixture.ts';
import { fixtureFile, releases } from './releases.ts';
import { Stages } from './stages.ts';
import { FLAGS, stories, WAITED } from './stories.ts';

const WAIT_MS_MAX = 30_000;
const cases = releases.flatMap((release) => ['opens', 'is restored'].map((how) => ({ ...release, how })));

test.each(cases)('the data of release $commit $how, and all its instances run to their end', async ({ how, ...release }) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'millrace-release-'));
  const { waiting, finished } = unpackFixture(fixtureFile(release), dataDir);
  if (how === 'is restored') await succeeds('restore', '--data-dir', dataDir);
  const broker = await startBrokerProcess(dataDir, FLAGS);
  const client = createClient({ address: broker.gateway, env: {} });
  onTestFinished(async () => {
    await client.close();
    await broker.kill();
    rmSync(dataDir, { recursive: true });
  });
  const search = async (collection: string, filter: object): Promise<readonly Record<string, string>[]> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ filter }) };
    const answer = await fetch(`http://${broker.rest}/v2/${collection}/search`, request);
    return ((await answer.json()) as { items?: Record<string, string>[] }).items ?? [];
  };
  const keysIn = async (state: string) => (await search('process-instances', { state })).map((item) => item['processInstanceKey']);
  expect(waiting.length).toBeGreaterThan(0);
  await client.resumeCluster();
  await client.advanceClock({ by: WAITED });
  const stages = new Stages(client);
  for (const { story, key, orderId } of waiting) {
    const keyIn = (collection: string, member: string): Promise<string> =>
      until(async () => (await search(collection, { processInstanceKey: key }))[0]?.[member], WAIT_MS_MAX, `${collection} of ${orderId}`);
    await stories[story]?.end?.({ ...stages.of(key, orderId), keyIn });
  }
  const all = [...finished, ...waiting.map(({ key }) => key)];
  await expect.poll(() => keysIn('COMPLETED'), { timeout: 30_000 }).toEqual(expect.arrayContaining(all));
  expect(await keysIn('ACTIVE')).toEqual([]);
});
