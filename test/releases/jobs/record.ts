/** Lets the broker and the packages of a release write jobs, journals, schedules, sealed values and outbox rows into a fixture. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { programIn } from '../../../tools/build/built-commit.mjs';
import { until } from '../../features/cluster/until.ts';
import { packFixture } from '../fixture.ts';
import {
  type Application,
  ENDS,
  itemsOf,
  JOBS,
  type JobContents,
  openApplication,
  SCHEDULES,
  type Sdk,
  SECRETS,
  sdkIn,
  VALUES,
  WAIT_MS_MAX,
} from './application.ts';
import { recordOutbox } from './database.ts';

/** `folder`: the built release. */
export async function recordJobs(folder: string, file: URL): Promise<void> {
  const sdk = sdkIn(folder);
  const home = mkdtempSync(join(tmpdir(), 'millrace-release-'));
  const keys: Record<string, string> = {};
  for (const end of ENDS) {
    const application = await openApplication(sdk, home, programIn(folder));
    Object.assign(keys, await fill(application, end));
    await application.client.close();
    await application.broker[end]();
  }
  assertEncoded(home);
  packFixture(home, { keys, outbox: await writeOutbox(sdk) } satisfies JobContents, file);
  rmSync(home, { recursive: true });
}

async function fill(application: Application, end: string): Promise<JobContents['keys']> {
  const { client, keyStore } = application;
  const running = application.startWorker('release');
  const keys: Record<string, string> = {};
  for (const [name, { type, variables, options }] of Object.entries(JOBS)) {
    const id = `${name} ${end}`;
    const { key } = await client.enqueue(type, variables, { ...options, id });
    keys[id] = key;
    if (type !== 'unserved' && !('delay' in options)) await until(() => hasRun(application, type, key), WAIT_MS_MAX, `a run of '${id}'`);
  }
  await running.drain();
  for (const [name, settings] of Object.entries(SCHEDULES)) await client.schedules.set({ ...settings, id: `${name} ${end}` });
  await client.schedules.pause(`paused ${end}`);
  await keyStore.rotate(String(SECRETS.customerId));
  return keys;
}

/** Whether the job has finished, has failed or is parked, as its type demands. */
async function hasRun({ client }: Application, type: string, processInstanceKey: string): Promise<boolean> {
  if (type === 'echo') return (await client.result(processInstanceKey, { timeout: WAIT_MS_MAX })) !== undefined;
  const filter = { processInstanceKey };
  if (type === 'flaky')
    return (await itemsOf(client.jobs.search({ filter }))).some(({ errorMessage }) => errorMessage?.includes('refused'));
  return (await itemsOf(client.journalEntries.search({ filter }))).some(({ state }) => state === 'OPEN');
}

/** A fixture with plain values would pass its test, too. */
function assertEncoded(home: string): void {
  const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const isStored = (text: string): boolean => files.some(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(text));
  assert.ok(isStored(String(VALUES.big)) && !isStored(SECRETS.iban), 'Expected the plain values in the files, and not the sealed one');
  assert.notDeepEqual(readdirSync(join(home, 'objects')), [], 'Expected large values in the object store');
}

function writeOutbox(sdk: Sdk): Promise<JobContents['outbox']> {
  return recordOutbox(sdk, async (outbox) => {
    await outbox.enqueue('relayed', VALUES, { id: 'relayed', attempts: 6, priority: 3 });
    await outbox.createInstance({ processId: 'pass-through', businessId: 'order ä', variables: VALUES });
    await outbox.publishMessage({ name: 'shipped', correlationKey: 'order ä', messageId: 'parcel', timeToLive: '2h', variables: VALUES });
  });
}
