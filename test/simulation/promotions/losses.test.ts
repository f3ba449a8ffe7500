/** The lost seconds of a forced promotion are those that the docs promise, whatever cut the product reports. */
import { expect, test } from 'vitest';
import { Excuses } from '../fleet/excuses.ts';
import { type MoveEvidence, mayMiss } from '../fleet/move-invariants.ts';
import { emptyWorld } from '../world/empty-world.ts';
import { instant } from '../world/world.ts';
import { ArchiveDuty, Losses } from './losses.ts';

test.each([
  { name: 'of the last seconds', atMs: 9_000, clusterId: 1, isExcused: true },
  { name: 'behind the cut that the archive must have', atMs: 5_000, clusterId: 1, isExcused: false },
  { name: 'of a healthy cluster', atMs: 9_000, clusterId: 0, isExcused: false },
])('a forced promotion explains a lost call $name: $isExcused', ({ atMs, clusterId, isExcused }) => {
  const [losses, excuses] = [new Losses(1, 8_000), new Excuses(emptyWorld())];
  losses.cutAt(2_000);
  losses.observe(10_000, false, true);
  excuses.periods = losses.periods;
  const logs = { transits: { of: () => [] }, copies: { all: [] } };
  const evidence = { excuses, logs, times: { of: () => [instant(atMs)] } } as unknown as MoveEvidence;
  expect(mayMiss(evidence, 'callLost', 'call 1', clusterId)).toBe(isExcused);
});

test('the archive owes nothing new until leaders have run for the promised time', () => {
  const duty = new ArchiveDuty();
  const owedAt = (nowMs: number, leadership?: string): number => {
    duty.observe(nowMs, leadership);
    return duty.untilMs;
  };
  owedAt(0, 'first');
  expect(owedAt(5_000, 'first')).toBe(3_000);
  owedAt(6_000);
  expect(owedAt(9_000)).toBe(3_000);
  expect(owedAt(10_000, 'second')).toBe(3_000);
  expect(owedAt(12_500, 'second')).toBe(10_500);
});
