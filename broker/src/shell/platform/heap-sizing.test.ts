/** Tests when the heap may grow, and that V8 follows. */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { DIRECT_GROWTH, GRADUAL_GROWTH, HeapSizing } from './heap-sizing.ts';

const MIB = 1024 * 1024;
const SEMI_SPACE_MIB_MAX = 16;
const SMALL = { youngFactor: 1, oldPercent: 50 };
const LARGE = { youngFactor: 2, oldPercent: 100 };

/** Returns a function that adds a second of work, with ten collections that take this part of it. */
function thread(steps = DIRECT_GROWTH) {
  const sizing = new HeapSizing(steps);
  let activeMs = 0;
  return (share: number, semiSpaceMib = 8) =>
    Array.from({ length: 10 }, () =>
      sizing.collected({ durationMs: 100 * share, activeMs: (activeMs += 100), semiSpaceBytes: semiSpaceMib * MIB }),
    ).at(-1);
}

test('the heap stays small while its collections are cheap, and after single long pauses', () => {
  const second = thread();
  expect([0.04, 0.5, 0.04, 0.5, 0.07].map((share) => second(share))).toEqual(Array(5).fill(SMALL));
});

test('costly collections let it grow until V8 shrinks the young generation', () => {
  const second = thread();
  expect([second(0.1), second(0.1)]).toEqual([SMALL, LARGE]);
  // They are cheap now because it has grown.
  expect([second(0.05, 16), second(0.05, 15.8)]).toEqual([LARGE, LARGE]);
  expect(second(0.01, 8)).toEqual(SMALL);
});

test('gradual growth doubles the young generation once, then the old one, and the young one again only at a higher cost', () => {
  const second = thread(GRADUAL_GROWTH);
  const largerOld = { youngFactor: 1, oldPercent: 100 };
  expect([second(0.1, 4), second(0.1, 4)]).toEqual([SMALL, { youngFactor: 2, oldPercent: 50 }]);
  expect([second(0.1), second(0.05), second(0.1), second(0.1)]).toEqual([SMALL, SMALL, SMALL, largerOld]);
  expect([second(0.1), second(0.1), second(0.2), second(0.2)]).toEqual([largerOld, largerOld, largerOld, LARGE]);
});

test('a very small young generation grows whatever it costs', () => {
  expect(thread()(0.01, 1)).toEqual({ youngFactor: 2, oldPercent: 50 });
});

/** Runs a steady load in a process of its own, and returns the size of a semi-space in MiB. `activeMs`: the time of each turn. */
function semiSpaceAfterLoad(activeMs: number): number {
  const program = `
    import { once } from 'node:events';
    import { setImmediate as turn } from 'node:timers/promises';
    import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
    import { Worker } from 'node:worker_threads';
    import { DIRECT_GROWTH, sizeHeapsByCost } from '${new URL('../../../dist/shell/platform/heap-sizing.js', import.meta.url).href}';
    setFlagsFromString('--no-allocation-site-pretenuring');
    let active = 0;
    // The real times would make the result depend on the machine.
    performance.eventLoopUtilization = () => ({ active: (active += ${activeMs}) });
    Object.defineProperty(PerformanceEntry.prototype, 'duration', { get: () => 500 });
    sizeHeapsByCost(DIRECT_GROWTH);
    const waiting = Array(10_000);
    for (let round = 0; round < 3_000; round++) {
      for (let key = 0; key < waiting.length; key++) waiting[key] = { key, round };
      await turn();
      if (round % 101 !== 100) continue;
      // A report of a collection that is still on its way would set the flags again.
      for (let count = 0; count < 5; count++) await turn();
      await once(new Worker('', { eval: true, execArgv: [] }), 'exit');
    }
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
    console.log(Math.round((young.space_used_size + young.space_available_size) / ${MIB}));`;
  // The defaults depend on the version of V8 and on the machine's memory.
  const limits = ['--min-semi-space-size=1', `--max-semi-space-size=${SEMI_SPACE_MIB_MAX}`];
  return Number(execFileSync(process.execPath, [...limits, '--input-type=module', '--eval', program], { encoding: 'utf8' }));
}

test('V8 grows the young generation only for costly collections, also after the start of a thread', () => {
  // A collection in the very moment of a thread's start can allow one step.
  expect(semiSpaceAfterLoad(1_000_000)).toBeLessThanOrEqual(2 * (DIRECT_GROWTH[0]?.semiSpaceMib ?? 0));
  expect(semiSpaceAfterLoad(1_000)).toBe(SEMI_SPACE_MIB_MAX);
});
