/** Chunks of seeds are summed up and name the seeds that fail, and a search finds only the failure that it looks for. */
import { describe, expect, it } from 'vitest';
import { runChunk } from './seed-chunks.ts';
import { findBug, type Run } from './simulation.ts';

/** An hour of virtual time for each seed, with two crashes and one mark. */
function runOf(failureOf: (seed: number) => string, hashOf = (seed: number): number => seed): Run {
  return (seed) => ({ failure: failureOf(seed), virtualMs: 3_600_000, hash: hashOf(seed), story: [], crashes: 2, marks: { seen: 1 } });
}

const CHUNK = { from: 5, seeds: 20 };

describe('a chunk of seeds', () => {
  it('adds up what its seeds have shown', async () => {
    const run = runOf(() => '');
    expect(await runChunk(run, CHUNK)).toEqual({ sums: { seeds: 20, virtualHours: 20, crashes: 40, seen: 20 }, failed: [] });
  });

  it('ends at the first seed that breaks a promise', async () => {
    const run = runOf((seed) => (seed >= 7 ? 'a promise' : ''));
    const { sums, failed } = await runChunk(run, CHUNK);
    expect([sums.seeds, failed]).toEqual([3, [{ seed: 7, failure: 'a promise' }]]);
  });

  it('can go on after a broken promise, and after a crash of the simulator', async () => {
    const run = runOf((seed) => {
      if (seed === 9) throw new TypeError('a crash');
      return seed % 7 === 0 ? 'a promise' : '';
    });
    const { failed } = await runChunk(run, { ...CHUNK, keepsGoing: true });
    expect(failed.map(({ seed }) => seed)).toEqual([7, 9, 14, 21]);
  });

  it('ends at a seed whose second run goes another way', async () => {
    let runs = 0;
    const run = runOf(
      () => '',
      () => runs++,
    );
    expect((await runChunk(run, CHUNK)).failed).toMatchObject([{ seed: 10 }]);
  });
});

describe('the search for a planted bug', () => {
  const run = runOf((seed) => ['', 'TypeError: a crash\n  at somewhere', 'another promise', 'its promise'][seed] ?? '');
  const find = (breaks: RegExp | undefined, seeds: number) =>
    findBug({ name: '', ...(breaks && { breaks }) }, (_, seed) => run(seed), 0, seeds);

  it('passes over crashes and other failures, within its range', async () => {
    expect([(await find(undefined, 9)).seed, (await find(/^its/, 9)).seed, (await find(/^its/, 3)).seed]).toEqual([2, 3, undefined]);
  });
});
