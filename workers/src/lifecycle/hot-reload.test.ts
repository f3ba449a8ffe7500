/** A reload in the same process replaces the workers of the old code. @isolated It loads modules again, and changes `execArgv`. */
// Compiling the worker takes long on a busy machine, and must not count as the test's time.
import '../testing/worker-setup.ts';
import { expect, onTestFinished, test, vi } from 'vitest';

test.each([
  [['--hot'], ['draining', 'running', 'running', 'running']],
  [[], ['running', 'running', 'running', 'running']],
])(
  'with the flags %j, the workers of two loads are %j',
  async (flags, states) => {
    const { execArgv } = process;
    process.execArgv = flags;
    onTestFinished(() => void (process.execArgv = execArgv));
    const load = async (...types: string[]) => {
      vi.resetModules();
      const { declare } = (await import('../testing/worker-setup.ts')).setUpWorker();
      return () =>
        types.map((type) =>
          declare()
            .task(type, () => {})
            .run(),
        );
    };
    const loads = [await load('edited', 'kept'), await load('edited', 'edited')];
    expect(loads.flatMap((start) => start()).map((running) => running.status().state)).toEqual(states);
  },
  120_000,
);
