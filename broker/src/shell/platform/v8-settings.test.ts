/** Tests what the settings of V8 do to a running process. */
import { spawnSync } from 'node:child_process';
import { getHeapSpaceStatistics, type HeapSpaceInfo, setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import { applyServerSettings, SMALL_PROCESS_BYTES } from './v8-settings.ts';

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

/** Runs a program in a process of its own, because the settings last. Returns what it prints. */
function printedBy(program: string, ...flags: string[]): string {
  const settings = new URL('../../../dist/shell/platform/v8-settings.js', import.meta.url).href;
  const source = `import { applyServerSettings } from '${settings}'; ${program}`;
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, '--input-type=module', '--eval', source], { encoding: 'utf8' });
  // V8 only prints a flag that it does not know.
  expect(stderr).toBe('');
  return stdout.trim();
}

test('optimized code outlasts full collections at which none of its objects is alive', () => {
  const program = `
    class Reader { #at = 0; next() { return this.#at++; } }
    const read = (reader) => reader.next();
    %PrepareFunctionForOptimization(read);
    (() => { read(new Reader()); read(new Reader()); %OptimizeFunctionOnNextCall(read); read(new Reader()); })();
    const wasOptimized = %ActiveTierIsTurbofan(read);
    for (let count = 0; count < 10; count++) gc();
    console.log(wasOptimized, %ActiveTierIsTurbofan(read));`;
  expect(printedBy(program, '--allow-natives-syntax', '--expose-gc')).toBe('true false');
  expect(printedBy(`applyServerSettings(); ${program}`, '--allow-natives-syntax', '--expose-gc')).toBe('true true');
});

test("a thread of a cluster's broker begins with a larger young generation, unless memory is scarce", () => {
  const semiSpaceMib = (limitBytes: number): number => {
    const program = `
      import { Worker } from 'node:worker_threads';
      applyServerSettings('cluster-broker', ${limitBytes});
      new Worker("console.log(JSON.stringify(require('node:v8').getHeapSpaceStatistics()))", { eval: true, execArgv: [] });`;
    const young = (JSON.parse(printedBy(program)) as HeapSpaceInfo[]).find(({ space_name: name }) => name === 'new_space');
    return Math.round(((young?.space_used_size ?? 0) + (young?.space_available_size ?? 0)) / 2 ** 20);
  };
  expect(semiSpaceMib(SMALL_PROCESS_BYTES)).toBeGreaterThanOrEqual(4);
  expect(semiSpaceMib(SMALL_PROCESS_BYTES - 1)).toBeLessThan(4);
});
