/** `npm run try -- archive`: uses a real S3 server as the archive, also while it stands still or refuses the broker. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from '@millrace/client';
import { openArchiveStore } from '../../../broker/src/shell/downstream/archive/stores/open-store.ts';
import { storeCases } from '../../../broker/src/shell/downstream/archive/testing/store-cases.ts';
import { startBrokerProcess } from '../../support/broker-process.ts';
import { eventually } from '../exporters/target.ts';
import { millrace, succeeds } from './program.ts';
import { hasS3Server, NO_S3_SERVER, type S3Server, startS3Server } from './s3-server.ts';

/** One more than a page of a listing has. */
const MANY_OBJECTS = 1_001;

async function longListing(server: S3Server): Promise<void> {
  const store = await openArchiveStore(server.url('long'));
  const keys = Array.from({ length: MANY_OBJECTS }, (_, index) => `log/${String(index).padStart(4, '0')}`);
  for (let at = 0; at < keys.length; at += 20) await Promise.all(keys.slice(at, at + 20).map((key) => store.put(key, Buffer.from(key))));
  const listed: string[] = [];
  for await (const { key } of store.list('log/', 'log/')) listed.push(key);
  assert.deepEqual(listed, keys);
  await store.delete(keys);
  for await (const { key } of store.list('log/')) assert.fail(`${key} is left`);
  store.close();
}

async function refusals(server: S3Server): Promise<void> {
  const said = async (archive: string, environment = {}) => (await millrace(['backup', 'list', '--archive', archive], environment)).stderr;
  assert.match(await said(server.url('x'), { AWS_SECRET_ACCESS_KEY: 'wrong' }), /check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY/);
  assert.match(await said(`s3://missing/x?endpoint=${server.endpoint}`), /create the bucket/);
  // The endpoint comes from the environment.
  assert.match(await said('s3://backups/nothing'), /^s3:\/\/backups\/nothing is not an archive/);
}

async function frozenStore(server: S3Server): Promise<void> {
  const [folder, archive] = [mkdtempSync(join(tmpdir(), 'millrace-archive-')), server.url('a broker/ü')];
  const broker = await startBrokerProcess(folder, ['--archive', archive, '--partitions', '2']);
  const client = createClient({ address: broker.gateway, env: {} });
  const ageMs = async (): Promise<number> => Math.max(...((await client.clusterState()).archive ?? []).map((one) => one.ageMs));
  try {
    await client.deploy(new URL('../../models/service-task.bpmn', import.meta.url));
    await succeeds('backup', '--address', broker.gateway);
    server.child.kill('SIGSTOP');
    while ((await ageMs()) < 8_000) await client.createInstance({ processId: 'service-task' }, { deadline: '5s' });
    server.child.kill('SIGCONT');
    await eventually(async () => assert.ok((await ageMs()) < 2_000), 'The archive does not catch up');
    assert.equal((await succeeds('backup', 'list', '--archive', archive)).match(/can be restored from/g)?.length, 1);
    await succeeds('restore', '--archive', archive, '--verify');
    server.child.kill('SIGSTOP');
    assert.equal(await broker.stop(), 0);
  } finally {
    server.child.kill('SIGCONT');
    await Promise.all([client.close(), broker.kill()]);
    rmSync(folder, { recursive: true, force: true });
  }
}

const cases: Record<string, (server: S3Server) => Promise<void>> = {
  'a listing has several pages': longListing,
  'wrong credentials, buckets and prefixes are named': refusals,
  'a broker works and stops while the store stands still, and the archive catches up': frozenStore,
};
for (const [index, [name, run]] of Object.entries(storeCases).entries())
  cases[name] = async (server) => {
    const store = await openArchiveStore(server.url(`case-${index}`));
    await run(store).finally(() => store.close());
  };

if (!hasS3Server()) throw new Error(`Expected an S3 server: ${NO_S3_SERVER}`);
const started = await startS3Server();
for (const [name, run] of Object.entries(cases)) {
  const error = await run(started).catch((thrown: unknown) => thrown);
  console.log(error === undefined ? 'ok' : 'FAILED', name, error ?? '');
  if (error !== undefined) process.exitCode = 1;
}
await started.stop();
