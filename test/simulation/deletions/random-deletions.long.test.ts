/**
 * Random work, sweeps, erasures and a restore on a real broker. No needed object or key goes, the work of others ends right, and what
 * `erase` claims is true of the files. The seeds of a round share a broker and run at once, so a seed fixes its acts but not their timing.
 */
import { expect, onTestFinished, test } from 'vitest';
import { PLANTED_BUGS, REAL } from './planted-bugs.ts';
import { Site } from './site.ts';
import { HOUR, Story, type Tools } from './story.ts';
import { startWorkers } from './works.ts';

const { SEEDS, FROM = '1' } = process.env;
const SEEDS_IN_CI = 4;
const SEEDS_PER_ROUND = 50;
const ROUND_MS_MAX = 600_000;
const TWO_HOURS_MS = 7_200_000;

async function otherCluster(): Promise<Site> {
  const other = new Site();
  onTestFinished(() => other.remove());
  await other.start({});
  await other.client('north').enqueue('pay', {});
  return other;
}

/** Rejects with the violations of the first phase that has some. */
async function playRound(from: number, length: number, tools: Tools, other: Site): Promise<void> {
  const site = new Site();
  const stories = Array.from({ length }, (_, index) => new Story(from + index, site, tools));
  const each = async (act: (story: Story) => Promise<void>): Promise<void> => {
    const violations: string[] = [];
    await Promise.all(stories.map((story) => act(story).catch((error: Error) => violations.push(`seed ${story.seed}: ${error.message}`))));
    if (violations.length > 0) throw new Error(violations.join('\n'));
  };
  const working = async (act: (story: Story) => Promise<void>): Promise<void> => {
    const stop = startWorkers(site);
    try {
      await each(act);
    } finally {
      await stop();
    }
  };
  try {
    await site.start();
    await working((story) => story.begin());
    await site.advance(TWO_HOURS_MS);
    const backup = await site.client('north').takeBackup();
    await each((story) => story.disturb(other.client('north')));
    await tools.sweep(site.client('north'), site.store, HOUR);
    await each(async (story) => story.expectNoGarbage());
    await working((story) => story.finish(false));
    await site.restore(new Date(backup.timeMs).toISOString());
    // The former timeline can be restored, too, and only it knows what it has needed.
    site.objects.set('0'.repeat(32), { content: new Uint8Array(), atMs: 0 });
    expect(await tools.sweep(site.client('north'), site.store, HOUR)).toMatchObject({ deleted: 0 });
    await working((story) => story.finish(true));
  } finally {
    await site.remove();
  }
}

const count = Number(SEEDS ?? SEEDS_IN_CI);

test('sweeps and erasures take nothing that is needed', { timeout: Math.ceil(count / SEEDS_PER_ROUND) * ROUND_MS_MAX }, async () => {
  const other = await otherCluster();
  for (let done = 0; done < count; done += SEEDS_PER_ROUND)
    await playRound(Number(FROM) + done, Math.min(SEEDS_PER_ROUND, count - done), REAL, other);
});

// They start brokers of their own, so only a search runs them.
for (const [name, seed, tools, violation] of SEEDS === undefined ? [] : PLANTED_BUGS)
  test(`a planted bug is found: ${name}`, { timeout: ROUND_MS_MAX }, async () => {
    await expect(playRound(seed, 1, tools, await otherCluster())).rejects.toThrow(violation);
  });
