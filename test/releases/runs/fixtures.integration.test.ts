/** This build ends the stories of runs and steps that a release has begun. The tests of one release build on each other. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as bpmn from '@millrace/bpmn';
import * as clientPackage from '@millrace/client';
import * as codec from '@millrace/codec';
import * as outbox from '@millrace/outbox';
import * as worker from '@millrace/worker';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LEVELS } from '../../../broker/src/core/protocol/levels.ts';
import { type BrokerProcess, startBrokerProcess } from '../../support/broker-process.ts';
import { postgresPrograms } from '../../support/postgres-server.ts';
import { unpackFixture } from '../fixture.ts';
import { itemsOf, VALUES, WAIT_MS_MAX } from '../jobs/application.ts';
import { relayRecorded } from '../jobs/database.ts';
import { hasRuns, releases, runsFixtureFile } from '../releases.ts';
import { FLAGS } from '../stories.ts';
import { type Application, connect, listAll, RELAYED, ROUNDS, type RunContents, stories, timeAfter } from './application.ts';

const SOON = { timeout: WAIT_MS_MAX };
const sdk = { bpmn, client: clientPackage, codec, outbox, worker };

let home: string;
let contents: RunContents;
let broker: BrokerProcess;
let application: Application;
let client: clientPackage.Client;

describe.each(releases.filter(hasRuns))('the runs of release $commit', (release) => {
  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'millrace-release-'));
    contents = unpackFixture<RunContents>(runsFixtureFile(release), home);
    broker = await startBrokerProcess(join(home, 'data'), FLAGS);
    application = connect({ by: 'later', sdk, notes: contents.notes, releaseLevel: release.level }, home, broker.gateway, ROUNDS);
    client = application.client;
    await client.pinClock({ time: timeAfter(ROUNDS.length) });
  });
  afterAll(async () => {
    await client.close();
    await broker.kill();
    rmSync(home, { recursive: true });
  });

  test('at the new level, runs and schedules are listed as the release has listed them', async () => {
    await expect.poll(async () => (await client.clusterState()).featureLevel, SOON).toBe(LEVELS.max);
    await expect.poll(() => listAll(client), SOON).toMatchObject(contents.listed);
  });

  describe.each(['resume', 'finish'] as const)('%s', (act) => {
    beforeAll(async () => {
      if (act === 'finish') await client.advanceClock({ by: '3h' });
      const running = application.startWorker();
      // No lease of the worker is open when the clock jumps.
      return () => running.drain();
    });

    test.each(Object.entries(stories).filter(([, story]) => act in story))('%s', async (_name, story) => {
      const ends = application.plays.filter((play) => play.story === story).map(async ({ stage }) => story[act]?.(stage));
      await expect(Promise.all(ends)).resolves.toHaveLength(ROUNDS.length);
    });
  });

  test('no run is left open', async () => {
    const isOpen = ({ times }: clientPackage.RunSummary): boolean => times.endedAt === undefined;
    await expect.poll(async () => (await itemsOf(client.runs.list())).filter(isOpen), SOON).toEqual([]);
  });

  test.skipIf(postgresPrograms === undefined)('outbox rows are relayed in their sequence, with their options', async () => {
    await relayRecorded(contents.outbox, client);
    const relayed = async () => {
      const keys = (await itemsOf(client.runs.list({ job: 'relayed' }))).map(({ key }) => key);
      return Promise.all(keys.sort().map((key) => client.runs.get(key)));
    };
    const options = { ...RELAYED, tags: expect.arrayContaining([...RELAYED.tags]) };
    await expect.poll(relayed, SOON).toMatchObject([
      { ...options, input: VALUES, times: { dueAt: '2101-01-01T00:00:00.000Z' } },
      { ...options, input: { isSecond: true }, state: 'waiting' },
    ]);
  });
});
