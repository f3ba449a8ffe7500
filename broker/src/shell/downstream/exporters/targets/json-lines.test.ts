/** The files have each record once, whatever happens to the disk. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Exporter } from '../exporter.ts';
import { testBatch } from '../test-batch.ts';
import { createExporter } from './json-lines.ts';

/** The disk is full after so many writes. */
const disk = vi.hoisted(() => ({ writesLeft: Number.POSITIVE_INFINITY }));
vi.mock('node:fs', async (original) => {
  const real = await original<typeof import('node:fs')>();
  const writeSync = (file: number, bytes: Buffer, at: number, length: number, position: number): number => {
    if (disk.writesLeft-- > 0) return real.writeSync(file, bytes, at, length, position);
    // A full disk takes the first part of a text.
    real.writeSync(file, bytes, at, Math.ceil(length / 2), position);
    throw new Error('ENOSPC: no space left on device, write');
  };
  return { ...real, writeSync };
});

/** `folder`: that of the exporter, which is deleted after the test. */
async function start(
  folder = mkdtempSync(join(tmpdir(), 'millrace-lines-')),
): Promise<{ readonly exporter: Exporter; readonly folder: string; positions(): readonly number[] }> {
  const exporter = createExporter({ name: 'test', folder, options: {}, log: { info: () => undefined, warn: () => undefined } });
  await exporter.open?.({ partitionId: 1, number: 1, deploymentPartition: 1 });
  onTestFinished(async () => {
    await exporter.close?.();
    rmSync(folder, { recursive: true, force: true });
  });
  const files = join(folder, 'records');
  const positions = (): readonly number[] =>
    readdirSync(files)
      .sort()
      .flatMap((name) => readFileSync(join(files, name), 'utf8').split('\n').slice(0, -1))
      .map((line) => (JSON.parse(line) as { readonly position: number }).position);
  return { exporter, folder: files, positions };
}

const events = [
  { valueType: 'JOB', intent: 'CREATED' },
  { valueType: 'JOB', intent: 'COMPLETED' },
];

test.each([0, 2])('records that did not fit on the disk after %i writes are written when there is room again', async (writes) => {
  const { exporter, positions } = await start();
  await exporter.export(testBatch(events));
  const many = testBatch(Array.from({ length: 250 }, () => events).flat(), 3);
  disk.writesLeft = writes;
  expect(() => exporter.export(many)).toThrow('no space left');
  expect(positions()).toEqual([1, 2]);
  disk.writesLeft = Number.POSITIVE_INFINITY;
  await exporter.export(many);
  expect(positions()).toEqual(Array.from({ length: 502 }, (_, index) => index + 1));
});

test('records go into another file when somebody has deleted the last one', async () => {
  const { exporter, folder, positions } = await start();
  await exporter.export(testBatch(events));
  rmSync(folder, { recursive: true });
  await exporter.export(testBatch(events, 3));
  expect(positions()).toEqual([3, 4]);
});

test('the files tell which record of which log they have last', async () => {
  const { exporter } = await start();
  const found = async () => await exporter.open?.({ partitionId: 1, number: 1, deploymentPartition: 1 });
  expect(await found()).toEqual({ position: undefined, knownRecord: undefined });
  await exporter.export(testBatch([...events, { valueType: 'JOB', intent: 'CREATED', timestampMs: 500 }]));
  expect(await found()).toEqual({ position: undefined, knownRecord: { position: 3, timestampMs: 500 } });
  // The records of a snapshot have other times than those in the log.
  const records = [...testBatch(events, 9).records()].map(({ json, ...record }) => ({
    ...record,
    json: json.replace(/(?<="sourceRecordPosition":)\d+/, '-1'),
  }));
  await exporter.export({ ...testBatch(events, 9), snapshot: 'end', records: () => records });
  expect(await found()).toEqual({ position: undefined, knownRecord: { position: 10, timestampMs: undefined } });
});

test.each(['before', 'after'])('a former leader that writes a late batch %s the next one doubles no record', async (when) => {
  const former = await start();
  await former.exporter.export(testBatch(events));
  const next = await start(dirname(former.folder));
  if (when === 'before') await former.exporter.export(testBatch(events, 3));
  await next.exporter.export(testBatch(events, 3));
  await next.exporter.export(testBatch(events, 5));
  if (when === 'after') await former.exporter.export(testBatch(events, 3));
  await next.exporter.export(testBatch(events, 7));
  expect(next.positions()).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
});
