/** Races for one timeline, with the calls to the store in many orders. */
import { expect, test } from 'vitest';
import { systemPlatform } from '../../../platform/platform.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { successorsOf } from '../succession.ts';
import { SimArchiveStore } from '../testing/sim-store.ts';
import type { ArchiverParts } from '../writing/archiver-parts.ts';
import { Takeover } from '../writing/takeover.ts';
import { decideCut, decidePromotion, getPromotion, type Promotion, putPromotion } from './promotions.ts';

const SEEDS = 200;
const fence = (successor: string): Promotion => ({ state: 'promoted', attempt: 1, isPlanned: false, successor });

/** A cluster `t` that has stopped writing. Waits take a random number of turns. */
async function lostCluster(seed: number) {
  const random = createSeededRandom(seed);
  let nowMs = 0;
  const schedule = (delayMs: number, run: () => void) => {
    nowMs += delayMs;
    let turns = Promise.resolve();
    for (let left = random.integer(100); left > 0; left--) turns = turns.then(() => undefined);
    void turns.then(run);
    return () => undefined;
  };
  const timers = { ...systemPlatform.timers, schedule };
  const store = new SimArchiveStore(timers);
  await store.put('timelines/t/object', Buffer.from('x'));
  store.fault = () => ({ delayMs: 0 });
  const platform = { timers, clock: { monotonicMs: () => nowMs } };
  const parts = { store, platform, log: { info: () => undefined }, clusterId: 0, firstPartitionCount: 1 };
  const resume = (own: string) => new Takeover({ ...parts, identity: () => own } as unknown as ArchiverParts).run();
  /** Resolves at one of the next calls for promotions, so that a rival comes at each step of a resume. */
  const someCall = () =>
    new Promise<void>((resolve) => {
      let left = 1 + random.integer(10);
      store.fault = (call, key) => {
        if ((key === 'promotions/t.json' && --left === 0) || (call === 'put' && !key.startsWith('archive'))) resolve();
        return { delayMs: 0 };
      };
    });
  return { store, resume, someCall };
}

type Rival = (store: SimArchiveStore) => Promise<Promotion>;

test.each<[string, Rival, Rival]>([
  ['two standbys', (store) => decidePromotion(store, 't', fence('t-a')), (store) => decidePromotion(store, 't', fence('t-b'))],
  [
    'a standby and a cancellation',
    (store) => decidePromotion(store, 't', fence('t-a')),
    (store) => decidePromotion(store, 't', { ...fence('t-a'), state: 'canceled' }),
  ],
  [
    'two brokers that were promoted without the archive',
    (store) => decideCut(store, 't', { ...fence('t-a'), cutPositions: [1] }),
    (store) => decideCut(store, 't', { ...fence('t-b'), cutPositions: [2] }),
  ],
])('%s agree on the outcome, and the archive has it', async (_, ...rivals) => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { store } = await lostCluster(seed);
    const results = await Promise.all(rivals.map((rival) => rival(store)));
    const found = await getPromotion(store, 't');
    expect(results, `seed ${seed}`).toEqual([found, found]);
    outcomes.add(JSON.stringify(found));
  }
  expect(outcomes.size).toBe(2);
});

test.each<[string, Promotion | undefined, Rival]>([
  ['forced', undefined, (store) => decidePromotion(store, 't', fence('t-a'))],
  ['planned', { ...fence('t-a'), state: 'requested' }, (store) => decidePromotion(store, 't', fence('t-a'))],
  ['as it is', undefined, (store) => decideCut(store, 't', { ...fence('t-a'), cutPositions: [1] })],
])('of a resume and a standby that is promoted %s, exactly one is the cluster', async (_, before, promote) => {
  const refusals = new Set<string | undefined>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { store, resume, someCall } = await lostCluster(seed);
    if (before !== undefined) await putPromotion(store, 't', before);
    const [outcome, refusal] = await Promise.all([someCall().then(() => promote(store)), resume('t-b')]);
    // A resume that begins after the fence replaces the standby's timeline, if that stays silent.
    const isStandby = outcome.successor === 't-a' && (await getPromotion(store, 't-a')) === undefined;
    expect(refusal === undefined, `seed ${seed}`).toBe(!isStandby);
    refusals.add(refusal);
  }
  expect([...refusals]).toEqual(expect.arrayContaining([undefined, expect.stringContaining('timeline t-a has replaced t first')]));
});

test('a resume completes the claim of a standby that is gone, and its repetition replaces that one', async () => {
  const { store, resume } = await lostCluster(1);
  await decidePromotion(store, 't', fence('t-a'));
  await store.delete(['promotions/t.json']);
  expect(await resume('t-b')).toContain('If that one is gone, resume again');
  expect(await resume('t-b')).toBeUndefined();
  expect(await getPromotion(store, 't-a')).toMatchObject({ successor: 't-b' });
});

test('a fence without a claim, as an earlier release writes it, counts', async () => {
  const { store } = await lostCluster(1);
  await putPromotion(store, 't', fence('t-a'));
  expect([await decidePromotion(store, 't', fence('t-b')), await getPromotion(store, 't')]).toEqual([fence('t-a'), fence('t-a')]);
});

test('a resume replaces timelines that have replaced each other', async () => {
  const { store, resume } = await lostCluster(1);
  await store.put('timelines/t-a/object', Buffer.from('x'));
  await putPromotion(store, 't', fence('t-a'));
  await putPromotion(store, 't-a', fence('t'));
  expect(await resume('t-b')).toBeUndefined();
  expect(await successorsOf(store, 't-a')).toContain('t-b');
});

test('the claims stand in for a damaged promotion, unless they leave its outcome open', async () => {
  const store = new SimArchiveStore();
  const readDamaged = () => store.put('promotions/t.json', Buffer.alloc(0)).then(() => getPromotion(store, 't'));
  const [second, cut] = [
    { ...fence('t-a'), attempt: 2 },
    { ...fence('t-b'), cutPositions: [1] },
  ];
  await decidePromotion(store, 't', { ...fence('t-a'), state: 'canceled' });
  await expect(readDamaged()).rejects.toThrow('whether timeline t was replaced');
  await store.delete(['promotions/t.json']);
  await decidePromotion(store, 't', second);
  expect(await readDamaged()).toEqual(second);
  await decideCut(store, 't', cut);
  expect(await readDamaged()).toEqual(cut);
});

test('a damaged fence without a claim refuses the resume of its timeline, and that of another one writes it anew', async () => {
  const { store, resume } = await lostCluster(1);
  await store.put('promotions/t.json', Buffer.alloc(0));
  expect(await resume('t')).toContain('is damaged');
  expect(await resume('t-b')).toBeUndefined();
  expect(await successorsOf(store, 't')).toEqual(['t-b']);
});
