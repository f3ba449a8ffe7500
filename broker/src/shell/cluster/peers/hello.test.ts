/** Which builds accept each other. */
import { expect, test } from 'vitest';
import { decodeHello, encodeHello, type Hello, problemBetween } from './hello.ts';

/** The lowest and the highest level of a build, and the level that its member knows of. */
type Levels = readonly [min: number, max: number, known: number] | undefined;

function hello(member: string, levels: Levels): Hello {
  const build = levels && { build: `build-${member}`, levelMin: levels[0], levelMax: levels[1], level: levels[2] };
  return { member, address: 'host:1', process: member, nonce: '', protocolMin: 2, protocolMax: 2, mustMatch: {}, build };
}

test.each<[Levels, Levels, RegExp | undefined]>([
  [[1, 1, 1], [1, 1, 1], undefined],
  [[1, 1, 1], [1, 2, 1], undefined],
  [[1, 2, 2], [2, 3, 0], undefined],
  [[1, 2, 1], [2, 3, 2], undefined],
  [[5, 5, 3], [5, 5, 3], undefined],
  [[1, 5, 5], [5, 5, 4], undefined],
  [[1, 5, 0], [5, 5, 0], undefined],
  [[1, 5, 4], [5, 5, 4], /at feature level 4, and member b \(host:1\) supports 5: .*admin finalize.*Or stop all brokers/],
  [undefined, [1, 1, 0], /member a .* without rolling upgrades.*stop all brokers/],
  [[1, 1, 0], [1, 2, 2], /at feature level 2, and member a \(host:1\) supports 1: upgrade that member/],
  [[1, 2, 1], [2, 3, 0], /at feature level 1, and member b \(host:1\) supports 2 to 3: upgrade to the releases in between/],
  [[1, 1, 0], [2, 3, 0], /member b \(host:1\) supports 2 to 3/],
])('members with the levels %j and %j: %s', (left, right, expected) => {
  const [a, b] = [hello('a', left), hello('b', right)].map((one) => decodeHello(encodeHello(one))) as [Hello, Hello];
  const problem = expected && expect.stringMatching(expected);
  expect([problemBetween(a, b), problemBetween(b, a)]).toEqual([problem, problem]);
});

test.each([null, 'new', { build: 'new', levelMin: '1', levelMax: 1, level: 1 }])('a hello with the build %j is refused', (build) => {
  expect(decodeHello(JSON.stringify({ ...hello('a', undefined), build }))).toEqual({ problem: 'its hello has no valid build' });
});
