/** Kills a broker at each operation on its data folder. The next one must be able to use what is left. */
import { expect, test } from 'vitest';
import { isProblem } from '../core/protocol/problem.ts';
import { EMPTY_CONFIGURATION } from '../core/raft/configuration.ts';
import { RaftFile } from '../shell/partition/replica/raft/raft-file.ts';
import { createSeededRandom } from '../shell/platform/random.ts';
import { createSimDisk, type SimDisk } from '../shell/platform/simulated/sim-disk.ts';
import { resolveConfig } from './config/config.ts';
import { type DataFolder, openDataFolder } from './data-folder.ts';

const cluster = { clusterSize: '3', contactPoints: ['m0:1', 'm1:1', 'm2:1'] };
const config = resolveConfig({ flags: { ...cluster, dataDir: '/data', timeZone: 'UTC' }, environment: {} });

/** Starts a broker for the first time, and founds its cluster. */
async function start(disk: SimDisk): Promise<string> {
  const folder = await openDataFolder({ disk, random: createSeededRandom(1) }, config, '1.0.0');
  if (isProblem(folder)) return folder.problem;
  await folder.setClusterFounded();
  return folder.isClusterFounded ? 'founded' : 'not founded';
}

test.each(['none', 'all', 'prefix'] as const)(
  'a broker starts after it was killed while it wrote broker.json (keeps: %s)',
  async (kind) => {
    const disk = createSimDisk();
    const left: SimDisk[] = [];
    disk.plan = () => {
      left.push(disk.crash({ kind, random: createSeededRandom(left.length) }));
      return null;
    };
    expect(await start(disk)).toBe('founded');
    expect(left.length).toBeGreaterThan(8);
    for (const found of left) expect(await start(found)).toBe('founded');
  },
);

test('a broker that the others have refused can come back with other options, as long as it has no data', async () => {
  const disk = createSimDisk();
  const open = async (partitions: string): Promise<string> => {
    const flags = { ...cluster, dataDir: '/data', timeZone: 'UTC', partitions };
    const found = await openDataFolder({ disk, random: createSeededRandom(1) }, resolveConfig({ flags, environment: {} }), '1.0.0');
    if (isProblem(found)) return found.problem;
    found.release();
    return 'opened';
  };
  expect(await open('3')).toBe('opened');
  expect(await open('5')).toBe('opened');
  disk.makeDirectory('/data/partitions/1');
  disk.open('/data/partitions/1/raft', 'create').close();
  expect(await open('3')).toContain('was made with --partitions 5');
});

test('a broker that was killed while it deleted a partition deletes the rest at its next start', async () => {
  const disk = createSimDisk();
  disk.makeDirectory('/data/removed-partition/log');
  disk.open('/data/removed-partition/log/1.log', 'create').close();
  expect(await start(disk)).toBe('founded');
  expect(disk.fileSize('/data/removed-partition/log/1.log')).toBeNull();
});

async function opened(disk: SimDisk, flags: object = cluster): Promise<DataFolder> {
  const settings = resolveConfig({ flags: { ...flags, dataDir: '/data', timeZone: 'UTC' }, environment: {} });
  const folder = await openDataFolder({ disk, random: createSeededRandom(disk.operations()) }, settings, '1.0.0');
  if (isProblem(folder)) throw new Error(folder.problem);
  folder.release();
  return folder;
}

/** Leaves a replica that has voted, alone in its group. */
async function addReplica(disk: SimDisk, id: number, identity?: string): Promise<void> {
  await RaftFile.open(disk, `/data/partitions/${id}`, {
    id: 1,
    hardState: { term: 2, vote: 1, commit: 0, commitTerm: 0 },
    members: { index: 1, configuration: { ...EMPTY_CONFIGURATION, voters: [1], ...(identity && { identity }) } },
    origin: { generation: 0, index: 1, term: 1 },
  });
}

test('data that is set aside never takes the place of earlier data', async () => {
  const disk = createSimDisk();
  const folder = await opened(disk);
  const places: string[] = [];
  for (const cause of ['damaged', 'outdated', 'damaged'] as const) {
    await addReplica(disk, 1);
    places.push(await folder.setPartitionAside(1, cause));
  }
  expect(places).toEqual(['/data/damaged-partitions/1', '/data/set-aside/1', '/data/damaged-partitions/1-2']);
  const left = disk.crash({ kind: 'none' });
  expect([...places, '/data/partitions/1'].map((place) => left.list(place))).toEqual([['raft'], ['raft'], ['raft'], []]);
});

test('a single broker makes its identity, and keeps it when it becomes a cluster', async () => {
  const disk = createSimDisk();
  const { identity } = (await opened(disk, {})).provenance;
  expect(identity).toMatch(/^[0-9a-f]{16}$/);
  await addReplica(disk, 1);
  expect((await opened(disk)).provenance).toEqual({ identity });
});

test('a folder takes the identity that its log has, and refuses a partition of another cluster', async () => {
  const disk = createSimDisk();
  await opened(disk);
  await addReplica(disk, 1, 'ours');
  expect((await opened(disk)).provenance.identity).toBe('ours');
  await addReplica(disk, 2, 'theirs');
  await expect(opened(disk)).rejects.toThrow('/data/partitions/2 belongs to another cluster: it has the cluster identity theirs');
});
