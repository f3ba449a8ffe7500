/** Tests where V8 creates objects after many of their kind have lived long. */
import { getHeapSpaceStatistics } from 'node:v8';
import { expect, test } from 'vitest';
import { applyServerSettings } from './v8-settings.ts';

/** Enough to fill the largest young generation several times. */
const WAITING = 3_000_000;
/** They have 4 MB or more together. */
const PASSING = 100_000;

test('requests that come after a burst do not reach the old generation', () => {
  applyServerSettings();
  const oldBytes = (): number => getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space')?.space_used_size ?? 0;
  const receive = (inbox: object[], count: number): void => {
    for (let key = 0; key < count; key++) inbox[key % inbox.length] = { key, version: key, tenant: key };
  };
  const burst = Array<object>(WAITING).fill({});
  receive(burst, WAITING);
  // A collection may move the rest of the burst during one round, so the least growth counts.
  const grown = Array.from({ length: 20 }, () => {
    const before = oldBytes();
    receive([{}], PASSING);
    return Math.abs(oldBytes() - before);
  });
  expect(Math.min(...grown)).toBeLessThan(1024 * 1024);
  expect(burst).toHaveLength(WAITING);
});
