/** Restores the archive and the data folder of a real broker, and starts the result. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { expectChartsLikeSearch } from '../../../../test/features/cluster/chart-totals.ts';
import { create, history, SERVICE_TASK, takeJobs, temporaryPlaces, withBroker } from './restore.suite.ts';
import { type RestoreRequest, restore } from './restore.ts';

const timeout = 120_000;
const place = temporaryPlaces();
const [archive, original] = [place('archive'), place('original')];
const exporter = [`lines:json-lines?folder=${place('lines')}`];

/** `done` has ended before the time, `waiting` ends after it, and `lost` begins after it. */
const keys = { done: '', waiting: '', lost: '', lostJob: '' };
let timeMs = 0;

beforeAll(async () => {
  await withBroker({ dataDir: original, archive, exporter }, async (client) => {
    // No base needs the first chunk.
    await vi.waitUntil(() => existsSync(archive) && filesIn(archive).some((file) => /partitions.1.marks/.test(file)), { timeout });
    await client.deploy(SERVICE_TASK);
    keys.done = await create(client, 'done');
    for (const { key } of await takeJobs(client, 1)) await client.completeJob({ jobKey: key });
  });
  // The stop has stored the state, so the base is not empty.
  await withBroker({ dataDir: original, archive, exporter }, async (client, broker) => {
    await client.takeBackup();
    keys.waiting = await create(client, 'waiting');
    timeMs = Date.now();
    await vi.waitUntil(() => Date.now() > timeMs, 5_000);
    for (const { key } of await takeJobs(client, 1)) await client.completeJob({ jobKey: key });
    keys.lost = await create(client, 'lost');
    keys.lostJob = (await takeJobs(client, 1))[0]?.key ?? '';
    await vi.waitUntil(async () => keys.lost in (await history(client)), { timeout });
    // Without a mark, a missing last chunk looks like an earlier crash.
    const marked = (): unknown =>
      JSON.parse(readFileSync(filesIn(archive).findLast((file) => file.endsWith('newest.json')) ?? '', 'utf8')).position;
    await vi.waitUntil(() => marked() === broker.partitions[1]?.status().lastPosition, { timeout });
  });
}, timeout);

const restoreTo = (dataDir: string, request: Partial<RestoreRequest> = {}) =>
  restore({ locations: [archive], mode: 'restore', dataDir, ...request });

function filesIn(folder: string): readonly string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  return entries.flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : [])).sort();
}

test('a point in time has its state and history, is paused until it is resumed, and gives out no old key', { timeout }, async () => {
  const dataDir = place('point');
  await restoreTo(dataDir, { to: timeMs });
  await withBroker({ dataDir, exporter }, async (client, broker) => {
    expect(await history(client)).toEqual({ [keys.done]: 'COMPLETED', [keys.waiting]: 'ACTIVE' });
    for (const label of ['new', 'new']) expect(BigInt(await create(client, label)) % 2n ** 51n).toBeGreaterThan(2n ** 36n);
    await expectChartsLikeSearch(broker, 4);
    expect(await takeJobs(client)).toEqual([]);
    expect((await client.clusterState()).brokers[0]?.replicas).toMatchObject([{ paused: true }, { paused: true }]);
    expect(await (await fetch(`http://${broker.restAddress}/millrace/v1/cluster`)).text()).toContain('"isPaused":true');
    await expect(client.completeJob({ jobKey: keys.lostJob })).rejects.toMatchObject({ code: 'NOT_FOUND' });
    // This worker has waited since before the resume.
    const first = client.activateJobs({ type: 'work', lease: '1h', max: 1, requestTimeout: '1m' })[Symbol.asyncIterator]().next();
    await takeJobs(client);
    await client.resumeCluster();
    expect((await first).done).toBe(false);
    expect(await takeJobs(client, 2)).toHaveLength(2);
    const exported = (): string =>
      filesIn(place('lines'))
        .map((file) => readFileSync(file, 'utf8'))
        .join('');
    await expect.poll(() => exported().match(/"RESTORED"/g), { timeout }).toHaveLength(2);
    expect(await (await fetch(`http://${broker.managementAddress}/exporters`)).text()).not.toMatch(/"missedRecords": ?[1-9]/);
  });
});

test('a second restore, and the restore of a restored cluster, go on ahead of all before', { timeout }, async () => {
  const own = place('second-archive');
  cpSync(archive, own, { recursive: true });
  const counters: bigint[] = [];
  const runRestored = async (name: string, request: Partial<RestoreRequest>, expected: readonly string[]): Promise<string> => {
    await restoreTo(place(name), { locations: [own], ...request });
    return withBroker({ dataDir: place(name), archive: own }, async (client, broker) => {
      expect(Object.keys(await history(client)).sort()).toEqual([...expected].sort());
      const key = await create(client, name);
      await expectChartsLikeSearch(broker, expected.length + 1);
      counters.push(BigInt(key) % 2n ** 51n);
      await client.resumeCluster();
      await client.takeBackup();
      return key;
    });
  };
  const first = await runRestored('first', {}, [keys.done, keys.waiting, keys.lost]);
  await runRestored('of-first', {}, [keys.done, keys.waiting, keys.lost, first]);
  await runRestored('again', { to: timeMs }, [keys.done, keys.waiting]);
  expect(counters.slice(1).every((counter, index) => counter > (counters[index] ?? 0n) + 10_000n)).toBe(true);
});

test('the copy of a data folder gets new keys and the pause, and stays as it is', { timeout }, async () => {
  const contents = (): readonly string[] => filesIn(original).map((file) => `${file} ${readFileSync(file).length}`);
  const before = contents();
  await restoreTo(place('copy'), { locations: [original] });
  expect(contents()).toEqual(before);
  await withBroker({ dataDir: place('copy') }, async (client) => {
    expect(await history(client)).toEqual({ [keys.done]: 'COMPLETED', [keys.waiting]: 'COMPLETED', [keys.lost]: 'ACTIVE' });
    expect(BigInt(await create(client, 'new')) % 2n ** 51n).toBeGreaterThan(2n ** 36n);
    expect(await takeJobs(client)).toEqual([]);
    await client.completeJob({ jobKey: keys.lostJob });
    await expect(restoreTo(place('in-use'), { locations: [place('copy')] })).rejects.toThrow('stop it first');
  });
});

test('a copy with links at any depth stays as it is, and the result has no link', { timeout }, async () => {
  const [copy, disk, dataDir] = [place('linked'), place('linked-disk'), place('of-linked')];
  cpSync(original, copy, { recursive: true });
  mkdirSync(disk);
  const folders = ['log', 'state'].map((name) => join(copy, 'partitions/1', name));
  for (const [index, path] of [...filesIn(copy), ...folders].entries()) {
    renameSync(path, join(disk, String(index)));
    symlinkSync(join(disk, String(index)), path);
  }
  const contents = (): readonly string[] => filesIn(disk).map((file) => `${file} ${crc32(readFileSync(file))}`);
  const before = contents();
  expect((await restoreTo(dataDir, { locations: [copy] })).warnings).toEqual([]);
  expect(contents()).toEqual(before);
  expect(readdirSync(dataDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isSymbolicLink())).toEqual([]);
});

test('a restore in place that fails for a relative link puts the link back', { timeout }, async () => {
  const copy = place('relative');
  cpSync(original, copy, { recursive: true });
  renameSync(join(copy, 'partitions'), place('relative-partitions'));
  symlinkSync('../relative-partitions', join(copy, 'partitions'));
  const before = readdirSync(copy);
  await expect(restoreTo(copy, { locations: [] })).rejects.toThrow('partition 1 is missing');
  expect(readdirSync(copy)).toEqual(before);
});

test('a copy is restored in its place, also after a failure and after a kill', { timeout }, async () => {
  const [copy, killed] = [place('in-place'), place('in-place-killed')];
  cpSync(original, copy, { recursive: true });
  const before = filesIn(copy);
  const progress = (step: string) => {
    if (step !== 'history') return () => undefined;
    cpSync(copy, killed, { recursive: true, filter: (path) => !path.endsWith('lock') });
    throw new Error('interrupted');
  };
  await expect(restoreTo(copy, { locations: [], progress })).rejects.toThrow('interrupted');
  expect(filesIn(copy)).toEqual(before);
  await expect(withBroker({ dataDir: killed }, async () => undefined)).rejects.toThrow('a restore that did not end');
  await expect(restoreTo(killed)).rejects.toThrow('is not empty');
  await restoreTo(killed, { locations: [] });
  expect(filesIn(join(killed, 'before-restore'))).toHaveLength(before.length);
  await withBroker({ dataDir: killed }, async (client) => {
    expect(Object.keys(await history(client))).toHaveLength(3);
    expect(BigInt(await create(client, 'new')) % 2n ** 51n).toBeGreaterThan(2n ** 36n);
  });
});

const garble = (file: string): void =>
  writeFileSync(
    file,
    readFileSync(file).map((byte, index) => (index === 20 ? ~byte : byte)),
  );
const damagedCopy = (name: string, damage: (files: (pattern: RegExp) => readonly string[]) => void): string => {
  cpSync(archive, place(name), { recursive: true });
  damage((pattern) => filesIn(place(name)).filter((file) => pattern.test(file)));
  return place(name);
};

describe('damage', { timeout }, () => {
  const historyOf = (dataDir: string) => withBroker({ dataDir }, history);

  test.each(['state', 'history'])(
    'to the %s of the newest bases is bridged by older ones and the log, but fails a verification',
    async (kind) => {
      const locations = [damagedCopy(kind, (files) => files(new RegExp(`bases.*${kind}-`)).forEach(garble))];
      const { warnings } = await restoreTo(place(`${kind}-bridged`), { locations });
      expect(warnings.join('\n')).toMatch(new RegExp(`partitions/2/bases/.*${kind}-0 .* is damaged.* left out for an older one`));
      expect(await historyOf(place(`${kind}-bridged`))).toEqual({
        [keys.done]: 'COMPLETED',
        [keys.waiting]: 'COMPLETED',
        [keys.lost]: 'ACTIVE',
      });
      await expect(restore({ locations, mode: 'verify' })).rejects.toThrow(/parts of the archive are damaged/);
    },
  );

  test.each([
    ['garbled', garble, 1],
    ['empty', (file: string) => writeFileSync(file, ''), 2],
  ])('to the last chunks, which are %s, names the latest time that works', async (name, damage, count) => {
    const locations = [
      damagedCopy(name, (files) =>
        files(/partitions.2.log/)
          .slice(-count)
          .forEach(damage),
      ),
    ];
    const refusal = await restore({ locations, mode: 'dryRun' }).then(() => '', String);
    const to = Date.parse(/latest time .* --to (\S+Z)/.exec(refusal)?.[1] ?? '');
    expect(refusal).toMatch(/partitions.2.log.* is damaged/);
    await restoreTo(place(`${name}-named`), { locations, to });
    await expect(restore({ locations, mode: 'dryRun', to: to + 1 })).rejects.toThrow(`--to ${new Date(to).toISOString()}`);
    const { warnings } = await restoreTo(place(`${name}-latest`), { locations, to: 'latest' });
    expect(warnings.join('\n')).toContain('The log ends before it');
  });
});

describe('nothing is written', { timeout }, () => {
  const dataDir = place('refused');
  afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

  test.each<[string, Parameters<typeof damagedCopy>[1], RegExp]>([
    ['a garbled chunk', (files) => garble(files(/partitions.2.log/).at(-1) ?? ''), /partitions\/2\/log\/.* is damaged/],
    [
      'a garbled base, and no log for an older one',
      (files) => [...files(/partitions.2.bases.*state-/), ...files(/partitions.2.log/).slice(0, 1)].forEach(garble),
      /state-0 .* is damaged/,
    ],
    ['a missing last chunk', (files) => rmSync(files(/partitions.2.log/).at(-1) ?? ''), /incomplete: partition 2 lacks positions/],
    ['missing manifests', (files) => files(/partitions.2.manifests/).map((file) => rmSync(file)), /partition 2 has no complete base/],
    ['a missing partition', (files) => files(/partitions.2./).map((file) => rmSync(file)), /incomplete: partition 2 has no log/],
    ['a missing owner', (files) => files(/archive(-copy)?\.json$/).map((file) => rmSync(file)), /is not an archive/],
  ])('with %s', async (name, damage, reason) => {
    await expect(restoreTo(dataDir, { locations: [damagedCopy(name, damage)] })).rejects.toThrow(reason);
    expect(existsSync(dataDir)).toBe(false);
  });

  test.each([-3_600_000, 3_600_000])('for a time %i ms outside of the archive', async (offsetMs) => {
    await expect(restoreTo(dataDir, { to: timeMs + offsetMs })).rejects.toThrow(/does not have .* It can restore 2/);
    expect(existsSync(dataDir)).toBe(false);
  });

  test('by a dry run, or by a verification, which also finds damage that the restore does not need', async () => {
    for (const mode of ['dryRun', 'verify'] as const) expect((await restoreTo(dataDir, { mode })).cuts).toHaveLength(2);
    const locations = [damagedCopy('old damage', (files) => garble(files(/partitions.1.log/)[0] ?? ''))];
    await restoreTo(dataDir, { locations, mode: 'dryRun' });
    await expect(restoreTo(dataDir, { locations, mode: 'verify' })).rejects.toThrow(/other parts of the archive are damaged/);
    expect(existsSync(dataDir)).toBe(false);
  });

  test('into a folder that is not empty', async () => {
    await expect(restoreTo(original)).rejects.toThrow('is not empty');
    expect(readdirSync(original)).toContain('partitions');
  });

  test('by a restore that is interrupted, and no broker starts on what a killed one has left', async () => {
    const killed = place('killed');
    const progress = (step: string) => () => {
      if (step !== 'history') return;
      cpSync(dataDir, killed, { recursive: true, filter: (path) => !path.endsWith('lock') });
      throw new Error('interrupted');
    };
    mkdirSync(dataDir);
    await expect(restoreTo(dataDir, { progress })).rejects.toThrow('interrupted');
    expect(readdirSync(dataDir)).toEqual([]);
    await expect(withBroker({ dataDir: killed }, async () => undefined)).rejects.toThrow('a restore that did not end');
    await restoreTo(killed);
    expect(readdirSync(killed).sort()).toEqual(['broker.json', 'exporters', 'partitions']);
  });
});

test('a broker with a damaged fence and no claim does not start', { timeout }, async () => {
  const flags = { archive: place('unclear-archive'), dataDir: place('unclear'), partitions: '1' };
  await withBroker(flags, (client) => client.takeBackup());
  mkdirSync(`${flags.archive}/promotions`);
  writeFileSync(`${flags.archive}/promotions/${readdirSync(`${flags.archive}/timelines`)[0]}.json`, '');
  await expect(withBroker(flags, async () => undefined)).rejects.toThrow(/promotions.* is damaged.*put it back/);
});
