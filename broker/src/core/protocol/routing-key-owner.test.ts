/** Tests who owns a routing key, and who is asked before. */
import { expect, test } from 'vitest';
import { verdict, verdictOf } from './claim.ts';
import { reasonOfText } from './legacy-texts.ts';
import { claimedEra, formerOwnersOf, hashOf, ownerOf, type RoutingKeyHolders, settled, withEra } from './routing-key-owner.ts';

const ROUTING_KEYS = Array.from({ length: 4_000 }, (_, index) => `order-${index}`);
const UNUSED = { formerSets: [], formerWeights: [], heldHashes: [], isForeign: false };

function changed(before: RoutingKeyHolders | undefined, ...states: readonly string[]): RoutingKeyHolders {
  const clusters = states.map((state, id) => ({ ...UNUSED, ...before?.clusters[id], id, state }));
  return withEra(before, { era: before?.era ?? 1, ownerWeights: before?.ownerWeights ?? [], clusters });
}

function weighed(before: RoutingKeyHolders, ...ownerWeights: readonly number[]): RoutingKeyHolders {
  return withEra(before, { ...before, ownerWeights });
}

function allSettled(list: RoutingKeyHolders): RoutingKeyHolders {
  return list.clusters.reduce((next, { id }) => settled(next, id, list.era), list);
}

test('the owners of routing keys never change from build to build', () => {
  const list = changed(undefined, ...Array<string>(16).fill('active'));
  expect(['', 'a', 'order-1', 'ü', '😀', '\ud83d', '\ufffd'].map((routingKey) => ownerOf(list, routingKey))).toMatchInlineSnapshot(`
    [
      3,
      0,
      6,
      2,
      11,
      7,
      7,
    ]
  `);
});

test('clusters share the routing keys evenly, and a drain moves and asks about only those of its cluster', () => {
  const before = allSettled(changed(undefined, 'active', 'active', 'active', 'active'));
  const after = changed(before, 'active', 'draining', 'active', 'active');
  for (const { id } of before.clusters)
    expect(Math.abs(ROUTING_KEYS.filter((routingKey) => ownerOf(before, routingKey) === id).length - 1_000)).toBeLessThan(100);
  const moved = ROUTING_KEYS.filter((routingKey) => ownerOf(after, routingKey) !== ownerOf(before, routingKey));
  expect(moved).toEqual(ROUTING_KEYS.filter((routingKey) => ownerOf(before, routingKey) === 1));
  expect(ROUTING_KEYS.filter((routingKey) => formerOwnersOf(after, routingKey).length > 0)).toEqual(moved);
  expect(after.era).toBe(before.era + 1);
  expect(settled(after, 1, before.era)).toBe(after);
});

test('founders are asked about every routing key but one that names its cluster, and a lost cluster about none', () => {
  const founded = changed(undefined, 'active', 'active');
  expect(formerOwnersOf(founded, 'x')).toEqual([1 - ownerOf(founded, 'x')]);
  expect([ownerOf(founded, '@1:x'), formerOwnersOf(founded, '@1:x')]).toEqual([1, []]);
  const drained = changed(founded, 'active', 'draining');
  expect([ownerOf(drained, '@1:x'), formerOwnersOf(drained, '@1:x')]).toEqual([0, [1]]);
  expect(formerOwnersOf(changed(drained, 'active', 'lost'), '@1:x')).toEqual([]);
});

test('a cluster that joins is asked only if it has been an owner, and was not declared lost', () => {
  const before = allSettled(changed(undefined, 'active', 'active'));
  expect(formerOwnersOf(changed(before, 'active', 'joining'), '@1:x')).toEqual([1]);
  const added = changed(before, 'active', 'active', 'joining');
  const returned = changed(changed(before, 'active', 'lost'), 'active', 'joining');
  for (const list of [added, returned]) expect(ROUTING_KEYS.flatMap((routingKey) => formerOwnersOf(list, routingKey))).toEqual([]);
});

test('a cluster that has named what it holds is asked only about that, also in later eras', () => {
  const founded = changed(undefined, 'active', 'active');
  const held = ROUTING_KEYS.filter((routingKey) => ownerOf(founded, routingKey) === 1).slice(0, 20);
  const named = settled(allSettled(founded), 0, founded.era, held.map(hashOf));
  expect(ROUTING_KEYS.filter((routingKey) => formerOwnersOf(named, routingKey).length > 0)).toEqual(held);
  const grown = changed(named, 'active', 'active', 'active');
  expect(held.every((routingKey) => formerOwnersOf(grown, routingKey).includes(0))).toBe(true);
  expect(changed(named, 'lost', 'active').clusters[0]?.heldHashes).toEqual([]);
});

test('after many changes, a cluster is still asked about what it owned first', () => {
  let list = changed(undefined, ...Array<string>(12).fill('active'));
  for (let count = 2; count <= 12; count++)
    list = changed(list, ...Array.from({ length: 12 }, (_, id) => (id > 0 && id < count ? 'draining' : 'active')));
  list = changed(list, 'draining', 'active');
  expect(list.clusters[0]?.formerSets.length).toBeLessThan(9);
  expect(ROUTING_KEYS.every((routingKey) => formerOwnersOf(list, routingKey).includes(0))).toBe(true);
});

const THREE = allSettled(changed(undefined, 'active', 'active', 'active'));
const ownersIn = (list: RoutingKeyHolders): readonly number[] => ROUTING_KEYS.map((routingKey) => ownerOf(list, routingKey));

test('weighted owners never change from build to build', () => {
  expect(hashOf(ownersIn(weighed(THREE, 7, 1_000_000, 300_000)).join())).toMatchInlineSnapshot(`72695499`);
});

test('clusters share the routing keys by weight, and equal weights change nothing', () => {
  const owners = ownersIn(weighed(THREE, 100, 200, 500));
  for (const [id, count] of [500, 1_000, 2_500].entries())
    expect(Math.abs(owners.filter((one) => one === id).length - count)).toBeLessThan(80);
  for (const weight of [0, 1, 1_000_000]) expect(ownersIn(weighed(THREE, weight, weight, weight))).toEqual(ownersIn(THREE));
});

test('with the weight 0, a cluster owns only the routing keys that name it, until it is the last one', () => {
  const list = weighed(THREE, 0, 1, 0);
  expect([new Set(ownersIn(list)), ownerOf(list, '@2:x')]).toEqual([new Set([1]), 2]);
  expect(ownersIn(changed(list, 'active', 'draining', 'active'))).toEqual(ownersIn(changed(THREE, 'active', 'draining', 'active')));
});

test('a higher weight only draws routing keys, and exactly their former owners are asked, over several changes', () => {
  const heavier = weighed(THREE, 100, 300);
  const even = ownersIn(THREE);
  expect(ownersIn(heavier).filter((id, index) => id !== 1 && id !== even[index])).toEqual([]);
  const drained = changed(heavier, 'draining', 'active', 'active');
  const lighter = weighed(drained, 5, 1);
  const [lists, last] = [[THREE, heavier, drained, lighter], weighed(lighter)];
  expect(last.era).toBe(THREE.era + 4);
  const formersOf = (routingKey: string): readonly number[] =>
    [0, 1, 2].filter((id) => id !== ownerOf(last, routingKey) && lists.some((list) => ownerOf(list, routingKey) === id));
  expect(ROUTING_KEYS.map((routingKey) => formerOwnersOf(last, routingKey))).toEqual(ROUTING_KEYS.map(formersOf));
  expect([claimedEra(last) === last.era, claimedEra(allSettled(last)) === last.era]).toEqual([false, true]);
});

test('a verdict that a refusal only quotes is none', () => {
  const { problem } = verdict('notHeld');
  expect(verdictOf(reasonOfText(`Command 'CREATE' rejected with code 'INVALID_STATE': ${problem}`))).toBe('notHeld');
  expect(verdictOf(reasonOfText(`Command 'CREATE' rejected with code 'INVALID_STATE': Expected process '${problem}'`))).toBeUndefined();
});
