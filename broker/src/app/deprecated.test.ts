/** Programs that give a broker its parts, or use its partitions, by deprecated names. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { resolveConfig, startBroker } from '../index.ts';
import { openPartition } from '../shell/partition/replica/open-partition.ts';
import { systemPlatform } from '../shell/platform/platform.ts';
import { completeParts, type OwnPartitionOptions, type OwnPlatform } from './deprecated.ts';

const folder = mkdtempSync(join(tmpdir(), 'millrace-deprecated-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const without = <T extends object>(whole: T, ...names: string[]) =>
  Object.fromEntries(Object.entries(whole).filter(([name]) => !names.includes(name))) as T;
const { clock, timers, random, disk } = systemPlatform;
const platform: OwnPlatform = {
  clock,
  timers,
  random: without(random, 'bytes'),
  disk: without(disk, 'removeInBackground', 'removeDirectory'),
};

it('runs on a platform without a network, and has partitionCount, open and probed', async () => {
  const flags = { dataDir: join(folder, 'data'), port: '0', managementPort: '0', restPort: '0', readModel: 'off' };
  const counts: (number | undefined)[] = [];
  const broker = await startBroker(resolveConfig({ flags, environment: {} }), {
    platform,
    openPartition(options: OwnPartitionOptions) {
      counts.push(options.partitionCount);
      return openPartition(options);
    },
  });
  try {
    const selection = { type: 'pay', worker: 'w', timeoutMs: 1_000, fetchVariables: [], tenantIds: [] };
    const demand = broker.partitions[0]?.openJobDemand({ ...selection, deliver: () => true });
    demand?.request(3);
    expect([counts, await demand?.probed(), demand?.open]).toEqual([[1], false, 3]);
    await demand?.close();
  } finally {
    await broker.stop();
  }
});

it('derives what a platform lacks from what it has', async () => {
  const whole = completeParts({ platform }).platform;
  const [top, inner] = [join(folder, 'tree', 'a'), join(folder, 'tree', 'b')];
  mkdirSync(join(inner, '..'), { recursive: true });
  for (const file of [top, inner]) writeFileSync(file, '');
  await whole?.disk.removeInBackground(top);
  expect([existsSync(top), existsSync(inner)]).toEqual([false, true]);
  whole?.disk.removeDirectory(join(folder, 'tree'));
  expect(existsSync(inner)).toBe(false);
  expect(whole?.random.bytes(5)).toHaveLength(5);
});
