/** A standby as an operator meets it: real processes, commands and messages. */

import { cpSync, readFileSync, renameSync, symlinkSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { create, history, SERVICE_TASK, takeJobs, temporaryPlaces } from '../../../broker/src/app/restore/restore.suite.ts';
import { putPromotion } from '../../../broker/src/shell/downstream/archive/format/promotions.ts';
import { openArchiveStore } from '../../../broker/src/shell/downstream/archive/stores/open-store.ts';
import { StandbySite } from '../../faults/standby-site.ts';
import { startBrokerProcess, startServer } from '../../support/broker-process.ts';
import { connect } from '../cluster/connect.ts';
import { millrace, succeeds } from './program.ts';

const place = temporaryPlaces();
const archive = place('archive');
const PORTS = ['--port', '0', '--management-port', '0', '--rest-port', '0'];
const WAIT = { timeout: 60_000 };
const ends: (() => Promise<unknown>)[] = [];
afterAll(() => Promise.all(ends.map((end) => end())));

async function refusal(...words: readonly string[]): Promise<string> {
  const { code, stderr } = await millrace(words);
  return `${code}: ${stderr}`;
}

test('a fail-over lists what it has lost and fences the former site, and the fail-back loses nothing', { timeout: 300_000 }, async () => {
  const [east, west] = [await StandbySite.at(place('east'), archive), await StandbySite.at(place('west'), archive)];
  const brokerFlags = ['--partitions', '2', '--archive', archive, ...PORTS];
  const [broker] = await Promise.all([startBrokerProcess(east.dataDir, brokerFlags), west.start()]);
  ends.push(...[broker, east, west].map((one) => () => one.kill()));
  const first = connect(broker.gateway, { deadline: '1m' });
  await first.deploy(SERVICE_TASK);
  const finished = await create(first, 'finished');
  for (const { key } of await takeJobs(first, 1)) await first.completeJob({ jobKey: key });
  const running = await create(first, 'running');
  await west.caughtUp();
  expect(await succeeds('status', '--standby', west.management)).toMatch(/following, [\d.]+ s behind\n.*\n1 +\d+ +yes\n2 +\d+ +yes/);
  const metrics = await (await fetch(`http://${west.management}/metrics`)).text();
  const alerts = readFileSync(new URL('../../../deploy/monitoring/alerts.yml', import.meta.url), 'utf8');
  expect(metrics).toContain('millrace_standby_healthy 1');
  expect(metrics.match(/^millrace_\w+/gm)).toEqual(alerts.match(/millrace_standby_\w+/g));

  // The standby misses the last instance, and then the archive is gone with the site.
  await west.kill();
  const lost = await create(first, 'lost');
  await broker.kill();
  expect(await refusal('broker', '--data-dir', west.dataDir, ...PORTS)).toMatch(/^1: .*belongs to a standby/);
  await expect(east.start()).rejects.toThrow('no standby has replaced');
  renameSync(archive, place('away'));
  await west.start();
  await expect(west.promote('--force')).rejects.toThrow('confirm with --yes');
  await expect(west.promote('--force', '--yes')).rejects.toThrow('add --as-is');
  expect(await west.promote('--force', '--yes', '--as-is')).toContain('It has all work up to');
  const second = connect(west.gateway, { deadline: '1m' });
  const jobs = await takeJobs(second, 1);
  expect(jobs.map(({ processInstanceKey }) => processInstanceKey)).toEqual([running]);

  expect(await refusal('broker', '--data-dir', east.dataDir, ...brokerFlags)).toMatch(/^1: .*has replaced this cluster/);
  await east.start();
  const listed = await succeeds('log', 'lost', east.dataDir, '--archive', archive, '--json');
  expect([listed.includes('"label":"lost"'), listed.includes('"label":"running"')]).toEqual([true, false]);

  await east.caughtUp();
  const last = await create(second, 'last');
  expect(await east.promote()).toContain('Nothing was lost');
  const third = connect(east.gateway, { deadline: '1m' });
  for (const { key } of jobs) await third.completeJob({ jobKey: key });
  await expect.poll(() => history(third), WAIT).toEqual({ [finished]: 'COMPLETED', [running]: 'COMPLETED', [last]: 'ACTIVE' });
  expect(last).not.toBe(lost);
  await expect.poll(async () => (await west.status())?.state, WAIT).toBe('following');
});

test('a request without a standby is canceled, and the second of two promoted sites gives way', { timeout: 300_000 }, async () => {
  const [shared, copied] = [place('shared'), place('copied')];
  const [north, south] = [await StandbySite.at(place('north'), shared), await StandbySite.at(place('south'), copied)];
  const [broker] = await Promise.all([startBrokerProcess(place('first'), ['--archive', shared, ...PORTS]), north.start()]);
  ends.push(...[broker, north, south].map((one) => () => one.kill()));
  const first = connect(broker.gateway, { deadline: '1m' });
  await first.deploy(SERVICE_TASK);
  await north.caughtUp();

  const store = await openArchiveStore(shared);
  const request = { state: 'requested', attempt: 1, isPlanned: true, successor: 'gone' } as const;
  await putPromotion(store, (await north.status())?.timeline ?? '', request).finally(() => store.close());
  const answer = () => first.createInstance({ processId: 'missing' }, { deadline: '500ms' }).catch((error) => error.code);
  await expect.poll(answer, WAIT).not.toBe('NOT_FOUND');
  await expect(north.promote()).rejects.toThrow('--cancel ARCHIVE');
  expect(await succeeds('admin', 'promote', '--cancel', shared)).toContain('takes commands again');
  await expect.poll(answer, WAIT).toBe('NOT_FOUND');

  // With a copy of the archive, neither standby sees the other's fence.
  await broker.kill();
  cpSync(shared, copied, { recursive: true });
  await south.start();
  await Promise.all([north, south].map((site) => site.promote('--force', '--yes')));
  await create(connect(south.gateway, { deadline: '1m' }), 'lost');
  await south.kill();
  renameSync(copied, place('unused'));
  symlinkSync(shared, copied);
  expect(await refusal('broker', '--data-dir', south.dataDir, '--archive', copied, ...PORTS)).toMatch(/^1: .*has replaced this cluster/);
  await south.start();
  await south.caughtUp();
  expect(await succeeds('log', 'lost', south.dataDir, '--archive', shared, '--json')).toContain('"label":"lost"');
});

test('a replaced member of a fleet does not start, although its archive lacks the fence', { timeout: 300_000 }, async () => {
  const [own, copied] = [place('member-archive'), place('member-copy')];
  const flags = ['--cluster-id', '1', '--archive', own, ...PORTS];
  const [home, member] = await Promise.all([startBrokerProcess(place('home'), PORTS), startBrokerProcess(place('member'), flags)]);
  const standby = await StandbySite.at(place('successor'), copied);
  ends.push(...[home, member, standby].map((one) => () => one.kill()));
  const proxy = await startServer(['proxy', '--clusters', `${home.gateway},${member.gateway}`, ...PORTS], [], undefined);
  ends.push(() => proxy.kill());
  const listed = async (address: string) => (await millrace(['clusters', '--address', address])).stdout;
  await expect.poll(() => listed(member.gateway), WAIT).toMatch(/active[^]*active/);
  await connect(member.gateway, { deadline: '1m' }).takeBackup();
  await member.kill();
  cpSync(own, copied, { recursive: true });
  await standby.start();
  await standby.promote('--force', '--yes');
  await expect.poll(() => listed(home.gateway), WAIT).toContain(standby.gateway.split(':')[1]);
  const restart = startBrokerProcess(place('member'), flags).then((started) => started.kill());
  await expect(restart).rejects.toThrow('has replaced this cluster');
});
