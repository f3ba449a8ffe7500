/** Tests what the settings of V8 do to a running process. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import { applyServerSettings } from './v8-settings.ts';

/** Enough to fill the largest young generation several times. */
const WAITING = 3_000_000;
/** They have 4 MB or more together. */
const PASSING = 100_000;
/** Raising a limit is safe at any time. */
const DEFAULT_INLINING = ['--max-inlined-bytecode-size=460', '--max-inlined-bytecode-size-cumulative=920'];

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

test('the process survives when the settings arrive during a background compilation', () => {
  setFlagsFromString('--allow-natives-syntax');
  onTestFinished(() => setFlagsFromString('--no-allow-natives-syntax'));
  // A server applies them once. Here each round adds a listener.
  const listenersMax = process.getMaxListeners();
  process.setMaxListeners(0);
  onTestFinished(() => void process.setMaxListeners(listenersMax));
  const neverChanged = new Int32Array(new SharedArrayBuffer(4));
  for (let round = 0; round < 100; round++) {
    for (const flag of DEFAULT_INLINING) setFlagsFromString(flag);
    const optimized = runInThisContext(`{
      const inlined = (x) => { ${`x = (x * 1 + ${round}) | 0;`.repeat(14)} return [x]; };
      const caller = (x) => { ${'x = inlined(x)[0];'.repeat(5)} return x; };
      %PrepareFunctionForOptimization(inlined);
      %PrepareFunctionForOptimization(caller);
      caller(0);
      %OptimizeFunctionOnNextCall(caller, 'concurrent');
      caller(0);
      () => (%FinalizeOptimization(), caller(0));
    }`) as () => number;
    // Each round meets the compiler at another moment.
    Atomics.wait(neverChanged, 0, 0, (round % 20) / 40);
    applyServerSettings();
    expect(optimized()).toBe(5 * 14 * round);
  }
});
