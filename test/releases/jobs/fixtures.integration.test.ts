/** This build finds the values that a release has stored with its own packages. The tests of one release build on each other. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as bpmn from '@millrace/bpmn';
import * as clientPackage from '@millrace/client';
import * as codec from '@millrace/codec';
import * as outbox from '@millrace/outbox';
import * as worker from '@millrace/worker';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { until } from '../../features/cluster/until.ts';
import { postgresPrograms } from '../../support/postgres-server.ts';
import { unpackFixture } from '../fixture.ts';
import { hasJobs, jobsFixtureFile, releases } from '../releases.ts';
import { type Application, ENDS, itemsOf, JOBS, type JobContents, openApplication, SCHEDULES, VALUES, WAIT_MS_MAX } from './application.ts';
import { relayRecorded } from './database.ts';

type Name = keyof typeof JOBS;

const timeout = WAIT_MS_MAX;
const DUE_AT = '2100-01-01T02:00:00.000Z';
const REPLAYED = { by: 'release', repeats: ['release 1', 'release 2'], failure: 'failed in release', got: null, last: 'later' };
const AFTER_TWO_HOURS = {
  delayed: { by: 'later' },
  sealedDelayed: { by: 'later' },
  backsOff: { by: 'later', attempt: 2 },
  sleeps: REPLAYED,
  sealedSleeps: REPLAYED,
  timesOut: REPLAYED,
};

let home: string;
let contents: JobContents;
let application: Application;
let client: clientPackage.Client;

const keysOf = (name: string): string[] => ENDS.map((end) => contents.keys[`${name} ${end}`] as string);
const firstOf = <T>(search: () => AsyncIterable<T>): Promise<T> => until(async () => (await itemsOf(search()))[0], timeout, String(search));
const enqueueAgain = (name: Name) => Promise.all(ENDS.map((end) => client.enqueue(JOBS[name].type, {}, { id: `${name} ${end}` })));

/** Each job returns its variables, and these further ones. */
async function expectResults(expected: Partial<Record<Name, object>>): Promise<void> {
  for (const [name, further] of Object.entries(expected))
    for (const key of keysOf(name))
      expect(await client.result(key, { timeout }), name).toEqual({ ...JOBS[name as Name].variables, ...further });
}

/** Until the end of the test, so no lease is open when the clock jumps. */
function serve(): void {
  const running = application.startWorker('later');
  onTestFinished(async () => void (await running.drain()));
}

describe.each(releases.filter(hasJobs))('the jobs of release $commit', (release) => {
  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'millrace-release-'));
    contents = unpackFixture<JobContents>(jobsFixtureFile(release), home);
    application = await openApplication({ bpmn, client: clientPackage, codec, outbox, worker }, home);
    client = application.client;
  });
  afterAll(async () => {
    await client.close();
    await application.broker.kill();
    rmSync(home, { recursive: true });
  });

  test('results, ids and options are kept', async () => {
    await expectResults({ finished: { by: 'release' }, sealedFinished: { by: 'release' } });
    for (const name of Object.keys(JOBS) as Name[])
      expect(await enqueueAgain(name), name).toMatchObject(keysOf(name).map((key) => ({ key, repeated: true })));
    for (const processInstanceKey of keysOf('waiting'))
      expect(await firstOf(() => client.jobs.search({ filter: { processInstanceKey } }))).toMatchObject({ priority: 7, retries: 4 });
  });

  test.each(ENDS)('schedules from before a %s have their settings', async (end) => {
    expect(await client.schedules.get(`daily ${end}`)).toMatchObject({ ...SCHEDULES.daily, isPaused: false, nextRunAt: DUE_AT });
    expect(await client.schedules.get(`paused ${end}`)).toMatchObject({ ...SCHEDULES.paused, isPaused: true });
  });

  test('waiting and failed jobs go on, and no finished step runs again', goOn);

  test('delays, sleeps, time-outs, schedules and ids end at their time', async () => {
    for (const key of Object.keys(AFTER_TWO_HOURS).flatMap(keysOf))
      expect(await client.instances.get(key)).toMatchObject({ state: 'ACTIVE' });
    await client.advanceClock({ by: '3h' });
    serve();
    await expectResults(AFTER_TWO_HOURS);
    for (const end of ENDS) {
      const key = await until(async () => (await client.schedules.get(`daily ${end}`)).lastRun?.key, timeout);
      expect(await client.result(key, { timeout })).toEqual({ ...SCHEDULES.daily.variables, scheduledAt: DUE_AT, by: 'later' });
      expect((await client.schedules.get(`paused ${end}`)).lastRun).toBeUndefined();
    }
    expect(await enqueueAgain('shortId')).toMatchObject(ENDS.map(() => ({ repeated: false })));
    expect(await enqueueAgain('finished')).toMatchObject(ENDS.map(() => ({ repeated: true })));
  });

  test.skipIf(postgresPrograms === undefined)('outbox rows are relayed with their variables and options', relayRows);
});

async function goOn(): Promise<void> {
  serve();
  for (const correlationKey of keysOf('waits')) await client.publishMessage({ name: 'paid', correlationKey, variables: { amount: 12 } });
  for (const processInstanceKey of keysOf('failed')) {
    const { errorMessage, jobKey, incidentKey } = await firstOf(() => client.incidents.search({ filter: { processInstanceKey } }));
    expect(errorMessage).toContain('refused by the release');
    await client.updateJobRetries({ jobKey: jobKey as string, retries: 1 });
    await client.resolveIncident({ incidentKey });
  }
  await expectResults({
    waiting: { by: 'later' },
    waits: { ...REPLAYED, got: { amount: 12 } },
    calls: { ...REPLAYED, got: { ...VALUES, by: 'later' } },
    failed: { by: 'later', attempt: 2 },
  });
}

async function relayRows(): Promise<void> {
  await client.deploy(new URL('../../models/pass-through.bpmn', import.meta.url));
  await relayRecorded(contents.outbox, client);
  const { key, repeated } = await client.enqueue('relayed', {}, { id: 'relayed' });
  expect(repeated).toBe(true);
  expect(await firstOf(() => client.jobs.search({ filter: { processInstanceKey: key } }))).toMatchObject({ priority: 3, retries: 6 });
  const running = worker
    .worker({ address: application.broker.gateway, log: worker.silentLogger })
    .task('relayed', async (job, ctx) => ({ job: job.variables, message: await ctx.waitFor('shipped', { correlationKey: 'order ä' }) }))
    .run();
  onTestFinished(async () => void (await running.drain()));
  expect(await client.result(key, { timeout })).toEqual({ job: VALUES, message: VALUES });
  const instance = await firstOf(() => client.instances.search({ filter: { processDefinitionId: 'pass-through' } }));
  expect(instance).toMatchObject({ businessId: 'order ä' });
  expect(await client.result(instance.processInstanceKey, { timeout })).toEqual(VALUES);
}
